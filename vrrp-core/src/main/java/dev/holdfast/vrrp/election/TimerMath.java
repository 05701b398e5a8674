package dev.holdfast.vrrp.election;

import dev.holdfast.vrrp.wire.VrrpVersion;

/**
 * Computes the intervals of RFC 9568 section 6.1 and RFC 3768 section 6.1. The unit is nanoseconds, because with a
 * coarser one, adjacent priorities would get the same deadline at short advertisement intervals.
 */
public final class TimerMath {
    private static final long SECOND_NANOS = 1_000_000_000L;

    private TimerMath() {}

    /**
     * Returns Skew_Time, the extra delay that lets routers with a higher priority take over first. It is (256 -
     * priority) / 256 of one second in version 2, and of the advertisement interval in version 3.
     *
     * @param priority 1..255
     * @param intervalNanos the MASTER's advertisement interval; ignored in version 2
     */
    public static long skewNanos(VrrpVersion version, int priority, long intervalNanos) {
        long unit = switch (version) {
            case V2 -> SECOND_NANOS;
            case V3 -> intervalNanos;
        };
        return (256 - priority) * unit / 256;
    }

    /**
     * Returns Master_Down_Interval (Active_Down_Interval in RFC 9568), which is how long a BACKUP waits for an
     * advertisement before it takes over: three intervals plus Skew_Time.
     *
     * @param priority 1..255
     * @param intervalNanos the MASTER's advertisement interval
     */
    public static long masterDownNanos(VrrpVersion version, int priority, long intervalNanos) {
        return masterDownNanos(version, priority, intervalNanos, RouterSettings.DEFAULT_DOWN_TIMER_ADVERTISEMENTS);
    }

    /** Returns Master_Down_Interval for a router that waits for another number of advertisements than three. */
    public static long masterDownNanos(VrrpVersion version, int priority, long intervalNanos, int advertisements) {
        return advertisements * intervalNanos + skewNanos(version, priority, intervalNanos);
    }
}
