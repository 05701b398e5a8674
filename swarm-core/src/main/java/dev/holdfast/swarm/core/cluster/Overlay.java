package dev.holdfast.swarm.core.cluster;

import java.util.Set;

/**
 * This engine's part of the overlay networks.
 *
 * @param peers the addresses that it gossips with, and its own; empty without an ingress network
 */
public record Overlay(Set<String> peers, Set<LoadBalancer> balancers) {

    /**
     * {@return whether the engine is on an overlay network, but has no gossip at all} In a force, Docker up to 27 has one
     * second to leave the gossip. If it takes longer, the old gossip keeps the port and no new one starts (moby, {@code clusterLeave}).
     */
    public boolean lacksGossip() {
        return peers.isEmpty()
                && !balancers.isEmpty()
                && balancers.stream().allMatch(each -> each.gossipNames().isEmpty());
    }
}
