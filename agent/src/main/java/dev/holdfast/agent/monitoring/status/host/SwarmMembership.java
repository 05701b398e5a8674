package dev.holdfast.agent.monitoring.status.host;

import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.recovery.NodeHolds;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.HostIdentity;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The part of a {@link SwarmReport} that identifies the Swarm and lists its managers and nodes.
 *
 * @param nodeId the Swarm node ID of the reporting host, if Docker reports one
 * @param clusterId the ID of the Swarm, if known
 * @param stateVersion the version of the reporting host's Raft state
 * @param managers the members of the Raft group, as last known
 * @param nodes the first {@value #MAX_NODES} nodes; Docker lists nodes only while there is a leader
 * @param leader the display name of the leader, if there is one
 */
public record SwarmMembership(
        Optional<String> nodeId,
        Optional<String> clusterId,
        StateVersion stateVersion,
        List<Manager> managers,
        List<Node> nodes,
        Optional<String> leader) {
    private static final int MAX_NODES = 100;

    /**
     * A node as {@code docker node inspect} describes it.
     *
     * @param ready whether the leader receives its heartbeats
     * @param availability the availability in effect, whether an operator or Holdfast has set it
     * @param onHold whether Holdfast has paused or drained the node
     * @param holdReason the most urgent reason that the reporting host sees for pausing or draining the node now
     */
    public record Node(
            String id,
            Optional<String> hostname,
            Optional<String> address,
            boolean ready,
            Optional<NodeState> state,
            Optional<NodeRole> role,
            Optional<Availability> availability,
            boolean onHold,
            Optional<Reason> holdReason) {

        /** Returns a manager's node, of which only the identity and the reachability are known. */
        public static Node of(Manager manager) {
            return new Node(
                    manager.id(),
                    manager.hostname(),
                    manager.endpoint().map(Endpoint::host),
                    manager.isReachable(),
                    /* state= */ Optional.empty(),
                    /* role= */ Optional.empty(),
                    /* availability= */ Optional.empty(),
                    /* onHold= */ false,
                    /* holdReason= */ Optional.empty());
        }

        public HostIdentity identity() {
            return HostIdentity.ofNode(id, hostname, address);
        }

        public static Node of(SwarmNode node, World world) {
            // SwarmNode.availability() is only the operator's choice, so add Holdfast's pause or drain to it.
            Availability unlessDrained = node.isPausedByHoldfast() ? Availability.PAUSE : node.availability();
            return new Node(
                    node.id(),
                    node.hostname(),
                    node.hostAddress(),
                    node.isReady(),
                    Optional.of(node.state()),
                    Optional.of(node.role()),
                    Optional.of(node.isDrained() ? Availability.DRAIN : unlessDrained),
                    node.isCordoned(),
                    // The reasons are declared with the most urgent first.
                    NodeHolds.of(node, world).stream()
                            .map(hold -> hold.reason().reason())
                            .min(Comparator.naturalOrder()));
        }
    }

    static SwarmMembership of(World world) {
        Optional<SwarmSnapshot> snapshot = world.docker().snapshot();
        List<Node> nodes = world.nodes().stream()
                .limit(MAX_NODES)
                .map(node -> Node.of(node, world))
                .toList();
        return new SwarmMembership(
                snapshot.flatMap(SwarmSnapshot::nodeId),
                world.clusterId(),
                world.stateVersion(),
                world.managers(),
                nodes,
                snapshot.flatMap(SwarmSnapshot::leader).map(Manager::displayName));
    }

    public Optional<String> leaderId() {
        return managers.stream().filter(Manager::leader).map(Manager::id).findFirst();
    }

    /** Returns whether the reporting host considers itself the leader. */
    public boolean isOwnNodeLeader() {
        return nodeId.isPresent() && nodeId.equals(leaderId());
    }

    public boolean hasManager(String id) {
        return managers.stream().anyMatch(manager -> manager.id().equals(id));
    }

    /**
     * Returns whether Docker lists one of the nodes as alive. For a manager, its Raft reachability is used, because Raft
     * notices a failure before the node's heartbeats time out.
     */
    public boolean reaches(Collection<String> nodeIds) {
        return managers.stream().anyMatch(manager -> nodeIds.contains(manager.id()) && manager.isReachable())
                || nodes.stream()
                        .anyMatch(node -> nodeIds.contains(node.id()) && node.ready() && !hasManager(node.id()));
    }

    /**
     * Returns the managers, followed by all nodes. The managers are included separately because Docker lists no nodes
     * without a leader, and because the node list is truncated.
     */
    public Stream<Node> knownNodes() {
        return Stream.concat(managers.stream().map(Node::of), nodes.stream());
    }
}
