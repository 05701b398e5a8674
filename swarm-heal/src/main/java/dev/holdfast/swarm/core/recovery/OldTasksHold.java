package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.reason.HoldReason;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps new tasks off a node on which an old task may still be running, in the cases where Swarm itself would not wait
 * for the old task to stop. Otherwise both tasks would use the same volumes at once. In addition, the old task's
 * shutdown can tear down the overlay network that the new task is using.
 *
 * <p>A <em>writer</em> is a service that uses data on its node's local disk (see {@link Writers}). A node is
 * <em>cordoned</em> while Holdfast, as opposed to an operator, has paused or drained it.
 */
final class OldTasksHold {

    private static final Hold PAUSE = Hold.pause(HoldReason.OLD_TASKS_RUNNING);
    private static final Hold DRAIN = Hold.drain(HoldReason.OLD_TASKS_RUNNING);

    private OldTasksHold() {}

    /**
     * Returns the hold that the node's old tasks call for. A node that is not cordoned is paused only for an evicted
     * writer. A cordoned node stays paused until its old tasks have stopped, and is drained if it is absent and already
     * has a replacement task assigned to it.
     */
    static Optional<Hold> find(SwarmNode node, World world) {
        Workload workload = world.workload().orElse(null);
        if (workload == null) {
            return Optional.empty();
        }
        if (!node.isCordoned()) {
            return Optional.of(PAUSE).filter(_ -> runsEvictedWriter(node, workload, world));
        }
        if (node.isUnknown() && !node.isDrained() && hasWaitingReplacement(node, workload, world)) {
            return Optional.of(DRAIN);
        }
        return findForStoppingTasks(node, workload, world);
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
        return findStopFirstWriters(workload, world).anyMatch(service -> serviceIds.contains(service.id()));
    }

    /**
     * Returns the {@link Writers} whose tasks must not overlap. Services with the update order {@code start-first} are
     * excluded, because their operator has asked for an overlap.
     */
    private static Stream<SwarmService> findStopFirstWriters(Workload workload, World world) {
        Writers writers = Writers.of(world);
        return workload.services().stream()
                .filter(service -> !service.template().startFirst() && writers.isWriter(service.id()));
    }

    /** Returns whether a cordoned node, or one that an operator has drained, should still wait for its old tasks. */
    static boolean awaitsStoppingTasks(SwarmNode node, Workload workload, World world) {
        return findForStoppingTasks(node, workload, world)
                .filter(hold -> !hold.isExpired(world.now()))
                .isPresent();
    }

    private static Optional<Hold> findForStoppingTasks(SwarmNode node, Workload workload, World world) {
        // Only a ready node can report that its tasks have stopped.
        return findTimeout(node, workload, world)
                .filter(_ -> node.isReady())
                .map(timeout ->
                        PAUSE.until(NodeLookup.unchangedSince(node, world).plus(timeout)));
    }

    /**
     * Returns whether a writer's container is still running on the node although Swarm has evicted its task.
     *
     * <p>When a node no longer meets a task's constraints, Swarm marks the task as rejected at once
     * ({@code rejectNoncompliantTasks} in SwarmKit), and does not wait for its container to stop. If the node meets the
     * constraints again a few seconds later, the replacement starts beside the old container. This happens if a node
     * label is removed and added again. It was also observed after an election, when the new leader briefly listed a
     * manager under the host name of a worker whose session that manager had forwarded.
     */
    private static boolean runsEvictedWriter(SwarmNode node, Workload workload, World world) {
        Instant earliest = world.now().wall().minus(Timing.WRITER_STOP);
        return workload.tasks().stream()
                .filter(task -> task.isEvicted() && task.isOn(node.id()) && task.hasFailedSince(earliest))
                .map(SwarmTask::serviceId)
                .filter(id -> world.runningServicesOn(node).orElse(Set.of()).contains(id))
                // If the service already has a new task on the node, the container may belong to that one.
                .filter(id -> workload.tasksOf(id).stream().noneMatch(task -> task.isOn(node.id()) && task.mayRun()))
                .anyMatch(Writers.of(world)::isWriter);
    }

