package dev.holdfast.vrrp.engine.neighbors;

import dev.holdfast.vrrp.engine.spec.AnnounceSpec;

/**
 * When to announce: a burst that begins at once, a second one some time later, and a refresh whenever nothing has been
 * sent for long. Pure; times in nanoseconds.
 */
public final class AnnounceSchedule {
    /** What is due. */
    public enum Due {
        NOTHING,
        /** A burst begins: the neighbors don't know yet. */
        NEWS,
        /** A repetition within a burst. */
        REPETITION,
        /** A periodic refresh, in case caches have become wrong. */
        REFRESH
    }

    private static final long NEVER = Long.MAX_VALUE;

    private AnnounceSpec spec;
    private boolean begun;

    /** The number of announcements left in the running burst. */
    private int left;

    private long nextNanos;
    private Due next = Due.NOTHING;

    private long secondNanos = NEVER;
    private int secondRepeat;
    private long lastNanos;

    public AnnounceSchedule(AnnounceSpec spec) {
        this.spec = spec;
    }

    /** Applies new settings; a running burst finishes with the old ones. */
    public void configure(AnnounceSpec changed) {
        spec = changed;
    }

    /** Starts a burst for newly added addresses; the first announcement is due now. */
    public void start(long now) {
        begin(now, spec.repeat());
        secondRepeat = spec.repeat();
        secondNanos = spec.delay().isZero() ? NEVER : now + spec.delay().toNanos();
    }

    /**
     * Restarts the announcements because another host claimed the addresses. It keeps the spacing to the last
     * announcement, because a rival may advertise 100 times a second.
     */
    public void again(long now) {
        if (!begun) {
            start(now);
        } else if (spec.lowerPriorityRepeat() > 0) {
            long at = Math.max(now, lastNanos + spec.spacing().toNanos());
            begin(at, Math.max(left, spec.lowerPriorityRepeat()));
            if (!spec.lowerPriorityDelay().isZero()) {
                secondRepeat = Math.max(secondNanos == NEVER ? 0 : secondRepeat, spec.lowerPriorityRepeat());
                secondNanos = at + spec.lowerPriorityDelay().toNanos();
            }
        }
    }

    private void begin(long at, int repeat) {
        begun = true;
        left = repeat;
        nextNanos = at;
        next = Due.NEWS;
    }

    /** Nothing is due any more. */
    public void cancel() {
        begun = false;
        left = 0;
        secondNanos = NEVER;
    }

    /** When {@link #take} will next have something; {@link Long#MAX_VALUE}: never. */
    public long deadlineNanos() {
        return Math.min(left > 0 ? nextNanos : NEVER, Math.min(secondNanos, refreshNanos()));
    }

    /** No refresh is due while a burst is running. */
    private long refreshNanos() {
        return !begun || left > 0 || spec.refresh().isZero()
                ? NEVER
                : lastNanos + spec.refresh().toNanos();
    }

    /** Returns what is due, once. Missed announcements are not sent all at once. */
    public Due take(long now) {
        if (deadlineNanos() == NEVER || now - deadlineNanos() < 0) {
            return Due.NOTHING;
        }
        if (left == 0 || now - nextNanos < 0) {
            boolean second = secondNanos != NEVER && now - secondNanos >= 0;
            left = second ? secondRepeat : spec.refreshRepeat();
            nextNanos = second ? secondNanos : now;
            next = second ? Due.REPETITION : Due.REFRESH;
            secondNanos = second ? NEVER : secondNanos;
        }
        Due due = next;
        next = due == Due.NEWS ? Due.REPETITION : due;
        lastNanos = now;
        long spacing = spec.spacing().toNanos();
        do {
            left--;
            nextNanos += spacing;
        } while (spacing > 0 && left > 0 && now - nextNanos >= 0);
        return due;
    }
}
