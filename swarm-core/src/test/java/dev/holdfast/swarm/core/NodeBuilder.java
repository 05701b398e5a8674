package dev.holdfast.swarm.core;

import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.Reachability;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Builds a {@link SwarmNode}, one entry of {@code docker node ls}, for tests. Node number N starts as a ready and
 * active worker with the id mN, the host name hostN and the address 10.0.0.N.
 */
public final class NodeBuilder {
    private String id;
    private String hostname;
    private String address;
    private String role = "worker";
    private String availability = "active";
    private String state = "ready";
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
        return new NodeBuilder(number).inRaft("reachable", true).build();
    }

    /** Returns a reachable manager that is not the leader. */
    public static SwarmNode manager(int number) {
        return new NodeBuilder(number).inRaft("reachable", false).build();
    }

    /** Returns a manager that is down but still a Raft member. */
    public static SwarmNode unreachable(int number) {
        return new NodeBuilder(number)
                .inRaft("unreachable", false)
                .state("down")
                .build();
    }

    /** Returns a ready node that has the manager role but is not a Raft member. */
    public static SwarmNode outsideRaft(int number) {
        return new NodeBuilder(number).role("manager").build();
    }

    public static SwarmNode downOutsideRaft(int number) {
        return new NodeBuilder(number).role("manager").state("down").build();
    }

    public static SwarmNode worker(int number) {
        return new NodeBuilder(number).build();
    }

    public static SwarmNode downWorker(int number) {
        return new NodeBuilder(number).state("down").build();
    }

    /** Makes the node a manager and a Raft member. */
    public NodeBuilder inRaft(String reachability, boolean isLeader) {
        Endpoint endpoint = new Endpoint(address, Endpoint.SWARM_PORT);
        return role("manager")
                .raftMember(new Manager(
                        id,
                        hostname,
                        Optional.of(endpoint),
                        LabelledEnum.parse(Reachability.class, reachability),
                        isLeader));
    }

    public NodeBuilder drainedByHoldfast() {
        traits = new SwarmNode.Traits(Map.of("node.labels." + SwarmNode.DRAINED, "true"), Placements.Resources.ZERO);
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

    public NodeBuilder role(String role) {
        this.role = role;
        return this;
    }

    public NodeBuilder availability(String availability) {
        this.availability = availability;
        return this;
    }

    public NodeBuilder state(String state) {
        this.state = state;
        return this;
    }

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
                hostname,
                LabelledEnum.parse(NodeRole.class, role).orElseThrow(),
                LabelledEnum.parse(Availability.class, availability).orElseThrow(),
                LabelledEnum.parse(NodeState.class, state).orElseThrow(),
                address,
                version,
                labels,
                Optional.ofNullable(raftMember),
                traits);
    }
}
