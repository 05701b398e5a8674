package dev.holdfast.vrrp.net;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.util.regex.Pattern;

/**
 * An IPv4 or IPv6 address. Unlike {@link InetAddress}, it is cheap to compare and never causes a DNS lookup. Code that
 * runs for every packet passes the two halves instead, so that a packet flood allocates no memory.
 *
 * @param family the address family
 * @param high the upper 64 bits of an IPv6 address; 0 for IPv4
 * @param low the lower 64 bits of an IPv6 address; for IPv4 the address as an unsigned 32-bit number
 */
public record IpAddress(IpFamily family, long high, long low) implements Comparable<IpAddress> {
    private static final int IPV6_GROUPS = 8;
    private static final Pattern LEADING_ZERO = Pattern.compile("\\b(?=(\\d{1,3}\\.){3}\\d)(\\d+\\.){0,3}0\\d");

    /** Creates an address from 4 (IPv4) or 16 (IPv6) bytes in network byte order. */
    public static IpAddress of(byte[] bytes) {
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        return switch (bytes.length) {
            case 4 -> new IpAddress(IpFamily.IPV4, 0, Integer.toUnsignedLong(buffer.getInt()));
            case 16 -> new IpAddress(IpFamily.IPV6, buffer.getLong(), buffer.getLong());
            default -> throw new IllegalArgumentException("an IP address has 4 or 16 bytes, not " + bytes.length);
        };
    }

    /**
     * Parses a literal address such as {@code 10.0.0.70} or {@code fe80::1}.
     *
     * @throws IllegalArgumentException if the text is neither a dotted-quad IPv4 address nor an IPv6 address
     */
    public static IpAddress parse(String text) {
        String literal = text.strip();
        boolean isDottedQuad = literal.matches("\\d{1,3}(\\.\\d{1,3}){3}");
        if (isDottedQuad && hasLeadingZero(literal)) {
            // ip(8) and ping read 070 as 56, whereas Java reads it as 70.
            throw new IllegalArgumentException(
                    "\"" + text + "\" has a leading zero, which some programs read as octal");
        }
        if (isDottedQuad || (literal.indexOf(':') >= 0 && literal.indexOf('%') < 0)) {
            try {
                return of(InetAddress.ofLiteral(literal).getAddress());
            } catch (IllegalArgumentException e) {
                // Fall through, so that all invalid input gets the same message.
            }
        }
        throw new IllegalArgumentException("\"" + text + "\" is not an IPv4 or IPv6 address");
    }

    /** {@return whether the text contains an IPv4 address that {@link #parse} rejects for a leading zero} */
    public static boolean hasLeadingZero(String text) {
        return LEADING_ZERO.matcher(text).find();
    }

    /** Replaces the generated method, whose method handles are slow without the C2 compiler that the agent disables. */
    @Override
    public boolean equals(Object other) {
        return other instanceof IpAddress(IpFamily otherFamily, long otherHigh, long otherLow)
                && low == otherLow
                && high == otherHigh
                && family == otherFamily;
    }

    @Override
    public int hashCode() {
        return 31 * Long.hashCode(high) + Long.hashCode(low);
    }

    /** Compares by family, and then as unsigned numbers, which is how RFC 9568 section 6.4.3 breaks a priority tie. */
    @Override
    public int compareTo(IpAddress other) {
        int byFamily = family.compareTo(other.family);
        if (byFamily != 0) {
            return byFamily;
        }
        int byHigh = Long.compareUnsigned(high, other.high);
        return byHigh != 0 ? byHigh : Long.compareUnsigned(low, other.low);
    }

    /** Returns the address as 4 or 16 bytes in network byte order. */
    public byte[] toBytes() {
        ByteBuffer buffer = ByteBuffer.allocate(family.addressBytes());
        writeTo(buffer);
        return buffer.array();
    }

    /** Appends the address in network order at the buffer's position. */
    public void writeTo(ByteBuffer buffer) {
        switch (family) {
            case IPV4 -> buffer.putInt((int) low);
            case IPV6 -> buffer.putLong(high).putLong(low);
        }
    }

    /** Returns whether the address is link-local: fe80::/10 or 169.254.0.0/16. */
    public boolean isLinkLocal() {
        return switch (family) {
            case IPV4 -> low >>> 16 == 0xA9FE;
            case IPV6 -> high >>> 54 == 0x3FA;
        };
    }

    /** Returns whether the address is multicast: 224.0.0.0/4 or ff00::/8. */
    public boolean isMulticast() {
        return isMulticast(family, high, low);
    }

    /** Returns whether the address with the given halves is a multicast group. */
    public static boolean isMulticast(IpFamily family, long high, long low) {
        return switch (family) {
            case IPV4 -> low >>> 28 == 0xE;
            case IPV6 -> high >>> 56 == 0xFF;
        };
    }

    /** Converts to the JDK's type, without a name lookup. */
    public InetAddress toInetAddress() {
        try {
            return InetAddress.getByAddress(toBytes());
        } catch (UnknownHostException e) {
            throw new IllegalStateException("4 and 16 bytes are always an address", e);
        }
    }

    /** Formats an IPv6 address canonically, with "::" for the longest run of zero groups (RFC 5952 section 4). */
    private String ipv6Text() {
        int runFrom = 0;
        int runLength = 1;
        int zeros = 0;
        for (int i = 0; i < IPV6_GROUPS; i++) {
            zeros = group(i) == 0 ? zeros + 1 : 0;
            if (zeros > runLength) {
                runLength = zeros;
                runFrom = i + 1 - zeros;
            }
        }
        StringBuilder text = new StringBuilder(39);
        for (int i = 0; i < IPV6_GROUPS; i++) {
            if (runLength > 1 && i == runFrom) {
                text.append("::");
                i += runLength - 1;
            } else {
                if (!text.isEmpty() && text.charAt(text.length() - 1) != ':') {
                    text.append(':');
                }
                text.append(Integer.toHexString(group(i)));
            }
        }
        return text.toString();
    }

    private int group(int index) {
        long half = index < IPV6_GROUPS / 2 ? high : low;
        return (int) (half >>> (16 * (3 - index % 4))) & 0xFFFF;
    }

    @Override
    public String toString() {
        return switch (family) {
            case IPV4 -> (low >>> 24) + "." + (low >>> 16 & 0xFF) + "." + (low >>> 8 & 0xFF) + "." + (low & 0xFF);
            case IPV6 -> ipv6Text();
        };
    }
}
