package dev.holdfast.swarm.core.cluster;

import java.util.Set;

/**
 * The state of the overlay networks on the local Docker daemon. Self-healing uses it to detect broken overlay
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
     * <p>During a forced recovery, Docker allows one second for leaving the gossip cluster. Before version 28.3,
     * {@code NetworkDB.clusterLeave} returns early if that times out, so the old listener keeps the port and gossip
     * fails to restart.
     */
    public boolean lacksGossip() {
        return peers.isEmpty()
                && !balancers.isEmpty()
                && balancers.stream()
                        .allMatch(balancer -> balancer.gossipNames().isEmpty());
    }
}
