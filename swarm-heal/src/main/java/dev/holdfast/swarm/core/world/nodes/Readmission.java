package dev.holdfast.swarm.core.world.nodes;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.peer.PeerReply.NodeStatus;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Evaluates, on a manager that has a leader, the requests of former managers that have dropped out of the Swarm
 * and want to leave and join again. A request reaches the {@link World} only after its sender has proven that it
 * holds the manager join token.
 */
public final class Readmission {
    private Readmission() {}

    /** Returns the ids of the nodes whose agents request readmission and that {@linkplain #mayRejoin may rejoin}. */
    public static Set<String> rejoiningNodeIds(World world) {
        Set<String> ids = requestingNodeIds(world);
        ids.removeIf(id -> !mayRejoin(world, id));
        return ids;
    }

    /** Returns the ids of all nodes whose agents request readmission, whether or not they may rejoin. */
    static Set<String> requestingNodeIds(World world) {
        Set<String> ids = new TreeSet<>();
        for (Timed<Observation.PeerRequested> received :
                world.responsibilities().peerRequests()) {
            if (received.value().request() instanceof PeerRequest.Readmit request) {
                ids.add(request.formerNodeId());
            }
        }
        return ids;
    }

    /** Returns whether the node is or was part of this Swarm, and is not currently a reachable manager. */
    public static boolean mayRejoin(World world, String nodeId) {
        Optional<SwarmNode> node = world.node(nodeId);
        boolean known = node.isPresent()
                || world.persistentState().nodeRoles().byNodeId().containsKey(nodeId);
        boolean reachableManager = node.filter(SwarmNode::isManagerByRole)
                .flatMap(SwarmNode::manager)
                .filter(Manager::isReachable)
                .isPresent();
        return world.hasLeader() && known && !reachableManager;
    }

    /** Returns the node's status in the leader's node list, and whether it was demoted on purpose. */
    public static NodeStatus nodeStatus(World world, String nodeId) {
        NodeRoles roles = world.persistentState().nodeRoles();
        Optional<SwarmNode> node = world.node(nodeId);
        if (node.isEmpty()) {
            boolean demoted = roles.byNodeId().get(nodeId) == NodeRoles.ListedRole.WORKER;
            return new NodeStatus(NodeStatus.Kind.ABSENT, demoted);
        }
        if (roles.roleOf(node.get(), world) == NodeRoles.ListedRole.WORKER) {
            return new NodeStatus(NodeStatus.Kind.WORKER, /* demoted= */ true);
        }
        if (node.get().membership() != SwarmNode.Membership.MANAGER) {
            // The node has the manager role but is not in Raft, or was demoted only for its rejoin.
            return new NodeStatus(NodeStatus.Kind.MANAGER_NOT_IN_RAFT, /* demoted= */ false);
        }
        return new NodeStatus(
                node.get().isHealthy() ? NodeStatus.Kind.REACHABLE : NodeStatus.Kind.UNREACHABLE, /* demoted= */ false);
    }

    /**
     * Returns whether the host's former node must leave Raft before the host joins again. The Swarm must keep its
     * quorum even if the new manager fails right after joining.
     *
     * <p>For example, with two of three managers reachable, a join makes four members. If the new one fails, the two
     * remaining votes are not a majority. Demoting the former node first keeps the group at three.
     */
    public static boolean mustDemoteFirst(World world, String nodeId) {
        boolean stillInRaft = world.node(nodeId).flatMap(SwarmNode::manager).isPresent();
        Quorum ifNewManagerFails = Quorum.ofReachable(world.managers()).withExtraMember(/* voting= */ false);
        return !nodeStatus(world, nodeId).demoted() && stillInRaft && !ifNewManagerFails.hasMajority();
    }
}
