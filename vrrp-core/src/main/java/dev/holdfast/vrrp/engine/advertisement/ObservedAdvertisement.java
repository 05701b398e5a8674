package dev.holdfast.vrrp.engine.advertisement;

import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.Authentication;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/**
 * An advertisement that a {@link NetworkScan} has received.
 *
 * @param virtualRouterId 1..255
 * @param priority 0..255
 * @param addresses the advertised VIPs
 * @param settings the settings that another router needs in order to work with the sender
 */
public record ObservedAdvertisement(
        IpAddress source, int virtualRouterId, int priority, Set<IpAddress> addresses, Settings settings) {
    /**
     * The settings on which the routers of a virtual router must agree. If they differ, the routers reject each other's
     * advertisements, and each becomes MASTER.
     *
     * @param version 2 or 3; others are invalid
     * @param interval the advertisement interval
     * @param authentication the authentication, or empty if it cannot be copied from the advertisement, as with a
     *     signature
     * @param unicast whether the advertisement was sent by unicast
     * @param hopLimit the TTL or hop limit on arrival. keepalived uses 64 for unicast over IPv6
     */
    public record Settings(
            int version, Duration interval, Optional<Authentication> authentication, boolean unicast, int hopLimit) {
        /** The defaults: version 2, a 1 s interval, no password, and multicast. */
        public static final Settings DEFAULT =
                new Settings(2, Duration.ofSeconds(1), Optional.of(new Authentication.None()), /* unicast= */ false);

        /** Creates settings with the standard hop limit of 255. */
        public Settings(int version, Duration interval, Optional<Authentication> authentication, boolean unicast) {
            this(version, interval, authentication, unicast, 255);
        }
    }

    public ObservedAdvertisement {
        addresses = Set.copyOf(addresses);
    }
}
