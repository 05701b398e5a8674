package dev.holdfast.swarm.core.cluster;

import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The state of the overlay networks on the local Docker daemon. Healing uses it to detect broken overlay
 * networking.
 *
 * @param peers the addresses of the nodes in the gossip cluster, including this node; empty without an ingress
 *     network
 * @param balancers this node's load balancers, one for each overlay network that it is on
 */
public record Overlay(Set<String> peers, Set<LoadBalancer> balancers) {

    /**
     * Returns whether this node is on an overlay network although its gossip is not running.
     *
     * <p>During a force, Docker up to version 27 allows one second for leaving the gossip cluster. If leaving takes
     * longer, the old listener keeps the port and gossip fails to restart (see {@code clusterLeave} in moby).
     */
    public boolean lacksGossip() {
        return peers.isEmpty()
                && !balancers.isEmpty()
                && balancers.stream()
                        .allMatch(balancer -> balancer.gossipNames().isEmpty());
    }

    /**
     * Returns whether the daemon lists only other nodes as peers. A paused host that resumes can bring back the gossip
     * identity from before a restart. The daemon takes that for its successor, and drops itself and its services for good.
     */
    public boolean hasDroppedItself(SwarmSnapshot snapshot) {
        Set<String> others = snapshot.nodes().stream()
                .flatMap(node -> node.hostAddress().stream())
                .collect(Collectors.toCollection(HashSet::new));
        snapshot.nodeAddress().ifPresent(others::remove);
        snapshot.self().flatMap(SwarmNode::hostAddress).ifPresent(others::remove);
        return !peers.isEmpty() && others.containsAll(peers);
    }
}
