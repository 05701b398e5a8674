package dev.holdfast.swarm.core.world.services;

import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Measures how long a replica has been failing to start. A <em>series</em> is a succession of tasks for one replica (a
 * "slot" in Swarm), none of which has reached the state "running".
 *
 * <p>Docker's task list does not show that duration. If a health check never passes and the program exits with status 0
 * on SIGTERM, Docker lists each task as complete and without an error, just like a successful run of a job. It also
 * keeps only the last five tasks, which may cover just a few minutes.
 *
 * @param bySlot the current series of each replica, by {@link SwarmTask#serviceSlotKey}
 */
public record SlowStarts(Map<String, Series> bySlot) {
    public static final SlowStarts EMPTY = new SlowStarts(Map.of());

    /** Every task passes through the state "starting", but only one with a health check stays there this long. */
    private static final Duration MIN_START_TIME = Duration.ofSeconds(5);

    /** A series ends if no slow start is seen for this long, because a short run can fall between two listings. */
    private static final Duration MAX_GAP = Duration.ofMinutes(5);

    /**
     * The states that end a series. {@code WAITING} is one of them, because a periodic job may finish before its first
     * health check, and then waits for its next run without ever having been listed as running.
     */
    private static final Set<TaskState> ENDS_SERIES = Set.of(TaskState.RUNNING, TaskState.WAITING);

    /** When the agent first and last saw a task of the series starting slowly. */
    public record Series(Timestamp firstSeen, Timestamp lastSeen) {}

    /** Returns the duration of each series so far, by {@link SwarmTask#serviceSlotKey}. */
    public Map<String, Duration> durations(Timestamp now) {
        return bySlot.entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey, entry -> now.since(entry.getValue().firstSeen())));
    }

    /** Returns the state after the services have been listed. */
    public SlowStarts update(World world) {
        Workload workload = world.workloadWithHealth().orElse(null);
        if (workload == null) {
            return this;
        }
        Timestamp now = world.now();
        List<SwarmTask> unstarted = workload.tasks().stream()
                .filter(task -> task.isWanted() && !ENDS_SERIES.contains(task.state()))
                .toList();
        Set<String> slots = unstarted.stream().map(SwarmTask::serviceSlotKey).collect(Collectors.toSet());
        // Drop the series that have ended. Then begin or extend one for each task that is slow to start.
        Map<String, Series> next = new HashMap<>(bySlot);
        next.keySet().retainAll(slots);
        next.values().removeIf(series -> series.lastSeen().hasReachedAge(MAX_GAP, now));
        unstarted.stream()
                .filter(task -> task.state() == TaskState.STARTING
                        && task.timestamp().until(now.wall()).abs().compareTo(MIN_START_TIME) >= 0)
                .forEach(task -> next.merge(
                        task.serviceSlotKey(), new Series(now, now), (old, _) -> new Series(old.firstSeen(), now)));
        return new SlowStarts(next);
    }
}
