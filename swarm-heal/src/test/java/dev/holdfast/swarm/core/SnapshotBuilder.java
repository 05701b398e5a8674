package dev.holdfast.swarm.core;

import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.DockerFault;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Builds a {@link SwarmSnapshot}, the result of one poll of Docker, for tests. Whatever is not set is absent. */
public final class SnapshotBuilder {
    private final SwarmState state;
    private String detail = "";
    private ConnectionFault connectionFault;
    private String nodeId;
    private String nodeAddress;
    private List<Manager> managers = List.of();
    private List<SwarmNode> nodes = List.of();
    private ClusterFacts cluster;
    private DockerFault dockerFault;
    private SwarmSnapshot.LocalState localState = SwarmSnapshot.LocalState.OTHER;

    public SnapshotBuilder(SwarmState state) {
        this.state = state;
    }

    /** Starts with the snapshot of node m1 in a Swarm whose leader lists the given nodes. */
    public static SnapshotBuilder withLeader(SwarmNode... nodes) {
        List<Manager> managers = Stream.of(nodes)
                .map(SwarmNode::manager)
                .flatMap(Optional::stream)
                .toList();
        return new SnapshotBuilder(SwarmState.HAS_LEADER)
                .nodeId("m1")
                .nodeAddress("10.0.0.1")
                .managers(managers)
                .nodes(List.of(nodes))
                .cluster(WorldBuilder.CLUSTER);
    }

    public SnapshotBuilder detail(String detail) {
        this.detail = detail;
        return this;
    }

    public SnapshotBuilder connectionFault(ConnectionFault connectionFault) {
        this.connectionFault = connectionFault;
        return this;
    }

    public SnapshotBuilder nodeId(String nodeId) {
        this.nodeId = nodeId;
        return this;
    }

    public SnapshotBuilder nodeAddress(String nodeAddress) {
        this.nodeAddress = nodeAddress;
        return this;
    }

    public SnapshotBuilder managers(List<Manager> managers) {
        this.managers = managers;
        return this;
    }

    public SnapshotBuilder nodes(List<SwarmNode> nodes) {
        this.nodes = nodes;
        return this;
    }

    public SnapshotBuilder cluster(ClusterFacts cluster) {
        this.cluster = cluster;
        return this;
    }

    public SnapshotBuilder dockerFault(DockerFault dockerFault) {
        this.dockerFault = dockerFault;
        return this;
    }

    public SnapshotBuilder localState(SwarmSnapshot.LocalState localState) {
        this.localState = localState;
        return this;
    }

    public SwarmSnapshot build() {
        return new SwarmSnapshot(
                state,
                detail,
                Optional.ofNullable(connectionFault),
                Optional.ofNullable(nodeId),
                Optional.ofNullable(nodeAddress),
                managers,
                nodes,
                Optional.ofNullable(cluster),
                /* observedNanos= */ 0,
                Optional.ofNullable(dockerFault),
                localState);
    }
}
