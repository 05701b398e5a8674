package dev.holdfast.vrrp.engine.spec;

import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.net.IpPrefix;

/**
 * An address that moves with the MASTER.
 *
 * @param address the address
 * @param prefixLength 0..32, or 0..128 for IPv6
 * @param options where and how it is put on the host
 */
public record VipAddress(IpAddress address, int prefixLength, AddressOptions options) {
    private static final int IPV6_HOST = 128;

    public VipAddress {
        int max = address.family().addressBytes() * 8;
        if (prefixLength < 0 || prefixLength > max) {
            throw new IllegalArgumentException("prefix length " + prefixLength + " is not in 0.." + max);
        }
    }

    /**
     * Reads {@code ADDRESS} or {@code ADDRESS/PREFIX}; without a prefix it is a host address (/32, /128), as in keepalived.
     *
     * @throws IllegalArgumentException if the text is neither
     */
    public static VipAddress parse(String text) {
        int slash = text.indexOf('/');
        if (slash < 0) {
            IpAddress address = IpAddress.parse(text);
            return new VipAddress(address, address.family().addressBytes() * 8);
        }
        String prefix = text.substring(slash + 1);
        if (!prefix.matches("\\d{1,3}")) {
            throw new IllegalArgumentException("\"" + text + "\" is not ADDRESS/PREFIX");
        }
        return new VipAddress(IpAddress.parse(text.substring(0, slash)), Integer.parseInt(prefix));
    }

    /** On the instance's interface, with no other option. */
    public VipAddress(IpAddress address, int prefixLength) {
        this(address, prefixLength, AddressOptions.none());
    }

    /** The same address with other options. */
    public VipAddress with(AddressOptions other) {
        return new VipAddress(address, prefixLength, other);
    }

    /** Whether the host avoids it as a source address. */
    public boolean isDeprecated() {
        return options.deprecated().orElse(address.family() == IpFamily.IPV6 && prefixLength == IPV6_HOST);
    }

    /** Whether the network that this address and its prefix length stand for contains another address. */
    public boolean networkContains(IpAddress other) {
        return IpPrefix.containing(address, prefixLength).contains(other);
    }

    @Override
    public String toString() {
        return address + "/" + prefixLength;
    }
}
