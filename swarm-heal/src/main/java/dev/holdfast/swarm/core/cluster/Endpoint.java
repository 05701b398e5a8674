package dev.holdfast.swarm.core.cluster;

import java.net.InetAddress;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A host and a TCP port, such as the address that a Swarm manager advertises.
 *
 * @param host an IP literal without brackets, or a host name
 * @param port 1 to 65535
 */
public record Endpoint(String host, int port) {

    /** The default port on which managers listen. */
    public static final int SWARM_PORT = 2377;

    /** The gossip port of the overlay networks, on which every Swarm node listens. */
    public static final int GOSSIP_PORT = 7946;

    /** Matches a host without colons, a bracketed host or a bare IPv6 address, followed by an optional port. */
    private static final Pattern HOST_AND_PORT =
            Pattern.compile("(?<host>[^:\\[]+|\\[.+]|[^:\\[]*:[^:]*:.*)(?::(?<port>\\d{1,5}))?");

    public Endpoint {
        if (!isValid(host, port)) {
            throw new IllegalArgumentException("invalid address: '" + host + "' port " + port);
        }
    }

    /**
     * Parses {@code 10.0.0.1:2377}, {@code [fd00::1]:2377}, or either form without a port.
     *
     * @return empty if the text is invalid or is the wildcard address, which some Docker versions report for the
     *     local node
     */
    public static Optional<Endpoint> parse(String text, int defaultPort) {
        Matcher parts = HOST_AND_PORT.matcher(text.strip());
        if (!parts.matches()) {
            return Optional.empty();
        }
        String host = parts.group("host").replace("[", "").replace("]", "");
        int port = parts.group("port") == null ? defaultPort : Integer.parseInt(parts.group("port"));
        boolean wildcard = host.equals("0.0.0.0") || host.equals("::");
        return isValid(host, port) && !wildcard ? Optional.of(new Endpoint(host, port)) : Optional.empty();
    }

    private static boolean isValid(String host, int port) {
        return !host.isBlank() && port >= 1 && port <= 65_535;
    }

    /** Returns the host as an IP address, or empty if it is a name. This method never queries DNS. */
    public Optional<InetAddress> address() {
        return AdvertiseAddress.parseLiteral(host);
    }

    @Override
    public String toString() {
        return host.indexOf(':') >= 0 ? "[" + host + "]:" + port : host + ":" + port;
    }
}
