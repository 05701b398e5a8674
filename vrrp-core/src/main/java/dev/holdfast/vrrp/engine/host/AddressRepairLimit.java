package dev.holdfast.vrrp.engine.host;

/** Limits how often a VIP is restored, in case another program keeps removing it. All times are in nanoseconds. */
public final class AddressRepairLimit {
    /** The number of repairs per window that are not delayed. */
    public static final int MAX_UNDELAYED = 5;

    private static final long WINDOW_NANOS = 10_000_000_000L;

    /** The pause between further repairs. */
    public static final long PAUSE_NANOS = 1_000_000_000;

    private long windowEndsAtNanos = Long.MIN_VALUE;
    private int repairsInWindow;
    private long nextAt = Long.MIN_VALUE;

    /** Returns the earliest time for the next repair, which may be in the past. */
    long nextAtNanos() {
        return nextAt;
    }

    /** Returns whether the limit has been reached, so that further repairs are delayed. */
    boolean isExceeded() {
        return repairsInWindow >= MAX_UNDELAYED;
    }

    /** Records a repair. */
    void repaired(long now) {
        if (now >= windowEndsAtNanos) {
            windowEndsAtNanos = now + WINDOW_NANOS;
            repairsInWindow = 0;
        }
        repairsInWindow++;
        nextAt = isExceeded() ? now + PAUSE_NANOS : now;
    }
}
