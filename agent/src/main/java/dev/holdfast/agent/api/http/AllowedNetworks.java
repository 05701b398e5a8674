package dev.holdfast.agent.api.http;

import dev.holdfast.swarm.core.cluster.Subnet;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides which clients the HTTP server serves. The server has no authentication, and its wildcard address includes the
 * host's public IPv4 and IPv6 addresses, so by default it serves only clients from local and private networks.
 *
 * @param configured the networks of {@code http.allowed-networks}
 * @param own this host's addresses, each with its prefix length
 * @param isOnLink whether the host reaches an address without a gateway
 */
record AllowedNetworks(List<Subnet> configured, List<Subnet> own, Predicate<InetAddress> isOnLink) {
    /** Loopback, link-local, private (RFC 1918), shared (RFC 6598, which Tailscale uses) and unique local addresses. */
    private static final List<Subnet> PRIVATE = Stream.of(
                    "127.0.0.0/8",
                    "::1/128",
                    "169.254.0.0/16",
                    "fe80::/10",
                    "10.0.0.0/8",
                    "172.16.0.0/12",
                    "192.168.0.0/16",
                    "100.64.0.0/10",
                    "fc00::/7")
            .map(cidr -> Subnet.parse(cidr).orElseThrow())
            .toList();

    private static final int IPV6_HOST_PREFIX = 128;
    private static final int IPV6_SUBNET_PREFIX = 64;

    boolean permits(InetAddress client) {
        return Stream.concat(PRIVATE.stream(), configured.stream()).anyMatch(network -> network.contains(client))
                || own.stream().anyMatch(subnet -> isNeighbor(subnet, client));
    }

    /** A LAN usually has public IPv6 addresses, whereas a public IPv4 subnet is shared with a provider's other customers. */
    private boolean isNeighbor(Subnet subnet, InetAddress client) {
        if (subnet.address().equals(client)) {
            return true;
        }
        if (!(client instanceof Inet6Address)) {
            return false;
        }
        // DHCPv6 assigns a /128, and only the routing table shows that the surrounding subnet is the host's own.
        return subnet.prefixLength() == IPV6_HOST_PREFIX
                ? new Subnet(subnet.address(), IPV6_SUBNET_PREFIX).contains(client) && isOnLink.test(client)
                : subnet.contains(client);
    }
}
