package dev.holdfast.vrrp.wire;

import java.util.List;

/**
 * The settings for signing and verifying an instance's advertisements.
 *
 * @param keys the accepted keys, which must have distinct IDs. There are several during a key rotation
 * @param activeKeyId the ID of the key to sign with
 * @param mode whether trailers are sent and required
 * @param windowSeconds how far the time in a trailer may differ from the local time, 1..300 (keepalived's anti-replay
 *     mode {@code time}). With {@link #MONOTONIC}, the clocks may differ, and each sender's sequence number only has to
 *     increase (mode {@code monotonic})
 */
public record HmacSettings(List<HmacKey> keys, int activeKeyId, HmacMode mode, int windowSeconds) {
    /** The value of {@link #windowSeconds} that disables the time check. */
    public static final int MONOTONIC = 0;

    public static final int MAX_WINDOW_SECONDS = 300;

    private static final long SECOND_NANOS = 1_000_000_000L;

    /** @throws IllegalArgumentException if a value is out of range */
    public HmacSettings {
        keys = List.copyOf(keys);
        if (keys.stream().map(HmacKey::id).distinct().count() != keys.size()) {
            throw new IllegalArgumentException("each HMAC key needs a unique ID, but the IDs are "
                    + keys.stream().map(HmacKey::id).toList());
        }
        if (keys.stream().noneMatch(key -> key.id() == activeKeyId)) {
            throw new IllegalArgumentException("the active HMAC key must be one of "
                    + keys.stream().map(HmacKey::id).toList() + ", not " + activeKeyId);
        }
        if (windowSeconds != MONOTONIC && (windowSeconds < 1 || windowSeconds > MAX_WINDOW_SECONDS)) {
            throw new IllegalArgumentException("the HMAC time window must be 1..300 s, not " + windowSeconds + " s");
        }
    }

    /** Returns the default time window, which is three advertisement intervals, limited to between 5 s and 300 s. */
    public static int defaultWindowSeconds(long advertisementIntervalNanos) {
        long threeIntervals = (3 * advertisementIntervalNanos + SECOND_NANOS - 1) / SECOND_NANOS;
        return Math.clamp(threeIntervals, 5, MAX_WINDOW_SECONDS);
    }

    /** Returns whether advertisements of this router carry a trailer. */
    public boolean signs() {
        return mode != HmacMode.RECEIVE_ONLY;
    }

    boolean checksTime() {
        return windowSeconds != MONOTONIC;
    }

    /**
     * How a router handles trailers. To enable signing without an outage, move all routers through these modes in
     * order.
     */
    public enum HmacMode {
        /** Does not sign. Verifies signed advertisements, and also accepts unsigned ones. */
        RECEIVE_ONLY,
        /** Signs. Verifies signed advertisements, and also accepts unsigned ones. */
        PERMISSIVE,
        /** Signs, and rejects unsigned advertisements. */
        ENFORCE
    }
}
