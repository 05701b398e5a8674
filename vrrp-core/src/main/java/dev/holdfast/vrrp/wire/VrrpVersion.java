package dev.holdfast.vrrp.wire;

/** The VRRP versions: 2 (RFC 3768), which only supports IPv4, and 3 (RFC 9568), which also supports IPv6. */
public enum VrrpVersion {
    V2(2, 1_000_000_000L, 255),
    V3(3, 10_000_000L, 4095);

    private final int number;
    private final long intervalUnitNanos;
    private final int maxIntervalUnits;

    VrrpVersion(int number, long intervalUnitNanos, int maxIntervalUnits) {
        this.number = number;
        this.intervalUnitNanos = intervalUnitNanos;
        this.maxIntervalUnits = maxIntervalUnits;
    }

    /** Returns the value of an advertisement's version field. */
    public int number() {
        return number;
    }

    /** Returns the unit of the interval field, which is a second in version 2 and a centisecond in version 3. */
    public long intervalUnitNanos() {
        return intervalUnitNanos;
    }

    /** Returns the longest advertisement interval, which is 255 s in version 2 and 40.95 s in version 3. */
    public long maxIntervalNanos() {
        return maxIntervalUnits * intervalUnitNanos;
    }

    /** Returns whether the interval is a whole number of units that fits into the interval field. */
    public boolean supportsInterval(long nanos) {
        return nanos >= intervalUnitNanos && nanos <= maxIntervalNanos() && nanos % intervalUnitNanos == 0;
    }

    /**
     * Throws {@link IllegalArgumentException} unless this version {@linkplain #supportsInterval supports} the interval.
     */
    public void requireInterval(long nanos) {
        if (!supportsInterval(nanos)) {
            throw new IllegalArgumentException(
                    switch (this) {
                        case V2 -> "version 2 advertises every 1..255 whole seconds, not every " + nanos + " ns";
                        case V3 ->
                            "version 3 advertises every 10..40950 ms in steps of 10 ms, not every " + nanos + " ns";
                    });
        }
    }
}