    /** Returns how long to wait at most for the old tasks of a cordoned node, or empty if it has none. */
    private static Optional<Duration> findTimeout(SwarmNode node, Workload workload, World world) {
        Optional<Set<String>> reported = world.runningServicesOn(node);
        // Start with the containers that the node's agent reports, because the leader does not know all tasks. It never
        // saw those that the other side of a split-brain started, and it forgets the tasks of a node that has been down
        // for a day.
        Set<String> oldServices = new HashSet<>(reported.orElse(Set.of()));
        NodeLookup.keptTasks(node, workload).map(SwarmTask::serviceId).forEach(oldServices::remove);
        workload.tasks().stream()
                .filter(task -> task.isOn(node.id()) && task.mayRun() && (node.isDrained() || !task.isWanted()))
                .forEach(task -> oldServices.add(task.serviceId()));
        if (oldServices.isEmpty()) {
            return Optional.of(Timing.TASK_STOP).filter(_ -> mayHaveUnknownTasks(node, workload, world));
        }
        // The leader may list a task as running forever although its container is gone. So if the agent has reported,
        // only a writer that it lists gets the longer timeout.
        reported.ifPresent(oldServices::retainAll);
        return Optional.of(
                oldServices.stream().anyMatch(Writers.of(world)::isWriter) ? Timing.WRITER_STOP : Timing.TASK_STOP);
    }

    /**
     * Returns whether the node may run tasks that the leader does not list, and its agent has not ruled that out yet.
     */
    private static boolean mayHaveUnknownTasks(SwarmNode node, Workload workload, World world) {
        boolean hasReported = world.runningServicesOn(node).isPresent();
        // If the leader lists no task at all on the node, it may have forgotten them during a long absence.
        if (!node.isDrained()) {
            return !hasReported && workload.tasks().stream().noneMatch(task -> task.isOn(node.id()));
        }
        // An agent reports its full list of containers only after it has noticed that its old leader is gone, and
        // cannot report it while Docker hangs. So keep waiting while the agent still follows the old leader.
        boolean followsOldLeader = NodeLookup.currentReport(node, world)
                .filter(report -> report.containers().runningServices().isEmpty())
                .filter(report ->
                        !report.swarm().leaderId().equals(world.docker().lastLeaderId()))
                .isPresent();
        boolean hasJustStarted = world.transientState().startedAt().isYoungerThan(SwarmSnapshot.MAX_AGE, world.now());
        return followsOldLeader || (!hasReported && hasJustStarted);
    }

    /**
     * Drains a paused node on which a global service with local data has missed an update. Swarm's rolling update skips
     * paused nodes. When the node becomes active, Swarm starts the new task and stops the outdated one at the same time
     * ({@code reconcileOneNode} in SwarmKit's global orchestrator), so the outdated task must be stopped first.
     */
    static Optional<Hold> findForOutdatedTask(SwarmNode node, World world) {
        List<String> taskIds = findPausedGlobalWriters(node, world);
        if (taskIds.isEmpty()) {
            return Optional.empty();
        }
        Set<String> upToDate =
                world.successfulResult(new Query.ListUpToDateTasks(node.id())).orElse(null);
        if (upToDate == null) {
            return Optional.of(
                    PAUSE.until(NodeLookup.unchangedSince(node, world).plus(Timing.WRITER_STOP)));
        }
        return Optional.of(DRAIN).filter(_ -> !upToDate.containsAll(taskIds));
    }

    /** Returns the ids of the tasks that an update could have skipped because Holdfast has paused their node. */
    static List<String> findPausedGlobalWriters(SwarmNode node, World world) {
        Workload workload = world.workload().orElse(null);
        if (workload == null || !node.isPausedByHoldfast() || !node.isActive()) {
            return List.of();
        }
        Set<String> serviceIds = findStopFirstWriters(workload, world)
                .filter(service -> service.mode() instanceof SwarmService.Mode.Global)
                .map(SwarmService::id)
                .collect(Collectors.toSet());
        return NodeLookup.keptTasks(node, workload)
                .filter(task -> serviceIds.contains(task.serviceId()))
                .map(SwarmTask::id)
                .toList();
    }
}
