package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Computes the {@link Hold}s that a node should be under now. Each {@link HoldReason} has its own class.
 *
 * <p>Holds are not stored. Every manager derives them from the Swarm's state and the agents' reports, so any manager
 * can end a pause that another manager has started. Some holds apply only to a node that Holdfast has already paused or
 * drained (a <em>cordoned</em> node). For example, a stopping task is normal during a deployment and no reason to pause
 * an active node, but it is a reason not to activate a node that has just returned.
 */
public final class NodeHolds {

    private NodeHolds() {}

    /**
     * Returns the holds of one of the {@linkplain World#nodes nodes}, the most urgent first, and at most one per
     * reason.
     */
    public static List<Hold> of(SwarmNode node, World world) {
        List<Hold> holds = Stream.of(
                        RecoveryHold.find(node, world),
                        NodeDownHold.find(node, world),
                        OldTasksHold.find(node, world),
                        RestartHold.find(node, world))
                .flatMap(Optional::stream)
                .filter(hold -> !hold.isExpired(world.now()))
                .toList();
        if (!holds.isEmpty()) {
            return holds;
        }
        // An outdated task does no harm until the node is activated, so its drain waits for all other holds to end.
        return MissedUpdateHold.find(node, world).filter(hold -> !hold.isExpired(world.now())).stream()
                .toList();
    }

    /** Returns the ids of the nodes that are held for a restart of Docker, and whose agents may restart it now. */
    public static Set<String> clearedForRestart(World world) {
        return world.nodes().stream()
                .filter(node -> (node.isCordoned() || node.isDrained()) && RestartHold.isCleared(node, world))
                .map(SwarmNode::id)
                .collect(Collectors.toSet());
    }

    /** Returns the queries whose results the holds depend on now. The list is empty in a healthy Swarm. */
    public static List<PollRequest> pollRequests(World world) {
        List<PollRequest> requests = new ArrayList<>(pollRequestsForActivation(world));
        for (SwarmNode node : world.nodes()) {
            boolean mayNeedRestart = RestartHold.needsProbe(node, world);
            if (mayNeedRestart) {
                requests.add(new PollRequest(new Query.ListGossipPeers(), Timing.POLL_FAST));
            }
            if (mayNeedRestart || NodeLoss.needsProbe(node, world)) {
                NodeLookup.gossipProbe(node, world)
                        .ifPresent(probe -> requests.add(new PollRequest(probe, Timing.POLL_FAST)));
            }
        }
        return requests;
    }

    /** Returns the queries that show whether the cordoned nodes that are ready may be activated. */
    static List<PollRequest> pollRequestsForActivation(World world) {
        List<SwarmNode> nodes = world.nodes().stream()
                .filter(node -> node.isCordoned() && node.isReady())
                .toList();
        if (nodes.isEmpty()) {
            return List.of();
        }
        List<Query<?>> queries = new ArrayList<>(List.of(new Query.ListServices(), new Query.ListGossipPeers()));
        nodes.stream()
                .filter(node -> !MissedUpdateHold.tasksAtRisk(node, world).isEmpty())
                .forEach(node -> queries.add(new Query.ListUpToDateTasks(node.id())));
        return queries.stream()
                .map(query -> new PollRequest(query, Timing.POLL_FAST))
                .toList();
    }
}
