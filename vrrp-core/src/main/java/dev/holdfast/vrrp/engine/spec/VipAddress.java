package dev.holdfast.vrrp.engine.spec;

import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.net.IpPrefix;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A virtual IP (VIP), which is assigned to whichever host is MASTER.
 *
 * @param prefixLength 0..32, or 0..128 for IPv6
 */
@RecordBuilder
public record VipAddress(IpAddress address, int prefixLength, AddressOptions options)
        implements VipAddressBuilder.With {
    private static final int IPV6_HOST = 128;

    public VipAddress {
        int max = address.family().addressBytes() * 8;
        if (prefixLength < 0 || prefixLength > max) {
            throw new IllegalArgumentException("prefix length " + prefixLength + " is not in 0.." + max);
        }
    }

    /**
     * Parses {@code ADDRESS} or {@code ADDRESS/PREFIX}. As in keepalived, the prefix defaults to /32 or /128.
     *
     * @throws IllegalArgumentException if the text has neither form
     */
    public static VipAddress parse(String text) {
        int slash = text.indexOf('/');
        if (slash < 0) {
            IpAddress address = IpAddress.parse(text);
            return new VipAddress(address, address.family().addressBytes() * 8);
        }
        String prefix = text.substring(slash + 1).strip();
        if (!prefix.matches("\\d{1,3}")) {
            throw new IllegalArgumentException("\"" + text + "\" is not ADDRESS/PREFIX");
        }
        return new VipAddress(IpAddress.parse(text.substring(0, slash)), Integer.parseInt(prefix));
    }

    /** Creates a VIP with the default options. */
    public VipAddress(IpAddress address, int prefixLength) {
        this(address, prefixLength, AddressOptions.none());
    }

    /** Returns whether the host should avoid this VIP as a source address. */
    public boolean isDeprecated() {
        return options.deprecated().orElse(address.family() == IpFamily.IPV6 && prefixLength == IPV6_HOST);
    }

    /**
     * Explains why clients cannot use this VIP, if it is the network or broadcast address of its own subnet or of one
     * of the host's.
     */
    public Optional<String> whyReserved(List<VipAddress> hostAddresses) {
        return Stream.concat(Stream.of(this), hostAddresses.stream())
                .filter(subnet -> subnet.reserves(address))
                .map(subnet -> IpPrefix.containing(subnet.address, subnet.prefixLength))
                .map(subnet -> address + " is the " + (subnet.address().equals(address) ? "network" : "broadcast")
                        + " address of " + subnet + "; choose an unused host address as the VIP")
                .findFirst();
    }

    /** Returns whether another address is the network address or the IPv4 broadcast address of this subnet. */
    public boolean reserves(IpAddress other) {
        int hostBits = address.family().addressBytes() * 8 - prefixLength;
        IpAddress network = IpPrefix.containing(address, prefixLength).address();
        boolean isBroadcast = address.family() == IpFamily.IPV4
                && other.equals(new IpAddress(IpFamily.IPV4, 0, network.low() | ((1L << hostBits) - 1)));
        // A point-to-point subnet has neither (RFC 3021 and RFC 6164).
        return hostBits > 1 && (other.equals(network) || isBroadcast);
    }

    /** Returns whether another address is in this VIP's subnet. */
    public boolean networkContains(IpAddress other) {
        return IpPrefix.containing(address, prefixLength).contains(other);
    }

    @Override
    public String toString() {
        return address + "/" + prefixLength;
    }
}
