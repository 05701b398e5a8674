package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.peer.PeerReply.NodeStatus;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.time.Timed;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** What a manager with a leader knows of the hosts that want to leave and join again. They say so by asking for a token. */
public final class Readmission {
    private Readmission() {}

    /** {@return the ids of the nodes that have dropped out, and whose agents ask for a token} */
    public static Set<String> leaving(World world) {
        Set<String> ids = asking(world);
        ids.removeIf(id -> !mayReturn(world, id));
        return ids;
    }

    static Set<String> asking(World world) {
        Set<String> ids = new TreeSet<>();
        for (Timed<Observation.Requested> each : world.role().requests()) {
            if (each.value().request() instanceof PeerRequest.Tokens request
                    && whyNotEntitled(world, each.value().agent(), request).isEmpty()) {
                ids.add(request.formerNodeId());
            }
        }
        return ids;
    }

    /** {@return why that agent may not speak for that node; for people} */
    public static Optional<String> whyNotEntitled(World world, String agent, PeerRequest.Tokens request) {
        if (!request.clusterId().equals(world.clusterId())) {
            return Optional.of("this is another cluster");
        }
        if (!world.hosts().counts(agent)) {
            return Optional.of(agent + " is not among the configured agents");
        }
        return world.node(request.formerNodeId())
                .map(node -> Endpoint.parse(node.hostAddress(), Endpoint.SWARM_PORT))
                .map(world.hosts()::agentAt)
                .filter(owner -> !owner.isEmpty() && !owner.equals(agent))
                .map(owner -> "that node belongs to " + owner);
    }

    /** {@return whether a node was listed once, and is no manager that the leader reaches} */
    public static boolean mayReturn(World world, String nodeId) {
        return world.hasLeader()
                && (world.node(nodeId).isPresent()
                        || world.memory().roles().listed().containsKey(nodeId))
                && standing(world, nodeId).kind() != NodeStatus.Kind.REACHABLE;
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
