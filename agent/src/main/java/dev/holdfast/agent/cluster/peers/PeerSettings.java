package dev.holdfast.agent.cluster.peers;

import dev.holdfast.config.HoldfastConfig.PeersConfig;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;

/**
 * The part of the configuration that {@link PeerMessenger} uses. Each reload replaces it.
 *
 * @param node this agent's name
 * @param unicastPeers the configured peers of all VRRP instances, where other agents may run
 * @param virtualAddresses the VIPs, which are never used to reach an agent because they move between hosts
 */
record PeerSettings(
        String node, PeersConfig config, List<InetAddress> unicastPeers, Set<InetAddress> virtualAddresses) {
    /** Returns whether an open channel can be kept. Its name, listen address and secrets cannot be changed. */
    boolean usesSameChannelAs(PeerSettings other) {
        return node.equals(other.node)
                && config.listen().equals(other.config.listen())
                && config.secrets().equals(other.config.secrets());
    }

    ClusterIdentity cluster() {
        return ClusterIdentity.of(config, virtualAddresses);
    }
}
