package dev.holdfast.agent.cli.init;

import dev.holdfast.vrrp.election.RouterSettings;
import java.time.Duration;

/** The VRRP timing for a host on Wi-Fi, where access points do not retransmit multicast. */
public final class WifiTiming {
    private static final Duration DOWN_TIMER = Duration.ofSeconds(8);
    private static final int MIN_ADVERTISEMENTS = 8;

    private WifiTiming() {}

    /** Returns the value of {@code down-timer-adverts} that suits the advertisement interval. */
    public static int downTimerAdvertisements(Duration interval) {
        return Math.clamp(
                Math.ceilDiv(DOWN_TIMER.toNanos(), interval.toNanos()),
                MIN_ADVERTISEMENTS,
                RouterSettings.MAX_DOWN_TIMER_ADVERTISEMENTS);
    }
}
