package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.reason.HoldReason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Drains a paused node on which a global service with local data has missed an update. Swarm's rolling update skips
 * paused nodes. When the node becomes active, Swarm starts the new task and stops the outdated one at the same time
 * ({@code reconcileOneNode} in SwarmKit's global orchestrator), so the outdated task must be stopped first.
 */
final class MissedUpdateHold {

    private MissedUpdateHold() {}

    static Optional<Hold> find(SwarmNode node, World world) {
        List<String> taskIds = tasksAtRisk(node, world);
        if (taskIds.isEmpty()) {
            return Optional.empty();
        }
        Set<String> upToDate =
                world.successfulResult(new Query.ListUpToDateTasks(node.id())).orElse(null);
        if (upToDate == null) {
            Timestamp deadline = NodeLookup.unchangedSince(node, world).plus(Timing.WRITER_STOP);
            return Optional.of(Hold.pause(HoldReason.OLD_TASKS_RUNNING).until(deadline));
        }
        return upToDate.containsAll(taskIds) ? Optional.empty() : Optional.of(Hold.drain(HoldReason.OLD_TASKS_RUNNING));
    }

    /** Returns the ids of the tasks that an update could have skipped because Holdfast has paused their node. */
    static List<String> tasksAtRisk(SwarmNode node, World world) {
        Workload workload = world.workload().orElse(null);
        if (workload == null || !node.isPausedByHoldfast() || !node.isActive()) {
            return List.of();
        }
        Writers writers = Writers.of(world);
        // With the update order start-first, the operator has asked for an overlap.
        Set<String> serviceIds = workload.services().stream()
                .filter(service -> service.mode() instanceof SwarmService.Mode.Global)
                .filter(service -> !service.template().startFirst() && writers.isWriter(service.id()))
                .map(SwarmService::id)
                .collect(Collectors.toSet());
        return NodeLookup.keptTasks(node, workload)
                .filter(task -> serviceIds.contains(task.serviceId()))
                .map(SwarmTask::id)
                .toList();
    }
}
