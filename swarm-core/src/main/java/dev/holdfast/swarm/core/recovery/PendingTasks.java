package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.world.World;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Tells whether a task without a node is waiting for a node's return, or has been forgotten by Swarm's scheduler. */
public final class PendingTasks {

    private PendingTasks() {}

    /** Returns a node that fits a pending task of the service, and whose return has not yet taken too long. */
    public static Optional<SwarmNode> findAwaitedNode(SwarmService service, List<SwarmTask> tasks, World world) {
        return world.nodes().stream()
                .filter(node -> NodeFacts.unchangedSince(node, world)
                        .isYoungerThan(node.isCordoned() ? Timing.WRITER_STOP : Timing.SCHEDULING, world.now()))
                .filter(node -> unplaced(tasks).findAny().isPresent() && fits(service, node, world))
                .findFirst();
    }

    /**
     * Returns whether a task is still pending although a node that fits it has become available since. The scheduler
     * drops a pending task from its queue when the service is deployed again, even unchanged (moby/moby#53722). A new
     * task is younger than the node's return, so a misjudged service is started only once for each return or election.
     */
    public static boolean isStranded(SwarmService service, List<SwarmTask> tasks, World world) {
        return unplaced(tasks)
                .anyMatch(task -> world.nodes().stream()
                        .filter(node -> task.timestamp()
                                .isBefore(NodeFacts.unchangedSince(node, world).wall()))
                        .filter(node ->
                                NodeFacts.unchangedSince(node, world).hasReachedAge(Timing.SCHEDULING, world.now()))
                        .anyMatch(node -> !node.isCordoned() && fits(service, node, world)));
    }

    private static Stream<SwarmTask> unplaced(List<SwarmTask> tasks) {
        return tasks.stream()
                .filter(task -> task.isWanted()
                        && task.state() == TaskState.PENDING
                        && task.nodeId().isEmpty());
    }

    private static boolean fits(SwarmService service, SwarmNode node, World world) {
        Placements placements = Placements.of(world.workload().orElseThrow(), List.of(node));
        return placements.services().stream()
                .filter(placed ->
                        placed.spec().equals(service) && !placed.nodeIds().contains(node.id()))
                .anyMatch(placed -> placements
                        .findUnmetRequirement(placed, placements.nodes().getFirst())
                        .isEmpty());
    }
}
