package dev.holdfast.vrrp.engine.host;

/** Limits the rate of repairs. Pure; times in nanoseconds. */
public final class AddressRepairLimit {
    /** The number of repairs per window that are not delayed. */
    public static final int MAX_UNDELAYED = 5;

    private static final long WINDOW_NANOS = 10_000_000_000L;

    /** The pause between further repairs. */
    public static final long PAUSE_NANOS = 1_000_000_000;

    private long windowEnds = Long.MIN_VALUE;
    private int repairsInWindow;
    private long nextAt = Long.MIN_VALUE;

    /** When the next repair may be made; a time in the past: at once. */
    long nextAtNanos() {
        return nextAt;
    }

    /** Whether repairs come so often that they have to wait. */
    boolean isExceeded() {
        return repairsInWindow >= MAX_UNDELAYED;
    }

    /** Records a repair. */
    void repaired(long now) {
        if (now >= windowEnds) {
            windowEnds = now + WINDOW_NANOS;
            repairsInWindow = 0;
        }
        repairsInWindow++;
        nextAt = isExceeded() ? now + PAUSE_NANOS : now;
    }
}
