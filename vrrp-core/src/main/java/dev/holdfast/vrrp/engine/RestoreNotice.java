package dev.holdfast.vrrp.engine;

import java.time.Duration;

/**
 * Decides when to tell the listener that a MASTER has restored a VIP. The listener then runs hooks, and a hook that
 * reconfigures the interface removes the VIP again, so repeated notices back off. All times are in nanoseconds.
 */
final class RestoreNotice {
    private static final long MIN_PAUSE_NANOS = Duration.ofSeconds(1).toNanos();
    private static final long MAX_PAUSE_NANOS = Duration.ofHours(1).toNanos();

    /** A loss that comes this long after the last notice was not caused by its hooks. */
    private static final long UNRELATED_NANOS = Duration.ofMinutes(1).toNanos();

    private long dueAtNanos = Long.MAX_VALUE;
    private long sentAtNanos;

    /** The minimum time from the last notice to the next, or 0 before the first. */
    private long pauseNanos;

    /** Schedules a notice, unless one is pending already. */
    void schedule(long now) {
        if (dueAtNanos == Long.MAX_VALUE) {
            if (now - sentAtNanos > UNRELATED_NANOS) {
                pauseNanos = 0;
            }
            dueAtNanos = pauseNanos == 0 ? now : Math.max(now, sentAtNanos + pauseNanos);
        }
    }

    /** Returns when the pending notice is due, or {@link Long#MAX_VALUE} if there is none. */
    long dueAtNanos() {
        return dueAtNanos;
    }

    void sent(long now) {
        dueAtNanos = Long.MAX_VALUE;
        sentAtNanos = now;
        pauseNanos = Math.clamp(2 * pauseNanos, MIN_PAUSE_NANOS, MAX_PAUSE_NANOS);
    }

    void cancel() {
        dueAtNanos = Long.MAX_VALUE;
    }
}
