package dev.holdfast.swarm.core.services;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.recovery.StoppedTasks;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.services.SlowStarts;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Interprets the state of a single task: whether it is really running, is starting, has completed, or is waiting for
 * its next run.
 *
 * <p>A <em>slot</em> is one replica of a service: a task together with its predecessors and replacements.
 *
 * @param unreadyNodes the nodes that are not ready, by id; the reported state of their tasks is stale
 * @param stoppedByHealing the tasks that Holdfast stopped and Swarm has not replaced; see {@link StoppedTasks}
 * @param slowStarts how long the tasks of a slot have been starting without ever running; see {@link SlowStarts}
 */
record TaskStates(
        Map<String, SwarmNode> unreadyNodes,
        Set<SwarmTask> stoppedByHealing,
        Map<String, Duration> slowStarts,
        Instant now) {

    /** A scheduled task that is not running counts as starting for this long after its last change of state. */
    private static final Duration START_TIMEOUT = Duration.ofSeconds(30);

    /** The same limit while Docker pulls the image or waits for the first successful health check. */
    static final Duration SLOW_START_TIMEOUT = Duration.ofMinutes(10);

    /**
     * If this many tasks of a slot have exited with 0, the service is exiting repeatedly. The threshold is three
     * because a single recovery can already stop two.
     */
    private static final int REPEATED_COMPLETIONS = 3;

    static TaskStates of(World world, SwarmSnapshot snapshot, Workload workload) {
        return new TaskStates(
                snapshot.nodes().stream()
                        .filter(node -> !node.isReady())
                        .collect(Collectors.toMap(SwarmNode::id, node -> node)),
                StoppedTasks.findUnreplaced(world, workload.tasks()).keySet(),
                world.transientState().slowStarts().durations(world.now()),
                world.now().wall());
    }

    boolean isRunning(SwarmTask task) {
        return task.isRunning() && findLostNode(task).isEmpty();
    }

    /** Returns the task's node if the task is listed as running although the node is not ready. */
    Optional<SwarmNode> findLostNode(SwarmTask task) {
        return task.isRunning() ? task.nodeId().map(unreadyNodes::get) : Optional.empty();
    }

    boolean wasStoppedByHealing(SwarmTask task) {
        return stoppedByHealing.contains(task);
    }

    /** Returns whether one of the tasks is on a lost node, or was stopped by a recovery. */
    boolean affectsAny(List<SwarmTask> tasks) {
        if (unreadyNodes.isEmpty() && stoppedByHealing.isEmpty()) {
            return false;
        }
        return tasks.stream().anyMatch(task -> findLostNode(task).isPresent() || wasStoppedByHealing(task));
    }

    boolean hasCompleted(SwarmTask task) {
        return task.state() == TaskState.COMPLETE && !wasStoppedByHealing(task);
    }

    /** Returns whether the given tasks of one slot have exited with status 0 repeatedly since the given time. */
    boolean keepsCompleting(Stream<SwarmTask> slot, Instant since) {
        return slot.filter(task -> hasCompleted(task) && task.timestamp().isAfter(since))
                        .count()
                >= REPEATED_COMPLETIONS;
    }

    boolean isStarting(SwarmTask task, SwarmService service) {
        if (!task.isWanted() || task.isRunning() || task.state() == TaskState.WAITING) {
            return false;
        }
        boolean mayBeSlow = task.state() == TaskState.PREPARING || task.state() == TaskState.STARTING;
        return isYoungerThan(mayBeSlow ? SLOW_START_TIMEOUT : START_TIMEOUT, task) || isInRestartDelay(task, service);
    }

    /** Returns whether this task and its predecessors have together used up the time for a slow start. */
    boolean neverBecomesHealthy(SwarmTask task) {
        return slowStarts.getOrDefault(task.serviceSlotKey(), Duration.ZERO).compareTo(SLOW_START_TIMEOUT) >= 0;
    }

    /**
     * Returns whether the task is waiting for its restart delay. Swarm creates a replacement at once, and keeps it in
     * the desired state "ready" until the delay has passed.
     */
    private boolean isInRestartDelay(SwarmTask task, SwarmService service) {
        return task.desiredState() == TaskState.READY
                && isYoungerThan(START_TIMEOUT.plusMillis(service.template().restartDelayMillis()), task);
    }

    /** Returns whether the task is the next run of a periodic service whose last run succeeded. */
    boolean isBetweenRuns(SwarmTask next, TaskHistory history, SwarmService service) {
        // A service that publishes a port, or whose tasks are stuck while starting, is not taken for a job.
        boolean mayBeJob = service.ports().isEmpty() && !slowStarts.containsKey(next.serviceSlotKey());
        if (next.state() == TaskState.WAITING) {
            // Each restart of Docker replaces the waiting task without running it. That can push the last run out of
            // the task history, in which case mayBeJob decides.
            return findLastRun(next, history).map(this::hasCompleted).orElse(mayBeJob);
        }
        // The restart delay is over, and a slot that regularly completes is just starting its next task.
        boolean startsNextRun = isStarting(next, service)
                && isYoungerThan(START_TIMEOUT, next)
                && keepsCompleting(history.slotOf(next), Instant.EPOCH);
        return mayBeJob
                && (isInRestartDelay(next, service) || startsNextRun)
                && findLastRun(next, history).filter(this::hasCompleted).isPresent();
    }

    /** Returns the newest task of the slot that completed, failed by itself, or was stopped by Holdfast. */
    private Optional<SwarmTask> findLastRun(SwarmTask next, TaskHistory history) {
        return TaskHistory.newest(history.slotOf(next)
                .filter(task -> task.state() == TaskState.COMPLETE
                        || wasStoppedByHealing(task)
                        || (task.hasFailedSince(Instant.EPOCH) && !task.hasLostContainer())));
    }

    /**
     * Returns whether the task changed its state within the given time of now, in either direction. The timestamp comes
     * from the clock of the task's node, so it may lie in the future.
     */
    private boolean isYoungerThan(Duration age, SwarmTask task) {
        return Duration.between(task.timestamp(), now).abs().compareTo(age) < 0;
    }
}
