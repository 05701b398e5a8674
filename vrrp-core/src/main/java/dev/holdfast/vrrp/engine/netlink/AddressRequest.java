package dev.holdfast.vrrp.engine.netlink;

import dev.holdfast.vrrp.net.IpAddress;
import java.util.Optional;

/**
 * A request to add an address, or to renew the lifetime of an existing one.
 *
 * @param entry the address. Of its flags, only NODAD and NOPREFIXROUTE are used
 * @param label IFA_LABEL, at most 15 characters
 * @param broadcast IFA_BROADCAST
 * @param lifetimeSeconds the time after which the kernel removes the address unless it is renewed, or 0 for no limit
 * @param deprecated whether the preferred lifetime is 0; otherwise it equals the valid lifetime
 */
public record AddressRequest(
        HostAddress entry,
        Optional<String> label,
        Optional<IpAddress> broadcast,
        int lifetimeSeconds,
        boolean deprecated) {
    /** Creates a request for an address that has no label or broadcast address, and is not deprecated. */
    public static AddressRequest of(HostAddress entry, int lifetimeSeconds) {
        return new AddressRequest(entry, Optional.empty(), Optional.empty(), lifetimeSeconds, false);
    }

    @Override
    public String toString() {
        return entry.toString();
    }
}
