package dev.holdfast.swarm.core.services;

import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The tasks of one service, as {@code docker service ps} lists them, and the questions that this list alone can answer.
 * A <em>slot</em> is one replica: a task together with its predecessors and replacements. By default, Swarm keeps only
 * the last five tasks of each slot.
 */
public final class TaskHistory {
    /** How long a failure counts as recent. */
    static final Duration FAILURE_WINDOW = Duration.ofMinutes(1);

    /** This many failures in one slot mean that a service keeps failing. */
    private static final int REPEATED_FAILURES = 2;

    private static final Set<TaskState> HAS_RUN = Set.of(TaskState.RUNNING, TaskState.SHUTDOWN, TaskState.ORPHANED);

    private final List<SwarmTask> tasks;
    private final Map<String, List<SwarmTask>> slots;

    public TaskHistory(List<SwarmTask> tasks) {
        this.tasks = tasks;
        this.slots = tasks.stream().collect(Collectors.groupingBy(SwarmTask::slotKey));
    }

    Stream<SwarmTask> tasks() {
        return tasks.stream();
    }

    Collection<List<SwarmTask>> slots() {
        return slots.values();
    }

    Stream<SwarmTask> slotOf(SwarmTask task) {
        return slots.getOrDefault(task.slotKey(), List.of()).stream();
    }

    static Optional<SwarmTask> newest(Stream<SwarmTask> tasks) {
        return tasks.max(Comparator.comparing(SwarmTask::timestamp));
    }

    Stream<SwarmTask> newestPerSlot() {
        return slots().stream().flatMap(slot -> newest(slot.stream()).stream());
    }

    /** Returns the latest failure of each slot, unless a task has run in that slot since. */
    public Stream<SwarmTask> openFailures() {
        return slots().stream().flatMap(slot -> newest(failuresSinceLastRun(slot)).stream());
    }

    private static Stream<SwarmTask> failuresSinceLastRun(List<SwarmTask> slot) {
        return slot.stream().filter(task -> task.hasFailedSince(Instant.MIN) && !hasRunSince(task, slot.stream()));
    }

    static boolean hasRunSince(SwarmTask failed, Stream<SwarmTask> others) {
        return others.anyMatch(
                later -> later.timestamp().isAfter(failed.timestamp()) && HAS_RUN.contains(later.state()));
    }

    /**
     * Returns whether the tasks of some slot have failed repeatedly within the {@link #FAILURE_WINDOW}. Failures that a
     * reboot may have caused count only if the service has too few running tasks ({@code lacksTasks}).
     */
    boolean keepsFailing(Instant now, boolean lacksTasks) {
        Instant windowStart = now.minus(FAILURE_WINDOW);
        return slots().stream()
                .anyMatch(slot -> slot.stream()
                                .filter(task -> task.hasFailedSince(windowStart))
                                .filter(task -> lacksTasks || !mayBeBootError(task))
                                .count()
                        >= REPEATED_FAILURES);
    }

    /**
     * Returns whether the failure may be a side effect of a reboot rather than a crash of the service. A booting host
     * rejects tasks, and no longer has the containers of its old tasks.
     */
    private static boolean mayBeBootError(SwarmTask task) {
        return task.state() == TaskState.REJECTED || task.hasLostContainer();
    }

    /** Returns whether some slot has only tasks that were rejected or never placed, as with a bad image. */
    public boolean cannotStart() {
        return slots().stream()
                .anyMatch(slot -> slot.stream().allMatch(TaskHistory::hasNeverStarted)
                        && slot.stream().anyMatch(task -> task.error().isPresent()));
    }

    private static boolean hasNeverStarted(SwarmTask task) {
        return task.state() == TaskState.REJECTED || task.state().compareTo(TaskState.STARTING) < 0;
    }

    /**
     * Returns the ids of the lost nodes that explain the missing tasks. The list is empty if any task is missing for
     * another reason, so that a service that is broken anyway is not blamed on a lost host.
     *
     * @param lostNodes the ids of the nodes that are not ready, and that the service's constraints allow
     */
    public List<String> findLostNodes(Set<String> lostNodes) {
        // A slot is vacant unless it has a running task on a node that is not lost.
        List<List<SwarmTask>> vacant = slots().stream()
                .filter(slot -> slot.stream().noneMatch(task -> task.isRunning() && !task.isOnAnyOf(lostNodes)))
                .toList();
        // Only the vacant slots that Swarm still wants to fill need an explanation. If there is none, as for a global
        // service whose node is down, use the slots whose task has not been reported as ended.
        boolean anyWanted = vacant.stream().flatMap(List::stream).anyMatch(SwarmTask::isWanted);
        List<Optional<String>> nodes = vacant.stream()
                .filter(slot -> slot.stream().anyMatch(anyWanted ? SwarmTask::isWanted : SwarmTask::mayRun))
                .map(slot -> findLostNode(slot, lostNodes))
                .toList();
        return nodes.contains(Optional.<String>empty())
                ? List.of()
                : nodes.stream().flatMap(Optional::stream).toList();
    }

    /** Returns the lost node that the slot's last task ran on, unless the slot's tasks keep failing anyway. */
    private static Optional<String> findLostNode(List<SwarmTask> slot, Set<String> lostNodes) {
        // Skip the replacement that is pending, or is starting on another node.
        Optional<String> lostNode = newest(slot.stream()
                        .filter(task -> task.nodeId().isPresent() && (!task.isWanted() || task.isOnAnyOf(lostNodes))))
                .flatMap(SwarmTask::nodeId)
                .filter(lostNodes::contains);
        if (lostNode.isEmpty() || failuresSinceLastRun(slot).count() >= REPEATED_FAILURES) {
            return Optional.empty();
        }
        return lostNode;
    }

    /**
     * Returns whether some slot was already failing to start when the given nodes were lost: its latest attempt was
     * rejected, as with a bad image, or it was still waiting for its health check and had not run just before.
     *
     * <p>An exit code proves nothing, because a clean shutdown of Docker ends healthy tasks with any code.
     */
    public boolean wasFailingToStart(Set<String> lostNodes) {
        return slots().stream().anyMatch(slot -> {
            Optional<SwarmTask> latest = newest(slot.stream()
                    .filter(task -> task.state().compareTo(TaskState.RUNNING) >= 0 && !task.isEvicted()));
            boolean wasRejected = latest.filter(task -> task.state() == TaskState.REJECTED && task.isOnAnyOf(lostNodes))
                    .isPresent();
            boolean hasRun =
                    latest.filter(task -> HAS_RUN.contains(task.state())).isPresent();
            boolean wasStarting =
                    slot.stream().anyMatch(task -> task.state() == TaskState.STARTING && task.isOnAnyOf(lostNodes));
            return wasRejected || (wasStarting && !hasRun);
        });
    }
}
