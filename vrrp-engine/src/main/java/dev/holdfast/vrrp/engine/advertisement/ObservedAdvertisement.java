package dev.holdfast.vrrp.engine.advertisement;

import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.Authentication;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/**
 * An advertisement of another router.
 *
 * @param source who sent it
 * @param virtualRouterId 1..255
 * @param priority 0..255
 * @param addresses the virtual addresses it names
 * @param settings what a router must share with it
 */
public record ObservedAdvertisement(
        IpAddress source, int virtualRouterId, int priority, Set<IpAddress> addresses, Settings settings) {
    /**
     * What routers must have in common besides the id, or they refuse each other's advertisements and both are MASTER.
     *
     * @param version 2 or 3; others are invalid
     * @param interval between two advertisements
     * @param authentication empty if it can't be derived from the advertisement, such as a signed one
     * @param unicast whether it was sent only to this host
     * @param hopLimit the TTL that it arrived with; keepalived sends unicast over IPv6 with 64
     */
    public record Settings(
            int version, Duration interval, Optional<Authentication> authentication, boolean unicast, int hopLimit) {
        /** Version 2, each second, without a password, by multicast. */
        public static final Settings DEFAULT =
                new Settings(2, Duration.ofSeconds(1), Optional.of(new Authentication.None()), false);

        /** With the hop limit that the protocol demands. */
        public Settings(int version, Duration interval, Optional<Authentication> authentication, boolean unicast) {
            this(version, interval, authentication, unicast, 255);
        }
    }

    /** Copies the set. */
    public ObservedAdvertisement {
        addresses = Set.copyOf(addresses);
    }
}
