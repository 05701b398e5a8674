package dev.holdfast.vrrp.engine.neighbors;

import dev.holdfast.vrrp.engine.spec.AnnounceSpec;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a MASTER announces its VIPs by gratuitous ARP or unsolicited neighbor advertisements. Announcements are
 * sent in bursts, because a single packet may be lost. With the default settings, the schedule is:
 *
 * <ol>
 *   <li>An initial burst of five announcements, 100 ms apart, as soon as the instance becomes MASTER.
 *   <li>A follow-up burst 5 s later, for neighbors that missed the first one.
 *   <li>A refresh whenever nothing has been announced for 1 s.
 * </ol>
 *
 * <p>This class performs no I/O. All times are in nanoseconds.
 */
public final class AnnounceSchedule {
    /** The kind of announcement that is due, which determines its precedence in the {@link AnnounceRateLimiter}. */
    public enum Due {
        NOTHING,
        /** The first announcement after a change, which the neighbors need in order to reach the VIPs. */
        INITIAL,
        /** A repetition, in case earlier announcements were lost. */
        REPETITION,
        /** A periodic refresh, in case a neighbor has cached another host's MAC address. */
        REFRESH
    }

    /**
     * The announcements of a burst that have not been sent yet.
     *
     * @param kind the kind of the next announcement
     * @param atNanos when the next announcement is due
     * @param remaining the number of announcements, at least 1
     */
    private record Burst(Due kind, long atNanos, int remaining) {
        boolean isDue(long now) {
            return now - atNanos >= 0;
        }

        /** Returns the rest of the burst after one announcement, without any that are overdue, or null at its end. */
        @Nullable
        Burst advance(long now, long spacingNanos) {
            long steps = spacingNanos == 0 ? 1 : 1 + (now - atNanos) / spacingNanos;
            if (steps >= remaining) {
                return null;
            }
            Due nextKind = kind == Due.INITIAL ? Due.REPETITION : kind;
            return new Burst(nextKind, atNanos + steps * spacingNanos, remaining - (int) steps);
        }
    }

    private static final long NEVER = Long.MAX_VALUE;

    private AnnounceSpec spec;
    private boolean started;
    private @Nullable Burst current;
    private @Nullable Burst followUp;
    private long lastSentNanos;

    public AnnounceSchedule(AnnounceSpec spec) {
        this.spec = spec;
    }

    /** Applies new settings. Bursts that are already scheduled keep their number of announcements. */
    public void configure(AnnounceSpec newSpec) {
        spec = newSpec;
    }

    /** Starts the schedule from the beginning, because VIPs were added. The first announcement is due immediately. */
    public void start(long now) {
        started = true;
        current = new Burst(Due.INITIAL, now, spec.repeat());
        followUp = spec.delay().isZero()
                ? null
                : new Burst(Due.REPETITION, now + spec.delay().toNanos(), spec.repeat());
    }

    /**
     * Schedules new bursts because another host has claimed the VIPs, or starts the schedule if it is not running. This
     * never reduces the number of pending announcements.
     */
    public void reannounce(long now) {
        if (!started) {
            start(now);
            return;
        }
        int repeat = spec.lowerPriorityRepeat();
        if (repeat == 0) {
            return;
        }
        // Keep the spacing, because the other host may trigger this 100 times per second.
        long at = Math.max(now, lastSentNanos + spec.spacing().toNanos());
        current = new Burst(Due.INITIAL, at, Math.max(remaining(current), repeat));
        if (!spec.lowerPriorityDelay().isZero()) {
            long followUpAt = at + spec.lowerPriorityDelay().toNanos();
            followUp = new Burst(Due.REPETITION, followUpAt, Math.max(remaining(followUp), repeat));
        }
    }

    private static int remaining(@Nullable Burst burst) {
        return burst == null ? 0 : burst.remaining();
    }

    /** Cancels all announcements, including refreshes. */
    public void cancel() {
        started = false;
        current = null;
        followUp = null;
    }

    /** Returns when the next announcement is due, or {@link Long#MAX_VALUE} if none is scheduled. */
    public long deadlineNanos() {
        long next = current == null ? refreshAtNanos() : current.atNanos();
        return followUp == null ? next : Math.min(next, followUp.atNanos());
    }

    private long refreshAtNanos() {
        return started && !spec.refresh().isZero()
                ? lastSentNanos + spec.refresh().toNanos()
                : NEVER;
    }

    /** Returns the announcement that is due, if any, and records it as sent. */
    public Due poll(long now) {
        long deadline = deadlineNanos();
        if (deadline == NEVER || now - deadline < 0) {
            return Due.NOTHING;
        }
        Burst burst;
        if (current != null && current.isDue(now)) {
            burst = current;
        } else if (followUp != null && followUp.isDue(now)) {
            burst = followUp;
            followUp = null;
        } else {
            burst = new Burst(Due.REFRESH, now, spec.refreshRepeat());
        }
        current = burst.advance(now, spec.spacing().toNanos());
        lastSentNanos = now;
        return burst.kind();
    }
}
