package dev.holdfast.swarm.core.cluster;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A classified observation.
 *
 * @param state the classification
 * @param detail why, with the engine's message if any
 * @param fault null unless the state is {@link SwarmState#DOCKER_DOWN}
 * @param nodeId empty if the node is in no swarm
 * @param nodeAddress the address the Swarm knows this node by, empty if none
 * @param managers with a leader: its list of managers. Without: the engine's {@code RemoteManagers}
 * @param nodes with a leader: all nodes as it knows them. Without: empty
 * @param cluster null unless the control plane answered
 * @param observedNanos tells one poll from the next, because {@code track.swarm} counts them
 */
public record SwarmSnapshot(
        SwarmState state,
        String detail,
        @Nullable ConnectionFault fault,
        String nodeId,
        String nodeAddress,
        List<Manager> managers,
        List<SwarmNode> nodes,
        @Nullable ClusterFacts cluster,
        long observedNanos,
        EngineFault engineFault,
        LocalState localState) {

    /** What the engine says of its node's start. */
    public enum LocalState {
        /** It has started without a quorum, and has seen no leader since. */
        PENDING,
        /** The node has failed or has restarted itself, perhaps long ago. */
        ERROR,
        OTHER
    }

    /** {@return whether the engine has stopped its node, with all its tasks, and can't start a new one} */
    public boolean isStuck() {
        return state == SwarmState.BROKEN
                && (engineFault == EngineFault.NODE_LOST || engineFault == EngineFault.ADDRESS_NOT_LOCAL);
    }

    /** The healer does not act on older data. More than the longest poll interval plus the slowest round of probes. */
    public static final Duration MAX_AGE = Duration.ofSeconds(15);

    public SwarmSnapshot {
        managers = List.copyOf(managers);
        nodes = List.copyOf(nodes);
    }

    /** {@return this node as the leader knows it; empty without a leader, and if the leader has no such node} */
    public Optional<SwarmNode> self() {
        return node(nodeId);
    }

    /** {@return a node as the leader knows it; empty without a leader, and if the leader has no such node} */
    public Optional<SwarmNode> node(String id) {
        for (SwarmNode node : nodes) {
            if (node.id().equals(id)) {
                return Optional.of(node);
            }
        }
        return Optional.empty();
    }

    /** {@return the ids of the ready nodes} */
    public Set<String> readyNodes() {
        return nodes.stream().filter(SwarmNode::isReady).map(SwarmNode::id).collect(Collectors.toSet());
    }

    /** The highest raft index of any node entry; zero without a leader. Within one cluster, greater means newer. */
    public long index() {
        return nodes.stream().mapToLong(SwarmNode::version).max().orElse(0);
    }

    /** {@return the leader, if there is one and this node may know it} */
    public Optional<Manager> leader() {
        for (Manager manager : managers) {
            if (manager.leader()) {
                return Optional.of(manager);
            }
        }
        return Optional.empty();
    }

    /** {@return whether this node leads the swarm: the only proof that a force succeeded} */
    public boolean selfIsLeader() {
        return state == SwarmState.HAS_LEADER
                && leader().filter(m -> m.id().equals(nodeId)).isPresent();
    }
}
