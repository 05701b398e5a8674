package dev.holdfast.swarm.core.cluster;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A manager or worker node, as the leader reports it in {@code GET /nodes}.
 *
 * @param id the Swarm node ID
 * @param hostname the host name as Docker reports it; empty until the node has first connected
 * @param role the desired role; see {@link #membership} for the actual one
 * @param availability the availability that the operator chose; a drain or pause by Holdfast does not show here
 * @param address the IP address from which the node connects to the leader; empty until it has done so
 * @param version the Raft index of the node's last change
 * @param labels the keys of the operator's node labels
 * @param manager the node's entry in the Raft group, if it is a member
 * @param traits the attributes and resources that the scheduler uses
 */
@RecordBuilder
public record SwarmNode(
        String id,
        Optional<String> hostname,
        NodeRole role,
        Availability availability,
        NodeState state,
        Optional<String> address,
        long version,
        Set<String> labels,
        Optional<Manager> manager,
        Traits traits)
        implements SwarmNodeBuilder.With {

    /** The label of a node that Holdfast has drained. */
    public static final String DRAINED = "holdfast.drained";

    /** The label of a node that Holdfast has paused. */
    public static final String PAUSED = "holdfast.paused";

    /** The order of node IDs that breaks ties between agents. An agent without a node ID comes first. */
    public static final Comparator<Optional<String>> ID_ORDER = Comparator.comparing(id -> id.orElse(""));

    /**
     * The properties of a node that decide which tasks it can run.
     *
     * @param attributes the platform and the labels, by their keys in placement constraints
     */
    public record Traits(Map<String, String> attributes, Placements.Resources resources) {
        public static final Traits EMPTY = new Traits(Map.of(), Placements.Resources.ZERO);
    }

    /** Returns a copy with another entry in the Raft group. */
    public SwarmNode withManager(Manager other) {
        return withManager(Optional.of(other));
    }

    /** Returns whether the desired role is manager, whether or not the node is a Raft member. */
    public boolean isManagerByRole() {
        return role == NodeRole.MANAGER;
    }

    /**
     * Returns whether the node has the manager role but is not a Raft member, as happens after a forced recovery on
     * another manager.
     */
    public boolean isOutsideRaft() {
        return membership() == Membership.MANAGER_OUTSIDE;
    }

    /** Returns whether both entries have the same host name and address, as they do after a host has joined again. */
    public boolean isOnSameHostAs(SwarmNode other) {
        return hostname.isPresent()
                && hostAddress().isPresent()
                && hostname.equals(other.hostname)
                && hostAddress().equals(other.hostAddress());
    }

    /**
     * Returns whether the leader is still waiting for the node's first heartbeat, which is normal for some seconds
     * after an election.
     */
    public boolean isUnknown() {
        return state == NodeState.UNKNOWN;
    }

    /** Returns whether the leader receives the node's heartbeats. */
    public boolean isReady() {
        return state == NodeState.READY;
    }

    /**
     * Returns whether the operator has left the node active. It takes no new tasks if it is also
     * {@linkplain #isCordoned cordoned} by Holdfast.
     */
    public boolean isActive() {
        return availability == Availability.ACTIVE;
    }

    /**
     * Returns the host of the Raft endpoint, or else {@link #address}. The endpoint is preferred because the leader
     * may list its own address as 0.0.0.0.
     */
    public Optional<String> hostAddress() {
        return raftEndpoint().map(Endpoint::host).or(() -> address);
    }

    /** Returns the Raft address, if the node is a Raft member and Docker reports its address. */
    public Optional<Endpoint> raftEndpoint() {
        return manager.flatMap(Manager::endpoint);
    }

    /** Returns the host name, or else the ID. */
    public String name() {
        return hostname.orElse(id);
    }

    /** Returns whether the node is a reachable Raft member or, if it is not a member, is ready. */
    public boolean isHealthy() {
        return manager.map(Manager::isReachable).orElse(isReady());
    }

    public Membership membership() {
        if (isManagerByRole()) {
            return manager.isPresent() ? Membership.MANAGER : Membership.MANAGER_OUTSIDE;
        }
        return manager.isPresent() ? Membership.LEAVING : Membership.WORKER;
    }

    /** The combination of a node's desired role and its actual Raft membership. */
    public enum Membership {
        MANAGER,
        /** The role is manager, but the node is not a Raft member: it is still joining, or has failed to join. */
        MANAGER_OUTSIDE,
        /** The node has been demoted, but is still a Raft member. */
        LEAVING,
        WORKER
    }

    /** Returns whether Holdfast has drained the node, which {@link #availability} and {@link #labels} do not show. */
    public boolean isDrainedByHoldfast() {
        return traits.attributes().containsKey("node.labels." + DRAINED);
    }

    /** Returns whether Holdfast has paused the node, which {@link #availability} and {@link #labels} do not show. */
    public boolean isPausedByHoldfast() {
        return isCordoned() && !isDrainedByHoldfast();
    }

    /** Returns whether neither the operator nor Holdfast has paused or drained the node. */
    public boolean acceptsTasks() {
        return isActive() && !isCordoned();
    }

    /** Returns whether Holdfast has drained or paused the node, so that it takes no new tasks. */
    public boolean isCordoned() {
        return isDrainedByHoldfast() || traits.attributes().containsKey("node.labels." + PAUSED);
    }

    /** Returns whether Holdfast or an operator has drained the node. */
    public boolean isDrained() {
        return isDrainedByHoldfast() || availability == Availability.DRAIN;
    }

    public boolean hasHostname(String name) {
        return hostname.equals(Optional.of(name));
    }
}
