package dev.holdfast.swarm.once;

import dev.holdfast.swarm.cluster.TaskContainer;
import dev.holdfast.swarm.peer.TaskAssignments;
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
final class OncePolicy {

    /** Covers network delay, heartbeat jitter and the time to freeze. */
    private static final long MARGIN = 3_000;

    /**
     * A leader that is cut off goes on answering for up to 20 s. The next one is elected after 10 s at the earliest, and waits for
     * 27 s before it calls a node lost, whatever the heartbeat is.
     */
    private static final long LONGEST = 15_000;

    /** For a Swarm with very short heartbeats: less would freeze healthy tasks. */
    private static final long SHORTEST = 3_000;

    /** Heartbeat periods after an outage until the node is either lost or safely back. */
    private static final int BEATS = 4;

    /** A leader that has just seen a node come back may still be moving its tasks. */
    private static final int SURE = 2;

    /** Time for one poll interval and the kill. */
    private static final long TO_END = 2_000;

    /** Deadlines of tasks that are being replaced, by task id. */
    private final Map<String, Long> ending = new HashMap<>();

    private Set<String> services;
    private long until;
    private int ready;
    private long unsureUntil;
    private long heartbeat;

    /** When the last answered request was sent. */
    private long heard;

    /**
     * Continues from the saved state.
     *
     * @param services ids of services known to have the label
     * @param until the saved freeze deadline; 0 if unknown
     */
    OncePolicy(Set<String> services, long until, long now) {
        this.services = services;
        // The host may have booted since.
        this.until = Math.min(until, now + LONGEST);
        this.heard = now;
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
    record Step(long until, List<TaskContainer> guarded, List<TaskContainer> thaw, List<TaskContainer> end) {}

    /**
     * Processes one answer of the leader.
     *
     * @param asked when the question was sent
     * @param word null if there was no answer
     * @param running all tasks of this host
     * @param frozen whether one is frozen, and nobody paused it
     */
    Step next(
            long asked, @Nullable TaskAssignments word, List<TaskContainer> running, Predicate<TaskContainer> frozen) {
        ready = word != null && word.isReady() ? ready + 1 : 0;
        if (word != null) {
            // The task of a removed service stays guarded while it ends: the service may be created again at once.
            services = Stream.concat(
                            word.services().keySet().stream(),
                            running.stream()
                                    .filter(task -> services.contains(task.serviceId()) && !isWanted(task, word))
                                    .map(TaskContainer::serviceId))
                    .collect(Collectors.toSet());
            ending.keySet().retainAll(word.followed().keySet());
            word.followed().forEach((id, millis) -> ending.putIfAbsent(id, heard + millis - TO_END));
            heard = asked;
            if (word.isReady()) {
                until = asked
                        + (asked < unsureUntil
                                ? SHORTEST
                                : Math.clamp(2 * word.heartbeatMillis() - MARGIN, SHORTEST, LONGEST));
            } else if (word.isLost()) {
                until = 0;
            }
            heartbeat = word.heartbeatMillis();
        }
        if (ready == 0) {
            unsureUntil = asked + BEATS * heartbeat;
        }
        List<TaskContainer> guarded = guarded(running);
        return new Step(
                deadline(running),
                guarded,
                running.stream()
                        .filter(task -> ready >= SURE && isWanted(task, word) && frozen.test(task))
                        .toList(),
                word == null
                        ? List.of()
                        : guarded.stream()
                                .filter(task -> word.replaced().contains(task.taskId())
                                        || isRemade(task, word)
                                        || asked >= ending.getOrDefault(task.taskId(), Long.MAX_VALUE)
                                        || (!isWanted(task, word) && frozen.test(task)))
                                .toList());
    }

    /** {@return those that must not run twice} */
    List<TaskContainer> guarded(List<TaskContainer> running) {
        return running.stream()
                .filter(task -> task.labelled() || services.contains(task.serviceId()))
                .toList();
    }

    /** {@return when to freeze them} That is also when one must end, in case the agent dies before it kills it. */
    long deadline(List<TaskContainer> running) {
        return guarded(running).stream()
                .mapToLong(task -> ending.getOrDefault(task.taskId(), Long.MAX_VALUE))
                .reduce(until, Math::min);
    }

    /** {@return when the last answered request was sent} */
    long heard() {
        return heard;
    }

    /** Its service was removed, and there is another one of that name, as after a stack was taken down and deployed again. */
    private static boolean isRemade(TaskContainer task, TaskAssignments word) {
        return !word.services().containsKey(task.serviceId())
                && word.services().containsValue(task.service())
                && !isWanted(task, word);
    }

    private static boolean isWanted(TaskContainer task, @Nullable TaskAssignments word) {
        return word != null && word.wanted().contains(task.taskId());
    }

    /** {@return the current freeze deadline} */
    long until() {
        return until;
    }

    /** {@return ids of the services that have the label, as last heard} */
    Set<String> services() {
        return services;
    }
}
