package dev.holdfast.vrrp.engine.spec;

import dev.holdfast.vrrp.net.IpAddress;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Optional;

/**
 * The options with which a VIP is added to the host, as in {@code ip address add}.
 *
 * @param device the interface for the VIP, or empty for the instance's interface
 * @param track whether the instance is in FAULT while {@code device} is missing or down
 * @param label the alias that tools such as ifconfig show, of at most 15 characters (IPv4 only)
 * @param scope the RT_SCOPE_* value of rtnetlink(7), for example 0 for global or 253 for link (IPv4 only)
 * @param broadcast the subnet's broadcast address, if any (IPv4 only)
 * @param prefixRoute whether the kernel adds a route to the VIP's subnet
 * @param deprecated whether the host avoids the VIP as a source address (RFC 4862 section 5.5.4). If this is empty,
 *     only an IPv6 /128 is deprecated, as in keepalived
 */
@RecordBuilder
public record AddressOptions(
        Optional<String> device,
        boolean track,
        Optional<String> label,
        int scope,
        Optional<IpAddress> broadcast,
        boolean prefixRoute,
        Optional<Boolean> deprecated)
        implements AddressOptionsBuilder.With {
    /** RT_SCOPE_UNIVERSE. */
    public static final int GLOBAL = 0;

    private static final AddressOptions NONE = new AddressOptions(
            Optional.empty(), true, Optional.empty(), GLOBAL, Optional.empty(), true, Optional.empty());

    /** Returns the defaults: the instance's interface, global scope, and no label or broadcast address. */
    public static AddressOptions none() {
        return NONE;
    }

    /** Returns a copy with the given device. */
    public AddressOptions on(String other) {
        return withDevice(Optional.of(other));
    }
}
