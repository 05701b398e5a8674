package dev.holdfast.swarm.core;

import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.Reachability;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Builds a {@link SwarmNode}, one entry of {@code docker node ls}, for tests. Node number N starts as a ready and
 * active worker with the ID mN, the host name hostN and the address 10.0.0.N.
 */
public final class NodeBuilder {
    private String id;
    private String hostname;
    private String address;
    private NodeRole role = NodeRole.WORKER;
    private Availability availability = Availability.ACTIVE;
    private NodeState state = NodeState.READY;
    private long version = 10;
    private Set<String> labels = Set.of();
    private Manager raftMember;
    private SwarmNode.Traits traits = SwarmNode.Traits.EMPTY;

    public NodeBuilder(int number) {
        id = "m" + number;
        hostname = "host" + number;
        address = "10.0.0." + number;
    }

    public static SwarmNode leader(int number) {
        return new NodeBuilder(number)
                .inRaft(Reachability.REACHABLE, /* isLeader= */ true)
                .build();
    }

    /** Returns a reachable manager that is not the leader. */
    public static SwarmNode manager(int number) {
        return new NodeBuilder(number)
                .inRaft(Reachability.REACHABLE, /* isLeader= */ false)
                .build();
    }

    /** Returns a manager that is down but still a Raft member. */
    public static SwarmNode unreachable(int number) {
        return new NodeBuilder(number)
                .inRaft(Reachability.UNREACHABLE, /* isLeader= */ false)
                .state(NodeState.DOWN)
                .build();
    }

    /** Returns a ready node that has the manager role but is not a Raft member. */
    public static SwarmNode outsideRaft(int number) {
        return new NodeBuilder(number).role(NodeRole.MANAGER).build();
    }

    public static SwarmNode downOutsideRaft(int number) {
        return new NodeBuilder(number)
                .role(NodeRole.MANAGER)
                .state(NodeState.DOWN)
                .build();
    }

    public static SwarmNode worker(int number) {
        return new NodeBuilder(number).build();
    }

    public static SwarmNode downWorker(int number) {
        return new NodeBuilder(number).state(NodeState.DOWN).build();
    }

    /** Makes the node a manager and a Raft member, with the ID, host name and address set so far. */
    public NodeBuilder inRaft(Reachability reachability, boolean isLeader) {
        Endpoint endpoint = new Endpoint(address, Endpoint.SWARM_PORT);
        return role(NodeRole.MANAGER)
                .raftMember(new Manager(
                        id, Optional.ofNullable(hostname), Optional.of(endpoint), Optional.of(reachability), isLeader));
    }

    /** Removes the host name and the address, which Docker learns when the node first connects. */
    public NodeBuilder neverConnected() {
        hostname = null;
        address = null;
        return this;
    }

    public NodeBuilder drainedByHoldfast() {
        traits = new SwarmNode.Traits(Map.of("node.labels." + SwarmNode.DRAINED, "true"), Placements.Resources.ZERO);
        return this;
    }

    public NodeBuilder pausedByHoldfast() {
        traits = new SwarmNode.Traits(Map.of("node.labels." + SwarmNode.PAUSED, "true"), Placements.Resources.ZERO);
        return this;
    }

    public NodeBuilder labels(String... keys) {
        labels = Set.of(keys);
        return this;
    }

    public NodeBuilder id(String id) {
        this.id = id;
        return this;
    }

    public NodeBuilder hostname(String hostname) {
        this.hostname = hostname;
        return this;
    }

    public NodeBuilder address(String address) {
        this.address = address;
        return this;
    }

    public NodeBuilder role(NodeRole role) {
        this.role = role;
        return this;
    }

    public NodeBuilder availability(Availability availability) {
        this.availability = availability;
        return this;
    }

    public NodeBuilder state(NodeState state) {
        this.state = state;
        return this;
    }

    /** Sets the Raft index of the node's last change. */
    public NodeBuilder version(long version) {
        this.version = version;
        return this;
    }

    public NodeBuilder raftMember(Manager raftMember) {
        this.raftMember = raftMember;
        return this;
    }

    public SwarmNode build() {
        return new SwarmNode(
                id,
                Optional.ofNullable(hostname),
                role,
                availability,
                state,
                Optional.ofNullable(address),
                version,
                labels,
                Optional.ofNullable(raftMember),
                traits);
    }
}
