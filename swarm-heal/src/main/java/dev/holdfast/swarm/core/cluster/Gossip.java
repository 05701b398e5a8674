package dev.holdfast.swarm.core.cluster;

import java.net.InetAddress;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The members of the gossip cluster, as the local Docker daemon lists them. Daemons share the state of the overlay
 * networks by gossip on port 7946, so tasks on a node outside the gossip can neither find nor be found by other tasks.
 *
 * <p>A node gossips from its advertise address. However, the leader lists a worker under the source address of its
 * session ({@code nodeIPFromContext} in SwarmKit's dispatcher), and the two can differ if the worker has several
 * addresses. Only the worker's own agent knows its advertise address.
 *
 * @param peers the addresses of the members. Empty if they are unknown, if the daemon's gossip is not running, or if
 *     the Swarm has no ingress network, so an empty set proves nothing
 * @param ownAddresses the addresses of this node, according to Docker and to the kernel
 * @param nodes the Swarm's nodes; empty on a worker
 * @param advertisedAddresses the addresses that the other agents report for their nodes, by node ID
 */
public record Gossip(
        Set<String> peers, Set<String> ownAddresses, List<SwarmNode> nodes, Map<String, String> advertisedAddresses) {

    public static final Gossip UNKNOWN = new Gossip(Set.of(), Set.of(), List.of(), Map.of());

    /** Combines the daemon's list of peers with what is known about the nodes, including this host's addresses. */
    public static Gossip of(
            Set<String> peers,
            SwarmSnapshot snapshot,
            Map<String, String> advertisedAddresses,
            Set<InetAddress> localAddresses) {
        Set<String> ownAddresses = new HashSet<>();
        localAddresses.forEach(address -> ownAddresses.add(address.getHostAddress()));
        snapshot.nodeAddress().ifPresent(ownAddresses::add);
        snapshot.self().flatMap(SwarmNode::hostAddress).ifPresent(ownAddresses::add);
        return new Gossip(peers, ownAddresses, snapshot.nodes(), advertisedAddresses);
    }

    /** Whether a node is in the gossip. */
    public enum Membership {
        MEMBER,
        MISSING,
        /** The daemon lists no peers, or the node may be one of the {@link #unidentifiedPeers}. */
        UNKNOWN
    }

    /**
     * Returns the membership of the node. A worker whose agent has not reported its advertise address may gossip from
     * an address that the leader does not list, so it only counts as missing if every peer has been identified.
     */
    public Membership membershipOf(SwarmNode node) {
        Membership byAddress = membershipOf(addressOf(node));
        boolean mayUseOtherAddress = node.manager().isEmpty()
                && !advertisedAddresses.containsKey(node.id())
                && !unidentifiedPeers().isEmpty();
        return byAddress == Membership.MISSING && mayUseOtherAddress ? Membership.UNKNOWN : byAddress;
    }

    /** Returns the membership of the node that advertises the given address. */
    public Membership membershipOf(Optional<String> advertisedAddress) {
        if (peers.isEmpty()) {
            return Membership.UNKNOWN;
        }
        return advertisedAddress.filter(peers::contains).isPresent() ? Membership.MEMBER : Membership.MISSING;
    }

    /** Returns the address from which the node gossips, as far as it is known. */
    public Optional<String> addressOf(SwarmNode node) {
        return node.raftEndpoint()
                .map(Endpoint::host)
                .or(() -> Optional.ofNullable(advertisedAddresses.get(node.id())))
                .or(node::address);
    }

    /** Returns the peers whose addresses belong to no known node. */
    public Set<String> unidentifiedPeers() {
        Set<String> unidentified = new HashSet<>(peers);
        unidentified.removeAll(ownAddresses);
        unidentified.removeAll(advertisedAddresses.values());
        nodes.forEach(node -> node.hostAddress().ifPresent(unidentified::remove));
        return unidentified;
    }

    /**
     * Returns whether the daemon has removed itself from the gossip, and lists only other nodes as peers.
     *
     * <p>When a paused virtual machine resumes, it can gossip the node name that this daemon had before its last
     * restart. The daemon mistakes that name for a newer incarnation of itself ({@code NetworkDB.purgeReincarnation} in
     * Moby), and removes its own entry and its services from the gossip until it is restarted.
     *
     * <p>Not every peer has to be identified, because a worker only knows the nodes whose agents it can reach. A peer
     * at an address that this host does not have is another node.
     */
    public boolean hasDroppedItself() {
        boolean listsKnownNode = !unidentifiedPeers().containsAll(peers);
        return listsKnownNode && Collections.disjoint(peers, ownAddresses);
    }
}
