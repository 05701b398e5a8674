package dev.holdfast.swarm.core.cluster;

import java.net.InetAddress;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A TCP address, as managers advertise it.
 *
 * @param host an IP literal without brackets, or a name
 * @param port 1 to 65535
 */
public record Endpoint(String host, int port) {

    /** The default raft port. */
    public static final int SWARM_PORT = 2377;

    /** The gossip port of the overlay networks; every engine in a Swarm listens there. */
    public static final int GOSSIP_PORT = 7946;

    /** A host without a colon, one in brackets, or an IPv6 address; then an optional port. */
    private static final Pattern HOST_AND_PORT =
            Pattern.compile("(?<host>[^:\\[]+|\\[.+]|[^:\\[]*:[^:]*:.*)(?::(?<port>\\d{1,5}))?");

    public Endpoint {
        if (host.isBlank() || port < 1 || port > 65_535) {
            throw new IllegalArgumentException("not an address: '" + host + "' port " + port);
        }
    }

    /**
     * Reads {@code 10.0.0.1:2377}, {@code [fd00::1]:2377}, or either without a port.
     *
     * @return null if the text is no address, or is the unspecified one, which some engines report for themselves
     */
    public static @Nullable Endpoint parse(@Nullable String text, int defaultPort) {
        Matcher parts = HOST_AND_PORT.matcher(text == null ? "" : text.strip());
        if (!parts.matches()) {
            return null;
        }
        String host = parts.group("host").replace("[", "").replace("]", "");
        int port = parts.group("port") == null ? defaultPort : Integer.parseInt(parts.group("port"));
        return host.isBlank() || host.equals("0.0.0.0") || host.equals("::") || port < 1 || port > 65_535
                ? null
                : new Endpoint(host, port);
    }

    /** {@return the host as an address, or null if it is a name; no name is ever looked up here} */
    public @Nullable InetAddress address() {
        return AdvertiseAddress.literal(host);
    }

    @Override
    public String toString() {
        return host.indexOf(':') >= 0 ? "[" + host + "]:" + port : host + ":" + port;
    }
}
