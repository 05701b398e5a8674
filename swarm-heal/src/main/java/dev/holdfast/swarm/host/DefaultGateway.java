package dev.holdfast.swarm.host;

import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/** Reads the default route from the text tables the kernel shows in {@code /proc/net}. */
public final class DefaultGateway {

    private static final int RTF_UP = 0x1;
    private static final int RTF_GATEWAY = 0x2;
    private static final int RTF_REJECT = 0x200;

    private DefaultGateway() {}

    /** This host's default route as it is now, over IPv4 if there is one. */
    public static Optional<DefaultRoute> defaultRoute() {
        return ipv4Default(read("route")).or(() -> ipv6Default(read("ipv6_route")));
    }

    /** The default route of that address's family. A router of the other family proves nothing about it. */
    public static Optional<DefaultRoute> defaultRouteFor(InetAddress own) {
        return own instanceof Inet6Address ? ipv6Default(read("ipv6_route")) : ipv4Default(read("route"));
    }

    /** {@return the next hops of all IPv4 routes} */
    public static List<InetAddress> ipv4Routers() {
        return read("route")
                .lines()
                .map(line -> line.strip().split("\\s+"))
                .filter(f -> f.length >= 8 && isGateway(f[3]) && number(f[2], 16) >= 0)
                .flatMap(f -> route(f[0], inMemory((int) number(f[2], 16))).stream())
                .map(DefaultRoute::gateway)
                .distinct()
                .toList();
    }

    /** {@return a table of {@code /proc/net}; empty if it is missing} */
    public static String read(String table) {
        try {
            return Files.readString(Path.of("/proc/net", table));
        } catch (IOException e) {
            return "";
        }
    }

    /**
     * The IPv4 default route with the lowest metric.
     *
     * @param table the text of {@code /proc/net/route}: addresses as hexadecimal words in the machine's byte order
     */
    static Optional<DefaultRoute> ipv4Default(String table) {
        return table.lines()
                .map(line -> line.strip().split("\\s+"))
                .filter(f -> f.length >= 8 && f[1].equals("00000000") && f[7].equals("00000000") && isGateway(f[3]))
                .min(Comparator.comparingLong(f -> number(f[6], 10)))
                .filter(f -> number(f[2], 16) >= 0)
                .flatMap(f -> route(f[0], inMemory((int) number(f[2], 16))));
    }

    /**
     * The IPv6 default route with the lowest metric. A link-local gateway has the route's interface as its scope.
     *
     * @param table the text of {@code /proc/net/ipv6_route}
     */
    static Optional<DefaultRoute> ipv6Default(String table) {
        return table.lines()
                .map(line -> line.strip().split("\\s+"))
                .filter(f -> f.length >= 10 && f[0].matches("0{32}") && f[1].equals("00") && isGateway(f[8]))
                .min(Comparator.comparingLong(f -> number(f[5], 16)))
                .filter(f -> f[4].matches("[0-9A-Fa-f]{32}"))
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
        long bits = number(flags, 16);
        return bits >= 0 && (bits & (RTF_UP | RTF_GATEWAY | RTF_REJECT)) == (RTF_UP | RTF_GATEWAY);
    }

    private static long number(String text, int radix) {
        try {
            return Long.parseLong(text, radix);
        } catch (NumberFormatException e) {
            return -1;
        }
    }

    private static byte[] inMemory(int word) {
        return ByteBuffer.allocate(Integer.BYTES)
                .order(ByteOrder.nativeOrder())
                .putInt(word)
                .array();
    }

    /**
     * A default route.
     *
     * @param interfaceName the outgoing interface
     * @param gateway the next hop
     */
    public record DefaultRoute(String interfaceName, InetAddress gateway) {}
}
