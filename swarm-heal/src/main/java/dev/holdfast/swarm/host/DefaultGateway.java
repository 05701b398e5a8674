package dev.holdfast.swarm.host;

import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Reads this host's default route from the kernel's routing tables in {@code /proc/net}. The default gateway is the
 * default witness, which the agent probes to check that this host is not isolated.
 */
public final class DefaultGateway {

    private static final int RTF_UP = 0x1;
    private static final int RTF_GATEWAY = 0x2;
    private static final int RTF_REJECT = 0x200;

    // The columns of /proc/net/route.
    private static final int V4_INTERFACE = 0;
    private static final int V4_DESTINATION = 1;
    private static final int V4_GATEWAY = 2;
    private static final int V4_FLAGS = 3;
    private static final int V4_METRIC = 6;
    private static final int V4_MASK = 7;

    // The columns of /proc/net/ipv6_route.
    private static final int V6_DESTINATION = 0;
    private static final int V6_PREFIX_LENGTH = 1;
    private static final int V6_GATEWAY = 4;
    private static final int V6_METRIC = 5;
    private static final int V6_FLAGS = 8;
    private static final int V6_INTERFACE = 9;

    private DefaultGateway() {}

    /** Returns the current IPv4 default route, or else the IPv6 one. */
    public static Optional<DefaultRoute> defaultRoute() {
        return ipv4Default(ProcNet.read("route")).or(() -> ipv6Default(ProcNet.read("ipv6_route")));
    }

    /** Returns the default route for the IP version of the given address. */
    public static Optional<DefaultRoute> defaultRouteFor(InetAddress address) {
        return address instanceof Inet6Address
                ? ipv6Default(ProcNet.read("ipv6_route"))
                : ipv4Default(ProcNet.read("route"));
    }

    /**
     * Returns the next hops of all IPv4 routes, not only of the default route. ARP probes use them to recognize a
     * router that replies for other addresses (proxy ARP).
     */
    public static List<InetAddress> ipv4Routers() {
        return ipv4Routes(ProcNet.read("route"))
                .flatMap(row -> ipv4Route(row).stream())
                .map(DefaultRoute::gateway)
                .distinct()
                .toList();
    }

    /** Returns the IPv4 default route with the lowest metric. */
    static Optional<DefaultRoute> ipv4Default(String table) {
        return ipv4Routes(table)
                .filter(row -> row[V4_DESTINATION].equals("00000000") && row[V4_MASK].equals("00000000"))
                .min(Comparator.comparingLong(row -> Long.parseLong(row[V4_METRIC])))
                .flatMap(DefaultGateway::ipv4Route);
    }

    /** Returns the rows of the usable IPv4 routes that have a gateway. */
    private static Stream<String[]> ipv4Routes(String table) {
        return ProcNet.rows(table, V4_MASK + 1)
                .filter(row -> row[V4_GATEWAY].matches("\\p{XDigit}{8}") && isGateway(row[V4_FLAGS]));
    }

    /** Parses a row, whose gateway is a 32-bit hexadecimal number in the machine's byte order. */
    private static Optional<DefaultRoute> ipv4Route(String[] row) {
        ByteBuffer gateway = ByteBuffer.allocate(Integer.BYTES).order(ByteOrder.nativeOrder());
        gateway.putInt(HexFormat.fromHexDigits(row[V4_GATEWAY]));
        return route(row[V4_INTERFACE], gateway.array());
    }

    /**
     * Returns the IPv6 default route with the lowest metric. A link-local gateway is scoped to the route's
     * interface.
     */
    static Optional<DefaultRoute> ipv6Default(String table) {
        return ProcNet.rows(table, V6_INTERFACE + 1)
                .filter(row -> row[V6_DESTINATION].matches("0{32}") && row[V6_PREFIX_LENGTH].equals("00"))
                .filter(row -> isGateway(row[V6_FLAGS]))
                .min(Comparator.comparingLong(row -> HexFormat.fromHexDigitsToLong(row[V6_METRIC])))
                .flatMap(row -> route(row[V6_INTERFACE], HexFormat.of().parseHex(row[V6_GATEWAY])));
    }

    /**
     * Creates a route from a gateway address in network byte order. The result is empty if the gateway is unusable.
     */
    private static Optional<DefaultRoute> route(String interfaceName, byte[] gateway) {
        try {
            InetAddress address = InetAddress.getByAddress(gateway);
            if (address instanceof Inet6Address && address.isLinkLocalAddress()) {
                NetworkInterface link = NetworkInterface.getByName(interfaceName);
                if (link == null) {
                    return Optional.empty();
                }
                address = Inet6Address.getByAddress(null, gateway, link);
            }
            return address.isAnyLocalAddress()
                    ? Optional.empty()
                    : Optional.of(new DefaultRoute(interfaceName, address));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private static boolean isGateway(String flags) {
        return flags.matches("\\p{XDigit}{1,8}")
                && (HexFormat.fromHexDigits(flags) & (RTF_UP | RTF_GATEWAY | RTF_REJECT)) == (RTF_UP | RTF_GATEWAY);
    }

    /** The outgoing interface and the next hop. */
    public record DefaultRoute(String interfaceName, InetAddress gateway) {}
}
