package dev.holdfast.vrrp.election;

import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.VrrpVersion;

/** Router settings with defaults for what a test does not care about. */
public final class TestSettings {
    private TestSettings() {}

    /** Uses the three missed advertisements of RFC 9568. */
    public static RouterSettings of(
            VrrpVersion version,
            IpAddress source,
            int priority,
            long advertisementIntervalNanos,
            boolean preempt,
            long preemptDelayNanos,
            VrrpState initialState,
            boolean lowerPriorityNoAdvertisement,
            boolean higherPrioritySendAdvertisement) {
        return new RouterSettings(
                version,
                source,
                priority,
                advertisementIntervalNanos,
                preempt,
                preemptDelayNanos,
                initialState,
                lowerPriorityNoAdvertisement,
                higherPrioritySendAdvertisement,
                RouterSettings.DEFAULT_DOWN_TIMER_ADVERTISEMENTS);
    }

    /** Uses the default behavior toward other MASTERs, which is to answer all of them, even one that wins. */
    public static RouterSettings of(
            VrrpVersion version,
            IpAddress source,
            int priority,
            long advertisementIntervalNanos,
            boolean preempt,
            long preemptDelayNanos,
            VrrpState initialState) {
        return of(
                version,
                source,
                priority,
                advertisementIntervalNanos,
                preempt,
                preemptDelayNanos,
                initialState,
                false,
                true);
    }
}
