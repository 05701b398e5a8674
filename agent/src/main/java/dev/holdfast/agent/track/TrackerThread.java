package dev.holdfast.agent.track;

import dev.holdfast.agent.config.TrackerKind;
import dev.holdfast.vrrp.policy.RiseFall;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs one {@link Probe} at a fixed rate on its own virtual thread. Checks never overlap. */
final class TrackerThread implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TrackerThread.class);

    private final Probe probe;
    private final Runnable changed;
    private final RiseFall riseFall;
    private final boolean replacesAnother;
    private final Thread thread;
    private volatile TrackerStatus status;

    /**
     * Creates a tracker without starting it.
     *
     * @param before the status of the tracker that this one replaces, kept until there is a new result; or null
     * @param changed called on the tracker's thread after its state or value changed
     */
    TrackerThread(Probe probe, @Nullable TrackerStatus before, Runnable changed) {
        this.probe = probe;
        this.changed = changed;
        this.riseFall = new RiseFall(probe.rise(), probe.fall());
        this.replacesAnother = before != null;
        TrackerStatus start = before == null ? TrackerStatus.unknown(probe.name(), probe.kind()) : before;
        RiseFall.State state = start.state() == RiseFall.State.UNKNOWN ? probe.initialState() : start.state();
        if (state != RiseFall.State.UNKNOWN) {
            riseFall.record(state == RiseFall.State.UP);
        }
        this.status = new TrackerStatus(probe.name(), probe.kind(), state, start.value(), start.detail());
        this.thread = Thread.ofVirtual().name("track-" + probe.name()).unstarted(this::work);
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
    void awaitEnd(long nanos) {
        try {
            thread.join(Duration.ofNanos(nanos));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void work() {
        long next = System.nanoTime();
        try {
            if (!replacesAnother) {
                probe.prepare();
            }
            while (!Thread.interrupted()) {
                check();
                next = Math.max(next + probe.interval().toNanos(), System.nanoTime());
                for (long left = next - System.nanoTime(); left > 0; left = next - System.nanoTime()) {
                    if (Thread.currentThread().isInterrupted()) {
                        return;
                    }
                    LockSupport.parkNanos(left);
                }
            }
        } catch (InterruptedException e) {
            // Closed.
        }
    }

    /** Counts an exception as a failed check. Otherwise the thread would end and leave a stale result. */
    private void check() throws InterruptedException {
        try {
            probe.check(this::record);
        } catch (IOException e) {
            TrackerStatus last = status;
            String why = e instanceof AccessDeniedException ? "permission denied" : e.getMessage();
            String detail = "can't be read, keeps value " + last.value() + ": " + why;
            if (!detail.equals(last.detail())) {
                LOG.warn("{} {} {}", title(probe.kind()), probe.name(), detail);
                status = new TrackerStatus(probe.name(), probe.kind(), last.state(), last.value(), detail);
            }
        } catch (RuntimeException | Error e) {
            LOG.debug("{} {} can't be checked", title(probe.kind()), probe.name(), e);
            record(ProbeResult.of(false, "can't be checked: " + e));
        }
    }

    private void record(ProbeResult result) {
        TrackerStatus before = status;
        boolean isNew = riseFall.record(result.success());
        boolean falling = !result.success() && riseFall.state() == RiseFall.State.UP;
        String detail = result.detail() + (falling ? "; DOWN after " + probe.fall() + " failures in a row" : "");
        status = new TrackerStatus(probe.name(), probe.kind(), riseFall.state(), result.value(), detail);
        if (isNew || before.value() != result.value()) {
            LOG.info("{} {} is {}: {}", title(probe.kind()), probe.name(), riseFall.state(), result.log());
            changed.run();
        }
    }

    private static String title(TrackerKind kind) {
        return switch (kind) {
            case SCRIPT -> "Script";
            case INTERFACE -> "Interface";
            case CHECK -> "Check";
            case FILE -> "File";
            case PROCESS -> "Process";
            case SWARM -> "Swarm";
        };
    }
}
