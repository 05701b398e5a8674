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

/** Reads the default route from the text tables the kernel shows in {@code /proc/net}. */
public final class DefaultGateway {

    private static final int RTF_UP = 0x1;
    private static final int RTF_GATEWAY = 0x2;
    private static final int RTF_REJECT = 0x200;

    private DefaultGateway() {}

    /** This host's default route as it is now, over IPv4 if there is one. */
    public static Optional<DefaultRoute> defaultRoute() {
        return ipv4Default(ProcNet.read("route")).or(() -> ipv6Default(ProcNet.read("ipv6_route")));
    }

    /** The default route of that address's family. A router of the other family proves nothing about it. */
    public static Optional<DefaultRoute> defaultRouteFor(InetAddress own) {
        return own instanceof Inet6Address
                ? ipv6Default(ProcNet.read("ipv6_route"))
                : ipv4Default(ProcNet.read("route"));
    }

    /** {@return the next hops of all IPv4 routes} */
    public static List<InetAddress> ipv4Routers() {
        return ipv4Routes(ProcNet.read("route"))
                .flatMap(f -> ipv4Route(f).stream())
                .map(DefaultRoute::gateway)
                .distinct()
                .toList();
    }

    /** {@return the IPv4 default route with the lowest metric} */
    static Optional<DefaultRoute> ipv4Default(String table) {
        return ipv4Routes(table)
                .filter(f -> f[1].equals("00000000") && f[7].equals("00000000"))
                .min(Comparator.comparingLong(f -> Long.parseLong(f[6])))
                .flatMap(DefaultGateway::ipv4Route);
    }

    /** Columns: interface, destination, gateway, flags, references, use, metric, mask. */
    private static Stream<String[]> ipv4Routes(String table) {
        return ProcNet.rows(table, 8).filter(f -> f[2].matches("\\p{XDigit}{8}") && isGateway(f[3]));
    }

    /** The address is a 32-bit hexadecimal number in the machine's byte order. */
    private static Optional<DefaultRoute> ipv4Route(String[] row) {
        ByteBuffer gateway = ByteBuffer.allocate(Integer.BYTES).order(ByteOrder.nativeOrder());
        return route(row[0], gateway.putInt(HexFormat.fromHexDigits(row[2])).array());
    }

    /** {@return the IPv6 default route with the lowest metric} A link-local gateway has the route's interface as its scope. */
    static Optional<DefaultRoute> ipv6Default(String table) {
        return ProcNet.rows(table, 10)
                .filter(f -> f[0].matches("0{32}") && f[1].equals("00") && isGateway(f[8]))
                .min(Comparator.comparingLong(f -> HexFormat.fromHexDigitsToLong(f[5])))
                .flatMap(f -> route(f[9], HexFormat.of().parseHex(f[4])));
    }

    /** {@return the route via a gateway in network byte order; empty if that is invalid} */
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
            return Optional.of(new DefaultRoute(interfaceName, address))
                    .filter(route -> !route.gateway().isAnyLocalAddress());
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
