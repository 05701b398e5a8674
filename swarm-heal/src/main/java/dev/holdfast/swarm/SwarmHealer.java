package dev.holdfast.swarm;

import dev.holdfast.swarm.api.EngineEvents;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Settings;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.Threads;
import dev.holdfast.swarm.loop.HealListener;
import dev.holdfast.swarm.loop.Reconciler;
import dev.holdfast.swarm.sense.Ports;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the {@link Reconciler} on a thread of its own, from its creation until it is closed. */
public final class SwarmHealer implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SwarmHealer.class);
    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(5);

    /** Most answers come within this time, and then one round sees them all. */
    private static final Duration MIN_PAUSE = Duration.ofMillis(20);

    /** Platform threads: a disk that hangs would hold up all virtual ones. */
    private final ExecutorService threads = Executors.newCachedThreadPool(
            Thread.ofPlatform().daemon().name("swarm-healer").factory());

    private final Semaphore wake = new Semaphore(0);
    private final Reconciler loop;

    /** @param ports gives the ports, for the threads of this healer */
    public SwarmHealer(Settings settings, Function<Threads, Ports> ports, HealListener listener) {
        this.loop = new Reconciler(settings, ports.apply(Threads.of(threads)), Gate.ALL, listener, wake::release);
        threads.execute(this::run);
    }

    public Reconciler loop() {
        return loop;
    }

    /** Passes the engine's events on to the loop. */
    public void follow(EngineEvents events) {
        threads.execute(() -> events.follow(change ->
                loop.tell(new Observation.Changed(change, HealClock.system().moment()))));
    }

    private void run() {
        try {
            while (!threads.isShutdown()) {
                Duration pause = step();
                Thread.sleep(MIN_PAUSE);
                if (wake.tryAcquire(pause.minus(MIN_PAUSE).toNanos(), TimeUnit.NANOSECONDS)) {
                    wake.drainPermits();
                }
            }
        } catch (InterruptedException e) {
            LOG.debug("Swarm: no longer watched");
        }
    }

    private Duration step() {
        try {
            return loop.step();
        } catch (RuntimeException e) {
            if (!threads.isShutdown()) {
                LOG.error("Swarm: a round failed; trying again", e);
            }
            return PAUSE_AFTER_FAILURE;
        }
    }

    /** Interrupts all work, and waits up to a second for it. A call that the engine has received is not undone. */
    @Override
    public void close() {
        threads.shutdownNow();
        try {
            var _ = threads.awaitTermination(1, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
