package dev.holdfast.vrrp.engine.netlink;

import dev.holdfast.vrrp.net.IpAddress;
import java.util.Optional;

/**
 * A request to add or renew an address. For an existing address the kernel updates the lifetimes.
 *
 * @param entry address, interface, prefix and scope, and of the flags NODAD and NOPREFIXROUTE
 * @param label IFA_LABEL, at most 15 characters
 * @param broadcast IFA_BROADCAST
 * @param lifetimeSeconds the kernel removes it after this time unless it is renewed; 0: it stays for ever
 * @param deprecated whether the preferred lifetime is 0; otherwise it equals the valid lifetime
 */
public record AddressRequest(
        HostAddress entry,
        Optional<String> label,
        Optional<IpAddress> broadcast,
        int lifetimeSeconds,
        boolean deprecated) {
    /** Without label and broadcast address, and preferred as long as it lives. */
    public static AddressRequest of(HostAddress entry, int lifetimeSeconds) {
        return new AddressRequest(entry, Optional.empty(), Optional.empty(), lifetimeSeconds, false);
    }

    @Override
    public String toString() {
        return entry.toString();
    }
}
