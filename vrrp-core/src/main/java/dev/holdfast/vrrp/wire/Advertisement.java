package dev.holdfast.vrrp.wire;

import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.List;

/**
 * A VRRP advertisement (RFC 9568 section 5, RFC 3768 section 5). The constructor ensures that it can be encoded.
 *
 * @param version the protocol version. Version 2 only supports IPv4
 * @param virtualRouterId 1..255
 * @param priority 0..255, where 0 means that the MASTER resigns, and 255 marks the address owner
 * @param intervalNanos version 2: whole seconds, 1..255; version 3: whole centiseconds, 1..4095
 * @param addresses up to 255 VIPs of one family. Version 3 requires at least one
 * @param authentication version 2 only; {@link Authentication.None} for version 3
 */
public record Advertisement(
        VrrpVersion version,
        int virtualRouterId,
        int priority,
        long intervalNanos,
        List<IpAddress> addresses,
        Authentication authentication) {
    /** The IP protocol number of VRRP. */
    public static final int IP_PROTOCOL = 112;

    /** The TTL or hop limit of every advertisement. A lower one shows that the packet was routed (RFC 5082). */
    public static final int HOP_LIMIT = 255;

    /** 224.0.0.18, the group of all VRRP routers over IPv4. */
    public static final IpAddress GROUP_IPV4 = IpAddress.parse("224.0.0.18");

    /** ff02::12, the group of all VRRP routers over IPv6. */
    public static final IpAddress GROUP_IPV6 = IpAddress.parse("ff02::12");

    /** The maximum number of addresses, which is limited by the count field. */
    public static final int MAX_ADDRESSES = 255;

    /** @throws IllegalArgumentException if a value is out of range */
    public Advertisement {
        addresses = List.copyOf(addresses);
        require(
                virtualRouterId >= 1 && virtualRouterId <= 255,
                "virtual router ID must be 1..255, not ",
                virtualRouterId);
        require(priority >= 0 && priority <= 255, "priority must be 0..255, not ", priority);
        require(
                addresses.size() <= MAX_ADDRESSES,
                "an advertisement carries at most 255 addresses, not ",
                addresses.size());
        version.requireInterval(intervalNanos);
        switch (version) {
            case V2 ->
                require(
                        addresses.stream().allMatch(a -> a.family() == IpFamily.IPV4),
                        "version 2 carries only IPv4 addresses, not ",
                        addresses);
            case V3 -> {
                require(!addresses.isEmpty(), "version 3 needs at least one address, not ", addresses);
                IpFamily family = addresses.getFirst().family();
                require(
                        addresses.stream().allMatch(a -> a.family() == family),
                        "an advertisement carries addresses of one family, not ",
                        addresses);
                require(
                        authentication instanceof Authentication.None,
                        "version 3 does not support the authentication type ",
                        authentication);
            }
        }
    }

    private static void require(boolean condition, String accepted, Object actual) {
        if (!condition) {
            throw new IllegalArgumentException(accepted + actual);
        }
    }
}
