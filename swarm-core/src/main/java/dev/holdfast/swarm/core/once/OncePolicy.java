package dev.holdfast.swarm.core.once;

import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.peer.TaskAssignments;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which tasks may run, and until when. Pure: times are milliseconds since the host booted.
 *
 * <p>The leader marks a node as lost when it has missed three heartbeats, and only then starts its tasks elsewhere. A
 * node that has just reached the leader has missed one at most. So its tasks may run for less than two more. After an
 * outage the agent may reconnect before the engine does. Then the leader can mark the node as lost at any time, and
 * only Swarm's restart delay is left.
 */
public final class OncePolicy {

    /** Covers network delay, heartbeat jitter and the time to freeze. */
    private static final long MARGIN_MILLIS = 3_000;

    /**
     * A leader that is cut off goes on answering for up to 20 s. The next one is elected after 10 s at the earliest, and waits for
     * 27 s before it calls a node lost, whatever the heartbeat is.
     */
    private static final long MAX_LEASE_MILLIS = 15_000;

    /** For a Swarm with very short heartbeats: less would freeze healthy tasks. */
    private static final long MIN_LEASE_MILLIS = 3_000;

    /** Heartbeat periods after an outage until the node is either lost or safely back. */
    private static final int UNSURE_HEARTBEATS = 4;

    /** A leader that has just seen a node come back may still be moving its tasks. */
    private static final int READY_ANSWERS_TO_THAW = 2;

    /** Time for one poll interval and the kill. */
    private static final long KILL_MARGIN_MILLIS = 2_000;

    /** Deadlines of tasks that are being replaced, by task id. */
    private final Map<String, Long> killDeadlines = new HashMap<>();

    private Set<String> services;
    private long until;
    private int readyAnswers;
    private long unsureUntil;
    private long heartbeatMillis;

    /** When the last answered request was sent. */
    private long lastAnsweredAt;

    /**
     * Continues from the saved state.
     *
     * @param services ids of services known to have the label
     * @param until the saved freeze deadline; 0 if unknown
     */
    public OncePolicy(Set<String> services, long until, long now) {
        this.services = services;
        // The host may have booted since.
        this.until = Math.min(until, now + MAX_LEASE_MILLIS);
        this.lastAnsweredAt = now;
    }

    /**
     * The actions for this round.
     *
     * @param until the freeze deadline; a later answer may extend it
     * @param guarded the tasks that must not run twice
     * @param thaw frozen tasks that may resume
     * @param end tasks to kill: replaced ones, and frozen ones that are no longer wanted. A task that is shutting down,
     *     as in an update, gets the time that Swarm waits for it
     */
    public record Step(long until, List<TaskContainer> guarded, List<TaskContainer> thaw, List<TaskContainer> end) {}

    /**
     * Processes one answer of the leader.
     *
     * @param askedAt when the request was sent
     * @param assignments null if there was no answer
     * @param running all tasks of this host
     * @param frozen whether one is frozen, and nobody paused it
     */
    public Step next(
            long askedAt,
            @Nullable TaskAssignments assignments,
            List<TaskContainer> running,
            Predicate<TaskContainer> frozen) {
        readyAnswers = assignments != null && assignments.isReady() ? readyAnswers + 1 : 0;
        if (assignments != null) {
            // The task of a removed service stays guarded while it ends: the service may be created again at once.
            services = Stream.concat(
                            assignments.services().keySet().stream(),
                            running.stream()
                                    .filter(task -> services.contains(task.serviceId()) && !isWanted(task, assignments))
                                    .map(TaskContainer::serviceId))
                    .collect(Collectors.toSet());
            killDeadlines.keySet().retainAll(assignments.followed().keySet());
            assignments
                    .followed()
                    .forEach((id, millis) ->
                            killDeadlines.putIfAbsent(id, lastAnsweredAt + millis - KILL_MARGIN_MILLIS));
            lastAnsweredAt = askedAt;
            if (assignments.isReady()) {
                until = askedAt
                        + (askedAt < unsureUntil
                                ? MIN_LEASE_MILLIS
                                : Math.clamp(
                                        2 * assignments.heartbeatMillis() - MARGIN_MILLIS,
                                        MIN_LEASE_MILLIS,
                                        MAX_LEASE_MILLIS));
            } else if (assignments.isLost()) {
                until = 0;
            }
            heartbeatMillis = assignments.heartbeatMillis();
        }
        if (readyAnswers == 0) {
            unsureUntil = askedAt + UNSURE_HEARTBEATS * heartbeatMillis;
        }
        List<TaskContainer> guarded = guarded(running);
        return new Step(
                deadline(running),
                guarded,
                running.stream()
                        .filter(task -> readyAnswers >= READY_ANSWERS_TO_THAW
                                && isWanted(task, assignments)
                                && frozen.test(task))
                        .toList(),
                assignments == null
                        ? List.of()
                        : guarded.stream()
                                .filter(task -> assignments.replaced().contains(task.taskId())
                                        || isServiceRecreated(task, assignments)
                                        || askedAt >= killDeadlines.getOrDefault(task.taskId(), Long.MAX_VALUE)
                                        || (!isWanted(task, assignments) && frozen.test(task)))
                                .toList());
    }

    /** Lets the tasks run at least until then, unless the leader says otherwise. */
    public void allowUntil(long millis) {
        until = Math.max(until, millis);
    }

    /** {@return the tasks that must not run twice} */
    public List<TaskContainer> guarded(List<TaskContainer> running) {
        return running.stream()
                .filter(task -> task.labelled() || services.contains(task.serviceId()))
                .toList();
    }

    /** {@return when to freeze the guarded tasks} No later than any kill deadline, in case the agent dies first. */
    public long deadline(List<TaskContainer> running) {
        return guarded(running).stream()
                .mapToLong(task -> killDeadlines.getOrDefault(task.taskId(), Long.MAX_VALUE))
                .reduce(until, Math::min);
    }

    /** {@return when the last answered request was sent} */
    public long lastAnsweredAt() {
        return lastAnsweredAt;
    }

    /** The task's service was removed, and a new one has the same name, e.g. after a stack was deployed again. */
    private static boolean isServiceRecreated(TaskContainer task, TaskAssignments assignments) {
        return !assignments.services().containsKey(task.serviceId())
                && assignments.services().containsValue(task.service())
                && !isWanted(task, assignments);
    }

    private static boolean isWanted(TaskContainer task, @Nullable TaskAssignments assignments) {
        return assignments != null && assignments.wanted().contains(task.taskId());
    }

    /** {@return the current freeze deadline} */
    public long until() {
        return until;
    }

    /** {@return ids of the services that have the label, as last heard} */
    public Set<String> services() {
        return services;
    }
}
