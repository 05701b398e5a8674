package dev.holdfast.config.loader;

import dev.holdfast.swarm.core.cluster.AddressText;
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

    private static final Pattern BRACKETED = Pattern.compile("\\[([^\\]]+)\\]");

    private SocketAddresses() {}

    /** Parses a literal IP address with a mandatory port. */
    static InetSocketAddress parse(String text) {
        AddressText.HostAndPort parts =
                AddressText.splitPort(text).orElseThrow(() -> new IllegalArgumentException(text));
        int port = requirePort(parts.port());
        return new InetSocketAddress(IpAddress.parse(parts.host()).toInetAddress(), port);
    }

    static int requirePort(int port) {
        if (port < 1 || port > MAX_PORT) {
            throw new OutOfRangeException("a port 1..65535");
        }
        return port;
    }

    /** Parses a literal IP address with an optional port. */
    static InetSocketAddress parseWithDefaultPort(String text, int defaultPort) {
        if (AddressText.splitPort(text).isPresent()) {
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
