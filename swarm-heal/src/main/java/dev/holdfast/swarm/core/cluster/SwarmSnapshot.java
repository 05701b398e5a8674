package dev.holdfast.swarm.core.cluster;

import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * This node's view of the Swarm after one poll of Docker, as classified by {@link SwarmClassifier}.
 *
 * @param detail an explanation of the state for operators, including Docker's error message
 * @param connectionFault why Docker is unreachable; present only in the state {@link SwarmState#DOCKER_DOWN}
 * @param nodeId this node's ID; empty if it is in no Swarm
 * @param nodeAddress the address under which the Swarm lists this node; empty if it is in no Swarm
 * @param managers the leader's list of managers or, without a leader, Docker's {@code RemoteManagers}
 * @param nodes the leader's list of all nodes; empty without a leader
 * @param cluster the Swarm's settings; empty without a leader
 * @param observedNanos the time of the poll on the monotonic clock. The {@code track.swarm} tracker uses it to tell a
 *     new poll from one that it has already counted
 * @param dockerFault the cause, if it is recognized, of a Docker daemon that is down, a node that is broken or a
 *     manager that does not respond
 */
public record SwarmSnapshot(
        SwarmState state,
        String detail,
        Optional<ConnectionFault> connectionFault,
        Optional<String> nodeId,
        Optional<String> nodeAddress,
        List<Manager> managers,
        List<SwarmNode> nodes,
        Optional<ClusterFacts> cluster,
        long observedNanos,
        Optional<DockerFault> dockerFault,
        LocalState localState) {

    /** The values of Docker's {@code LocalNodeState} that matter in addition to the {@link SwarmState}. */
    public enum LocalState {
        /** The node started without a quorum and has not seen a leader since. */
        PENDING,
        /** The node has failed or has restarted itself, perhaps long ago. */
        ERROR,
        OTHER
    }

    /**
     * The age beyond which a snapshot is too stale to act on. It exceeds the longest poll interval plus the slowest
     * probes.
     */
    public static final Duration MAX_AGE = Duration.ofSeconds(15);

    public SwarmSnapshot {
        managers = List.copyOf(managers);
        nodes = List.copyOf(nodes);
    }

    /** Returns whether Docker has stopped its Swarm node, including all tasks, and cannot start it again. */
    public boolean isStuck() {
        return state == SwarmState.BROKEN
                && (hasFault(DockerFault.NODE_LOST) || hasFault(DockerFault.ADDRESS_NOT_LOCAL));
    }

    /** Returns whether this node's manager has begun to shut down, but Docker still sends requests to it. */
    public boolean isManagerStopping() {
        return state == SwarmState.ELECTING && hasFault(DockerFault.MANAGER_STOPPING);
    }

    public boolean hasFault(DockerFault fault) {
        return dockerFault.equals(Optional.of(fault));
    }

    public boolean hasFault(ConnectionFault fault) {
        return connectionFault.equals(Optional.of(fault));
    }

    /** Returns this node's entry in the leader's list, or empty if there is no leader or no such entry. */
    public Optional<SwarmNode> self() {
        return nodeId.flatMap(this::node);
    }

    /**
     * Returns whether a forced recovery has removed this manager from Raft. It can keep forwarding requests to the new
     * leader for a minute, and so seems to have a leader until it is evicted.
     */
    public boolean isRemovedFromRaft() {
        return self().filter(SwarmNode::isOutsideRaft).isPresent();
    }

    public boolean isOwnNode(String id) {
        return nodeId.equals(Optional.of(id));
    }

    /** Returns whether the task is assigned to this node. */
    public boolean isOwnTask(SwarmTask task) {
        return nodeId.filter(task::isOn).isPresent();
    }

    /** Returns the {@link #nodeAddress}, if it is an IP address. */
    public Optional<InetAddress> nodeIp() {
        return nodeAddress.flatMap(AdvertiseAddress::parseLiteral);
    }

    /** Returns a node's entry in the leader's list, or empty if there is no leader or no such entry. */
    public Optional<SwarmNode> node(String id) {
        for (SwarmNode node : nodes) {
            if (node.id().equals(id)) {
                return Optional.of(node);
            }
        }
        return Optional.empty();
    }

    /** Returns the IDs of the ready nodes. */
    public Set<String> readyNodeIds() {
        return nodes.stream().filter(SwarmNode::isReady).map(SwarmNode::id).collect(Collectors.toSet());
    }

    /**
     * Returns the highest Raft index of any node entry, or 0 without a leader. Within one cluster, a higher index is
     * newer.
     */
    public long raftIndex() {
        return nodes.stream().mapToLong(SwarmNode::version).max().orElse(0);
    }

    /** Returns the leader. The result is empty if there is none, and always on a worker. */
    public Optional<Manager> leader() {
        for (Manager manager : managers) {
            if (manager.leader()) {
                return Optional.of(manager);
            }
        }
        return Optional.empty();
    }

    /** Returns whether this node is the leader and the only manager. */
    public boolean isSoleManager() {
        return selfIsLeader() && managers.size() == 1;
    }

    /** Returns whether this node is the leader. */
    public boolean selfIsLeader() {
        return state == SwarmState.HAS_LEADER
                && leader().filter(manager -> isOwnNode(manager.id())).isPresent();
    }

    /** Returns whether the leader lists this node under the host name. */
    public boolean isOwnHostname(String name) {
        return self().filter(node -> node.hasHostname(name)).isPresent();
    }
}
