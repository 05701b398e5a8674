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

/**
 * Determines why a pending task has no node: it may be waiting for a node to return, or Swarm's scheduler may have
 * dropped it from its queue.
 */
public final class PendingTasks {

    private PendingTasks() {}

    /**
     * Returns the node that a pending task of the service is waiting for: one that meets the service's placement
     * requirements, and whose state has changed so recently that a wait is still normal.
     */
    public static Optional<SwarmNode> findAwaitedNode(SwarmService service, List<SwarmTask> tasks, World world) {
        return world.nodes().stream()
                .filter(node -> NodeLookup.unchangedSince(node, world)
                        .isYoungerThan(node.isCordoned() ? Timing.WRITER_STOP : Timing.SCHEDULING, world.now()))
                .filter(node -> unplaced(tasks).findAny().isPresent() && fits(service, node, world))
                .findFirst();
    }

    /**
     * Returns whether a task is <em>stranded</em>: it is still pending although a suitable node has since become
     * available.
     *
     * <p>If a service is deployed again, even unchanged, while one of its tasks is pending, Swarm's scheduler drops
     * that task from its queue ({@code Scheduler.noSuitableNode} in SwarmKit, moby/moby#53722). Only tasks that are
     * older than the node's return count. Their replacements are newer, so a false positive causes at most one repair
     * for each return or election.
     */
    public static boolean isStranded(SwarmService service, List<SwarmTask> tasks, World world) {
        return unplaced(tasks)
                .anyMatch(task -> world.nodes().stream()
                        .filter(node -> task.timestamp()
                                .isBefore(NodeLookup.unchangedSince(node, world).wall()))
                        .filter(node ->
                                NodeLookup.unchangedSince(node, world).hasReachedAge(Timing.SCHEDULING, world.now()))
                        .anyMatch(node -> !node.isCordoned() && fits(service, node, world)));
    }

    private static Stream<SwarmTask> unplaced(List<SwarmTask> tasks) {
        return tasks.stream()
                .filter(task -> task.isWanted()
                        && task.state() == TaskState.PENDING
                        && task.nodeId().isEmpty());
    }

    /** Returns whether a new task of the service could start on the node, and the service runs no task there yet. */
    private static boolean fits(SwarmService service, SwarmNode node, World world) {
        Placements placements = Placements.ofService(service, world.workload().orElseThrow(), List.of(node));
        return placements.services().stream()
                .filter(placed -> !placed.nodeIds().contains(node.id()))
                .anyMatch(placed -> placements
                        .findUnmetRequirement(placed, placements.nodes().getFirst())
                        .isEmpty());
    }
}
