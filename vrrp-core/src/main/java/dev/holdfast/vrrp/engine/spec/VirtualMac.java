package dev.holdfast.vrrp.engine.spec;

import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.net.MacAddress;
import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * A MAC address that fails over with the VIPs (RFC 9568 section 7.3), so that neighbors do not have to update their
 * caches. It is implemented as a macvlan on top of the instance's interface.
 *
 * @param interfaceName the name of the macvlan, of 1 to 15 characters
 * @param address the MAC address in the lower 48 bits, which is the same on all routers
 * @param transmit the interface on which advertisements are sent
 */
public record VirtualMac(String interfaceName, long address, Transmit transmit) {
    /** The interface on which advertisements are sent, which determines their source MAC address. */
    public enum Transmit {
        /** The macvlan: switches learn the virtual MAC from each advertisement. */
        VIRTUAL,
        /** The instance's interface, with its own MAC. */
        BASE
    }

    /** The maximum length of an interface name in Linux. */
    public static final int MAX_NAME = 15;

    private static final long IPV4_PREFIX = 0x00005e000100L;
    private static final long IPV6_PREFIX = 0x00005e000200L;
    private static final long MULTICAST = 1L << 40;
    private static final Pattern FORM = Pattern.compile("[0-9a-fA-F]{2}(:[0-9a-fA-F]{2}){5}");

    /** Returns the standard virtual MAC, which is 00-00-5E-00-01-VRID for IPv4 and 00-00-5E-00-02-VRID for IPv6. */
    public static long addressOf(IpFamily family, int virtualRouterId) {
        return virtualRouterId
                + switch (family) {
                    case IPV4 -> IPV4_PREFIX;
                    case IPV6 -> IPV6_PREFIX;
                };
    }

    /** Returns keepalived's default name for the macvlan, for example {@code vrrp.51}, or {@code vrrp6.51} for IPv6. */
    public static String nameOf(IpFamily family, int virtualRouterId) {
        return (family == IpFamily.IPV4 ? "vrrp." : "vrrp6.") + virtualRouterId;
    }

    /**
     * Parses six hexadecimal bytes that are separated by colons.
     *
     * @throws IllegalArgumentException if the text is anything else, or the address is not unicast
     */
    public static long parseAddress(String text) {
        if (!FORM.matcher(text).matches()) {
            throw new IllegalArgumentException(
                    "\"" + text + "\" is not a MAC address; expected six bytes, such as 02:00:00:00:00:33");
        }
        long address = MacAddress.toLong(HexFormat.ofDelimiter(":").parseHex(text));
        if (!isUnicast(address)) {
            throw new IllegalArgumentException(text + " is not a unicast MAC address");
        }
        return address;
    }

    /** Returns whether it is a unicast MAC other than zero. */
    public static boolean isUnicast(long address) {
        return address != 0 && (address & MULTICAST) == 0 && address >>> (8 * MacAddress.LENGTH) == 0;
    }

    /** Returns the address as {@code 00:00:5e:00:01:33}. */
    public String addressText() {
        return MacAddress.toText(address);
    }

    /** Returns the address as six bytes in network order. */
    public byte[] addressBytes() {
        return MacAddress.toBytes(address);
    }
}
