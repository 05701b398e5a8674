package dev.holdfast.vrrp.wire;

import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.MacAddress;

/**
 * A neighbor's claim, by ARP or neighbor discovery, that an IP address belongs to its MAC address.
 *
 * @param address the IPv4 or IPv6 address
 * @param mac the MAC address, in the lower 48 bits
 */
public record AddressClaim(IpAddress address, long mac) {
    /** Returns the MAC address as text, for example {@code 02:00:0a:4d:00:0d}. */
    public String macText() {
        return MacAddress.toText(mac);
    }
}
