package dev.holdfast.agent.monitoring.status.cluster;

import dev.holdfast.agent.monitoring.status.cluster.ClusterReport.Agent;
import dev.holdfast.agent.monitoring.status.host.SwarmMembership;
import dev.holdfast.agent.monitoring.status.host.SwarmReport;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.quarantine.Situation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The clusters into which a split-brain has divided the Swarm. Each of them lists the nodes of the others as
 * {@code Down}, so only the cluster that a host is in can tell the state of that host.
 *
 * @param sides one manager's view of each cluster; empty unless there are several
 */
record SwarmSplit(List<SwarmMembership> sides) {

    /** Compares the managers' current views. */
    static SwarmSplit of(List<SwarmMembership> views) {
        Map<String, SwarmMembership> byLeader = new TreeMap<>();
        for (SwarmMembership view : views) {
            if (views.stream().anyMatch(other -> areRivals(view, other))) {
                byLeader.putIfAbsent(view.leaderId().orElseThrow(), view);
            }
        }
        return new SwarmSplit(List.copyOf(byLeader.values()));
    }

    /**
     * Views also name different leaders just after an election. It is a split-brain only if both leaders claim the role
     * themselves, or if a forced recovery has removed one of them from the other's Raft group.
     */
    private static boolean areRivals(SwarmMembership first, SwarmMembership second) {
        if (first.leaderId().isEmpty()
                || second.leaderId().isEmpty()
                || first.leaderId().equals(second.leaderId())
                || !first.clusterId().equals(second.clusterId())) {
            return false;
        }
        return (first.isOwnNodeLeader() && second.isOwnNodeLeader())
                || !first.hasManager(second.leaderId().get())
                || !second.hasManager(first.leaderId().get());
    }

    /**
     * Returns the cluster that a host is in. A manager names its leader, and any other host is in the only cluster that
     * reaches one of its nodes.
     */
    Optional<SwarmMembership> findSide(Optional<SwarmReport> ownView, Set<String> nodeIds) {
        Optional<String> leaderId = ownView.flatMap(view -> view.membership().leaderId());
        List<SwarmMembership> candidates = sides.stream()
                .filter(side -> leaderId.isPresent() ? side.leaderId().equals(leaderId) : side.reaches(nodeIds))
                .toList();
        return candidates.size() == 1 ? Optional.of(candidates.getFirst()) : Optional.empty();
    }

    /**
     * Returns whether a running host is out of the Swarm only until two copies of its state have been merged: it is
     * changing sides, or it is quarantined until an operator has chosen one.
     */
    static boolean awaitsMerge(Agent agent, List<SwarmMembership.Node> nodes, List<SwarmReport> views) {
        Optional<SwarmReport> own = agent.swarm();
        if (own.isEmpty()
                || own.get().is(SwarmState.DOCKER_DOWN)
                || own.get().membership().leader().isPresent()) {
            return false;
        }
        if (own.get().is(SwarmState.WORKER) && nodes.stream().anyMatch(SwarmMembership.Node::ready)) {
            return false;
        }
        List<String> names = new ArrayList<>(agent.addresses());
        nodes.forEach(node -> names.add(node.hostname().orElse(node.id())));
        return views.stream()
                .flatMap(view -> view.quarantine().stream())
                .anyMatch(quarantine -> quarantine.state() == Situation.Kind.MERGING
                        || (quarantine.state().needsChoice() && !Collections.disjoint(quarantine.blocked(), names)));
    }
}
