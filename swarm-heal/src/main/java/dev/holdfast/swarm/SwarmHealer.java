package dev.holdfast.swarm;

import dev.holdfast.swarm.api.DockerEventSource;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.Threads;
import dev.holdfast.swarm.loop.HealListener;
import dev.holdfast.swarm.loop.Reconciler;
import dev.holdfast.swarm.sense.HealEnvironment;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entry point of self-healing: runs the {@link Reconciler} on a background thread until it is closed. Each
 * iteration of that loop is a <em>round</em>, in which the reconciler evaluates its rules once.
 */
public final class SwarmHealer implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SwarmHealer.class);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(5);

    /** The minimum pause between rounds. Most queries complete within it, so one round handles all their results. */
    private static final Duration MIN_ROUND_INTERVAL = Duration.ofMillis(20);

    /** Uses platform threads, because a hanging disk would block the carriers of all virtual threads. */
    private final ExecutorService threads = Executors.newCachedThreadPool(
            Thread.ofPlatform().daemon().name("swarm-healer").factory());

    /** Gets a permit whenever a thread requests an early round. One round serves all pending requests. */
    private final Semaphore roundRequests = new Semaphore(0);

    private final Reconciler reconciler;

    /**
     * Creates the reconciler and starts its loop.
     *
     * @param environmentFactory creates the loop's external dependencies, given the thread pool of this instance
     */
    public SwarmHealer(
            SwarmConfig config, Function<Threads, HealEnvironment> environmentFactory, HealListener listener) {
        this.reconciler = new Reconciler(
                config, environmentFactory.apply(Threads.of(threads)), Gate.ALL, listener, roundRequests::release);
        threads.execute(this::run);
    }

    public Reconciler reconciler() {
        return reconciler;
    }

    /** Forwards Docker's events to the reconciler until this instance is closed. */
    public void subscribeTo(DockerEventSource events) {
        threads.execute(() -> events.follow(type -> reconciler.submit(
                new Observation.DockerEvent(type, HealClock.system().timestamp()))));
    }

    private void run() {
        try {
            while (!threads.isShutdown()) {
                Duration delay = runRound();
                Thread.sleep(MIN_ROUND_INTERVAL);
                long remainingNanos = delay.minus(MIN_ROUND_INTERVAL).toNanos();
                boolean wokenEarly = roundRequests.tryAcquire(remainingNanos, TimeUnit.NANOSECONDS);
                if (wokenEarly) {
                    roundRequests.drainPermits();
                }
            }
        } catch (InterruptedException e) {
            LOG.debug("Swarm: monitoring stopped");
        }
    }

    private Duration runRound() {
        try {
            return reconciler.runRound();
        } catch (RuntimeException e) {
            if (!threads.isShutdown()) {
                LOG.error("Swarm: reconciliation failed; retrying", e);
            }
            return RETRY_DELAY;
        }
    }

    /** Interrupts all work and waits up to a second for it. A request that Docker has received is not undone. */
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
