package dev.holdfast.config.loader;

import dev.holdfast.swarm.core.cluster.Subnet;
import dev.holdfast.vrrp.net.IpAddress;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses socket addresses and host names for the configuration readers, without any DNS lookup. All methods
 * throw {@link IllegalArgumentException} for invalid text.
 */
final class SocketAddresses {
    /** Describes a valid value in error messages. */
    static final String ACCEPTED_LISTEN = "ADDRESS:PORT with an IP address and a port 1..65535";

    static final int MAX_PORT = 65_535;

    /** Matches {@code [IPV6]:PORT} or {@code IPV4:PORT}; the groups are the IPv6 address, the IPv4 address and the port. */
    private static final Pattern WITH_PORT = Pattern.compile("(?:\\[([^\\]]+)\\]|([^:]+)):(\\d{1,5})");

    private static final Pattern BRACKETED = Pattern.compile("\\[([^\\]]+)\\]");

    private SocketAddresses() {}

    /** Parses a literal IP address with a mandatory port. */
    static InetSocketAddress parse(String text) {
        Matcher matcher = WITH_PORT.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalArgumentException(text);
        }
        String host = matcher.group(1) == null ? matcher.group(2) : matcher.group(1);
        int port = parsePort(matcher.group(3));
        return new InetSocketAddress(IpAddress.parse(host).toInetAddress(), port);
    }

    static int parsePort(String digits) {
        int port = Integer.parseInt(digits);
        if (port < 1 || port > MAX_PORT) {
            throw new OutOfRangeException("a port 1..65535");
        }
        return port;
    }

    /** Parses a literal IP address with an optional port. */
    static InetSocketAddress parseWithDefaultPort(String text, int defaultPort) {
        if (WITH_PORT.matcher(text).matches()) {
            return parse(text);
        }
        Matcher bracketed = BRACKETED.matcher(text);
        String host = bracketed.matches() ? bracketed.group(1) : text;
        return new InetSocketAddress(IpAddress.parse(host).toInetAddress(), defaultPort);
    }

    /** Parses a network in CIDR notation, or a single IP address. */
    static Subnet parseNetwork(String text) {
        String[] parts = text.strip().split("/", 2);
        InetAddress address = IpAddress.parse(parts[0]).toInetAddress();
        int bits = address.getAddress().length * Byte.SIZE;
        return new Subnet(
                address,
                parts.length == 1 ? bits : ValueType.integer(0, bits).parser().apply(parts[1]));
    }

    static String validateDnsName(String text) {
        if (!text.matches("[A-Za-z0-9_][A-Za-z0-9._-]{0,253}")) {
            throw new IllegalArgumentException();
        }
        return text;
    }
}
