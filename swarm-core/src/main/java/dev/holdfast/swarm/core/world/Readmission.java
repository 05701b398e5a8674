package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.peer.PeerReply.NodeStatus;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.time.Timed;
import java.util.Set;
import java.util.TreeSet;

/** What a manager with a leader knows of the hosts that want to leave and join again. Only requests with a valid proof reach the world. */
public final class Readmission {
    private Readmission() {}

    /** {@return the ids of the nodes that have dropped out, and whose agents ask to be readmitted} */
    public static Set<String> leaving(World world) {
        Set<String> ids = asking(world);
        ids.removeIf(id -> !mayReturn(world, id));
        return ids;
    }

    static Set<String> asking(World world) {
        Set<String> ids = new TreeSet<>();
        for (Timed<Observation.Requested> each : world.role().requests()) {
            if (each.value().request() instanceof PeerRequest.Readmit request) {
                ids.add(request.formerNodeId());
            }
        }
        return ids;
    }

    /** {@return whether a node was listed once, and is no manager that the leader reaches} */
    public static boolean mayReturn(World world, String nodeId) {
        return world.hasLeader()
                && (world.node(nodeId).isPresent()
                        || world.memory().roles().listed().containsKey(nodeId))
                && world.node(nodeId)
                        .filter(SwarmNode::isManagerByRole)
                        .map(SwarmNode::manager)
                        .filter(Manager::isReached)
                        .isEmpty();
    }

    /** {@return what the leader says of a node} */
    public static NodeStatus standing(World world, String nodeId) {
        Roles roles = world.memory().roles();
        SwarmNode node = world.node(nodeId).orElse(null);
        if (node == null) {
            return new NodeStatus(NodeStatus.Kind.ABSENT, roles.listed().get(nodeId) == Roles.Listed.WORKER);
        }
        if (roles.roleOf(node, world) == Roles.Listed.WORKER) {
            return new NodeStatus(NodeStatus.Kind.WORKER, true);
        }
        if (node.membership() != SwarmNode.Membership.MANAGER) {
            return new NodeStatus(NodeStatus.Kind.LIMBO, false);
        }
        return new NodeStatus(node.isHealthy() ? NodeStatus.Kind.REACHABLE : NodeStatus.Kind.UNREACHABLE, false);
    }

    /** {@return whether the former entry must leave raft before the join} If the newcomer failed at once, there must still be a quorum. */
    public static boolean isInTheWay(World world, String nodeId) {
        return !standing(world, nodeId).demoted()
                && world.node(nodeId).map(SwarmNode::manager).isPresent()
                && !Quorum.reached(world.managers()).plus(false).holds();
    }
}
