package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Finds the tasks that this agent's own actions (forcing a new cluster, draining a node, restarting Docker) have
 * stopped and that Swarm has not replaced. Swarm does not replace a task that exits with 0 under the restart policy
 * {@code on-failure}, or that has used up {@code max_attempts} ({@code Supervisor.shouldRestart} in SwarmKit). Only the
 * agent's journal distinguishes such a task from one that has finished its work.
 *
 * <p>A <em>slot</em> is one replica of a service: a task together with its predecessors and replacements.
 */
public final class StoppedTasks {

    private StoppedTasks() {}

    /** Returns the ids of the tasks on this host. An action that stops them records the ids in the journal. */
    public static Set<String> localTaskIds(World world) {
        return world.containers().stream().map(TaskContainer::taskId).collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the tasks that were stopped and not replaced, each with the journal entry of the responsible action. */
    public static Map<SwarmTask, ActionHistory.Entry> findUnreplaced(World world, List<SwarmTask> tasks) {
        Map<String, ActionHistory.Entry> entriesByTaskId = Recovery.stopsByTaskId(world);

        Optional<ActionHistory.Entry> force = Recovery.afterLastForce(world).map(Recovery::forceEntry);
        if (entriesByTaskId.isEmpty() && force.isEmpty()) {
            return Map.of();
        }
        var slotOf = SwarmTask.bySlot(tasks);
        Map<SwarmTask, ActionHistory.Entry> unreplaced = new HashMap<>();
        for (SwarmTask task : tasks.stream().filter(StoppedTasks::hasEnded).toList()) {
            List<SwarmTask> slot = slotOf.apply(task);
            // Timestamps come from the clocks of different hosts, so an earlier task that Swarm has shut down may look
            // newer than the task that this agent stopped. Such tasks are left out of the comparison.
            boolean completedWhenAgentStoppedIt =
                    task.state() == TaskState.COMPLETE && entriesByTaskId.containsKey(task.id());
            List<SwarmTask> otherTasks = slot.stream()
                    .filter(other -> !completedWhenAgentStoppedIt || !wasDrained(other))
                    .toList();
            if (isLastInSlot(task, otherTasks) && !awaitsNextRun(slot, entriesByTaskId.keySet())) {
                findStoppingAction(task, slot, entriesByTaskId, force).ifPresent(entry -> unreplaced.put(task, entry));
            }
        }
        return Map.copyOf(unreplaced);
    }

    /**
     * Returns whether the slot belongs to a periodic job that is waiting for its next run (a long restart delay), and
     * whose last run this agent did not interrupt. A restart of Docker ends the waiting task, but that does not count
     * as an interruption, because the task never ran.
     */
    private static boolean awaitsNextRun(List<SwarmTask> slot, Set<String> stoppedIds) {
        return slot.stream().anyMatch(StoppedTasks::isDelayed)
                && slot.stream()
                        .filter(task -> task.state() == TaskState.COMPLETE || stoppedIds.contains(task.id()))
                        .max(Comparator.comparing(SwarmTask::timestamp))
                        .filter(lastRun -> stoppedIds.contains(lastRun.id()))
                        .isEmpty();
    }

    /**
     * Returns the journal entry of the action that caused the task to end, if there is one. A task that ended more than
     * {@link Timing#SIDE_EFFECTS} after the start of an action is not attributed to it.
     */
    private static Optional<ActionHistory.Entry> findStoppingAction(
            SwarmTask task,
            List<SwarmTask> slot,
            Map<String, ActionHistory.Entry> entriesByTaskId,
            Optional<ActionHistory.Entry> force) {
        // If a forced recovery stops a task and Swarm replaces it, the replacement may end too: the following drain or
        // restart stops it, or it fails because a service that it depends on is down. The journal may name only the
        // first task, so the whole slot is searched.
        boolean mayBeReplacement = task.state() != TaskState.COMPLETE;
        List<SwarmTask> candidates = mayBeReplacement ? slot : List.of(task);
        return candidates.stream()
                .map(candidate -> entriesByTaskId.get(candidate.id()))
                .filter(Objects::nonNull)
                .max(Comparator.comparing(ActionHistory.Entry::startedAt))
                // A replica that is not in the journal, because it had already exited or ran on another host, may still
                // use up its restart attempts during the recovery.
                .or(() -> force.filter(entry -> mayBeReplacement
                        && task.slot() > 0
                        && task.timestamp().isAfter(entry.startedAt().wall())))
                .filter(entry ->
                        task.timestamp().isBefore(entry.startedAt().wall().plus(Timing.SIDE_EFFECTS)));
    }

    /**
     * Returns whether a service may be restarted. A restart replaces all of its tasks, so it is not allowed if one
     * of them has finished its work or waits for its next run.
     */
    public static boolean mayStart(SwarmService service, List<SwarmTask> serviceTasks, Set<SwarmTask> unreplaced) {
        var slotOf = SwarmTask.bySlot(serviceTasks);
        boolean hasFinishedTask = serviceTasks.stream()
                .filter(task -> !unreplaced.contains(task))
                .anyMatch(task -> task.state() == TaskState.COMPLETE && isLastInSlot(task, slotOf.apply(task)));
        boolean hasWaitingTask = serviceTasks.stream()
                .anyMatch(task -> isDelayed(task) && slotOf.apply(task).stream().noneMatch(unreplaced::contains));
        return service.wantsTasks() && !service.oneShot() && !hasFinishedTask && !hasWaitingTask;
    }

    /** Returns whether Swarm no longer wants the task, and the task has completed, failed or been shut down. */
    private static boolean hasEnded(SwarmTask task) {
        return task.desiredState() == TaskState.SHUTDOWN
                && (task.state() == TaskState.COMPLETE || task.hasFailedSince(Instant.EPOCH) || wasDrained(task));
    }

    /**
     * Returns whether Swarm shut down a replicated task, as in a drain, which uses up one of {@code max_attempts}.
     * Tasks of global services (slot 0) do not count, because they return with their node.
     */
    private static boolean wasDrained(SwarmTask task) {
        return task.state() == TaskState.SHUTDOWN && task.slot() > 0;
    }

    /** Returns whether the slot has neither a newer task nor a task that Swarm wants to run. */
    private static boolean isLastInSlot(SwarmTask task, List<SwarmTask> slot) {
        return slot.stream()
                .filter(other -> !isDelayed(other))
                .noneMatch(other -> other.isWanted() || other.timestamp().isAfter(task.timestamp()));
    }

    /**
     * Returns whether the task waits for a long restart delay. Such a task does not count as a replacement, because
     * the delay is meant for tasks that end by themselves.
     */
    private static boolean isDelayed(SwarmTask task) {
        return task.state() == TaskState.WAITING;
    }
}
