package dev.holdfast.agent.cluster.peers;

import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.HoldfastConfig.PeersConfig;
import dev.holdfast.peer.ClusterSecret;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What a host's configuration says about the cluster that the host belongs to. {@link Membership} compares it with the
 * saved state, to tell a cluster whose token was replaced from a different cluster.
 *
 * @param secrets the accepted cluster tokens
 * @param vips the configured VIPs, without service VIPs
 * @param seeds the members that this host found when it joined; empty on the host that created the cluster
 */
public record ClusterIdentity(List<ClusterSecret> secrets, Set<InetAddress> vips, Set<InetAddress> seeds) {
    public static ClusterIdentity of(HoldfastConfig config) {
        return of(
                config.peers(),
                ClusterAdvertisements.virtualAddresses(config.vrrp().specs()));
    }

    static ClusterIdentity of(PeersConfig peers, Set<InetAddress> vips) {
        return new ClusterIdentity(
                peers.secrets(),
                vips,
                peers.seeds().stream().map(InetSocketAddress::getAddress).collect(Collectors.toSet()));
    }
}
