package dev.holdfast.agent.failover.track;

import dev.holdfast.config.TrackerKind;
import dev.holdfast.vrrp.policy.RiseFall;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one {@link Probe} at a fixed rate on its own virtual thread, and debounces the results into an UP or DOWN
 * state with {@link RiseFall}. Checks never overlap.
 *
 * <p>After {@link #start}, only that thread updates the state. Other threads read it through {@link #status()}.
 */
final class TrackerThread implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TrackerThread.class);

    private final Probe probe;
    private final Runnable onChange;
    private final CheckListener checkListener;
    private final RiseFall riseFall;

    private final Thread thread;
    private volatile TrackerStatus status;

    /**
     * Creates a tracker without starting it.
     *
     * @param previous the status of the tracker that this one replaces in a reload, which is kept until a new result
     * @param onChange called on the tracker's thread after its state or its effect on preemption changed
     */
    TrackerThread(Probe probe, Optional<TrackerStatus> previous, Runnable onChange, CheckListener checkListener) {
        this.probe = probe;
        this.onChange = onChange;
        this.checkListener = checkListener;
        this.riseFall = new RiseFall(probe.rise(), probe.fall());
        TrackerStatus initial = previous.orElseGet(() -> TrackerStatus.unknown(probe.name(), probe.kind()));
        RiseFall.State state = initial.state() == RiseFall.State.UNKNOWN ? probe.initialState() : initial.state();
        if (state != RiseFall.State.UNKNOWN) {
            // The first recorded result sets the state at once, so this seeds the debouncer.
            riseFall.record(state == RiseFall.State.UP);
        }
        this.status =
                new TrackerStatus(probe.name(), probe.kind(), state, initial.forbidsPreemption(), initial.detail());
        this.thread = Thread.ofVirtual().name("track-" + probe.name()).unstarted(this::runChecks);
    }

    void start() {
        thread.start();
    }

    Probe probe() {
        return probe;
    }

    TrackerStatus status() {
        return status;
    }

    /** Stops the tracker and kills a running script. */
    @Override
    public void close() {
        thread.interrupt();
    }

    /** Waits at most this many nanoseconds for the thread and its script to end. */
    void awaitTermination(long nanos) {
        try {
            thread.join(Duration.ofNanos(nanos));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void runChecks() {
        long nextCheckNanos = System.nanoTime();
        try {
            while (!Thread.interrupted()) {
                check();
                nextCheckNanos = Math.max(nextCheckNanos + probe.interval().toNanos(), System.nanoTime());
                sleepUntil(nextCheckNanos);
            }
        } catch (InterruptedException e) {
            // The tracker was closed.
        }
    }

    /** Sleeps until the given {@link System#nanoTime}, or until the thread is interrupted. */
    private static void sleepUntil(long deadline) {
        while (deadline - System.nanoTime() > 0 && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(deadline - System.nanoTime());
        }
    }

    /**
     * Runs one check. An exception counts as a failed check, because the thread would otherwise die and leave a stale
     * result.
     */
    private void check() throws InterruptedException {
        long startNanos = System.nanoTime();
        try {
            probe.check(result -> complete(result, startNanos));
        } catch (RuntimeException | Error e) {
            LOG.debug("{} {} cannot be checked", title(probe.kind()), probe.name(), e);
            complete(ProbeResult.of(false, "cannot be checked: " + e), startNanos);
        }
    }

    private void complete(ProbeResult result, long startNanos) {
        Duration duration = Duration.ofNanos(System.nanoTime() - startNanos);
        record(result);
        // The other probes block until an event arrives, so their duration is meaningless.
        if (probe instanceof Probe.Configured) {
            checkListener.onCheckCompleted(probe.kind(), probe.name(), result.success(), duration);
        }
    }

    private void record(ProbeResult result) {
        TrackerStatus previous = status;
        boolean stateChanged = riseFall.record(result.success());
        boolean falling = !result.success() && riseFall.state() == RiseFall.State.UP;
        String detail = result.detail() + (falling ? "; DOWN after " + probe.fall() + " consecutive failures" : "");
        status = new TrackerStatus(
                probe.name(), probe.kind(), riseFall.state(), result.forbidsPreemption(), Optional.of(detail));
        if (stateChanged || previous.forbidsPreemption() != result.forbidsPreemption()) {
            LOG.info("{} {} is {}: {}", title(probe.kind()), probe.name(), riseFall.state(), result.logDetail());
            onChange.run();
        }
    }

    private static String title(TrackerKind kind) {
        return switch (kind) {
            case SCRIPT -> "Script";
            case INTERFACE -> "Interface";
            case CHECK -> "Check";
            case SWARM -> "Swarm";
        };
    }
}
