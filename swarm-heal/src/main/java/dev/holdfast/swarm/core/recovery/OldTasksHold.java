package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.reason.HoldReason;
import dev.holdfast.swarm.core.world.World;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Keeps new tasks off a node while an old task may still be running, in the cases where Swarm itself would not wait for
 * the old task to stop. Otherwise both tasks would use the same volumes or the same overlay address at once. In
 * addition, the old task's shutdown can tear down the overlay network that the new task is using.
 *
 * <p>A <em>writer</em> is a service that uses data on its node's local disk (see {@link Writers}). A node is
 * <em>cordoned</em> while Holdfast, as opposed to an operator, has paused or drained it.
 */
final class OldTasksHold {

    private static final Hold PAUSE = Hold.pause(HoldReason.OLD_TASKS_RUNNING);

    private OldTasksHold() {}

    static Optional<Hold> find(SwarmNode node, World world) {
        Workload workload = world.workload().orElse(null);
        if (workload == null) {
            return Optional.empty();
        }
        if (!node.isCordoned()) {
            return runsEvictedWriter(node, workload, world) ? Optional.of(PAUSE) : Optional.empty();
        }
        if (node.isUnknown() && !node.isDrained() && hasWaitingReplacement(node, workload, world)) {
            return Optional.of(Hold.drain(HoldReason.OLD_TASKS_RUNNING));
        }
        Optional<Hold> forOwnTasks =
                StoppingTasks.deadline(node, workload, world).map(PAUSE::until);
        if (forOwnTasks.isEmpty() && awaitsOtherLostNode(node, world)) {
            return Optional.of(
                    PAUSE.until(NodeLookup.unchangedSince(node, world).plus(Timing.STEP)));
        }
        return forOwnTasks;
    }

    /**
     * Returns whether a writer's container is still running on the node although Swarm has evicted its task.
     *
     * <p>When a node no longer meets a task's constraints, Swarm marks the task as rejected at once
     * ({@code rejectNoncompliantTasks} in SwarmKit), and does not wait for its container to stop. If the node meets the
     * constraints again a few seconds later, the replacement starts beside the old container. This happens if a node
     * label is removed and added again, or if a new leader briefly lists a manager under the host name of a worker
     * whose session that manager has forwarded.
     */
    private static boolean runsEvictedWriter(SwarmNode node, Workload workload, World world) {
        Instant earliest = world.now().wall().minus(Timing.WRITER_STOP);
        return workload.tasksWithError().stream()
                .filter(task -> task.isEvicted() && task.isOn(node.id()) && task.hasFailedSince(earliest))
                .map(SwarmTask::serviceId)
                .filter(id -> world.runningServicesOn(node).orElse(Set.of()).contains(id))
                // If the service already has a new task on the node, the container may belong to that one.
                .filter(id -> workload.tasksOf(id).stream().noneMatch(task -> task.isOn(node.id()) && task.mayRun()))
                .anyMatch(Writers.of(world)::isWriter);
    }

    /**
     * Returns whether a rolling update has assigned a writer's new task to the node, and the old task has not stopped.
     * The leader tracks that wait only in memory, so a new leader starts the new task at once ({@code CheckTasks} in
     * SwarmKit's {@code taskinit} package). An absent node would then start it beside the old task when it returns. A
     * pause does not affect a task that is already assigned, but a drain cancels it.
     */
    private static boolean hasWaitingReplacement(SwarmNode node, Workload workload, World world) {
        List<SwarmTask> tasks = workload.tasks().stream()
                .filter(task -> task.isOn(node.id()) && task.mayRun())
                .toList();
        Set<String> stoppingSlots = tasks.stream()
                .filter(task -> !task.isWanted())
                .map(SwarmTask::serviceSlotKey)
                .collect(Collectors.toSet());
        Set<String> serviceIds = tasks.stream()
                .filter(task -> task.isWanted() && task.state().compareTo(TaskState.STARTING) < 0)
                .filter(task -> stoppingSlots.contains(task.serviceSlotKey()))
                .map(SwarmTask::serviceId)
                .collect(Collectors.toSet());
        Writers writers = Writers.of(world);
        // With the update order start-first, the operator has asked for an overlap.
        return workload.services().stream()
                .filter(service -> serviceIds.contains(service.id()))
                .anyMatch(service -> !service.template().startFirst() && writers.isWriter(service.id()));
    }

    /**
     * Returns whether the node has returned from a partition, and another node from its side still runs containers.
     * That side's leader may have given them the overlay addresses that this leader has given to the waiting tasks.
     */
    private static boolean awaitsOtherLostNode(SwarmNode node, World world) {
        if (!node.isReady() || !node.isDrainedByHoldfast() || world.docker().wasLastLeader(node.id())) {
            return false;
        }
        return world.nodes().stream()
                .filter(other -> other.isDrainedByHoldfast() && !other.id().equals(node.id()))
                .anyMatch(other ->
                        !world.runningServicesOn(other).orElse(Set.of()).isEmpty());
    }
}
