package dev.holdfast.swarm.services;

import dev.holdfast.swarm.core.cluster.ServiceList;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.host.StateFolder;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the tasks that this agent's force or restart of the engine stops. Swarm does not replace one that exits with 0 under
 * the restart policy {@code on-failure}, or one that has used up {@code max_attempts}. It would look as if it were done.
 */
public final class StoppedTasks {
    private static final String FILE = "stopped-tasks.json";

    /** A task that ends later has ended by itself. Covers a slow force and the revival of the overlay network. */
    private static final Duration ENDS_WITHIN = Duration.ofMinutes(3);

    /** Part of the message of each task that {@link #marked} has marked. */
    static final String NOT_RESTARTED = ", and Swarm does not restart it";

    private static final Duration RETENTION = Duration.ofDays(30);

    /** @param tasks when each was about to be stopped, in seconds since 1970, by id */
    private record Stopped(Map<String, Long> tasks) {}

    private final StateFolder folder;
    private volatile Stopped stopped;

    StoppedTasks(StateFolder folder) {
        this.folder = folder;
        this.stopped = Objects.requireNonNullElse(folder.loadOrNull(FILE, Stopped.class), new Stopped(Map.of()));
    }

    /** Saves the tasks that are about to be stopped. {@return an undo} */
    Runnable remember(List<TaskContainer> containers, Instant now) {
        if (containers.isEmpty()) {
            return () -> {};
        }
        Stopped before = stopped;
        Map<String, Long> tasks = new HashMap<>(stopped.tasks());
        tasks.values().removeIf(at -> now.getEpochSecond() - at > RETENTION.toSeconds());
        containers.forEach(container -> tasks.put(container.taskId(), now.getEpochSecond()));
        save(new Stopped(tasks));
        return () -> save(before);
    }

    private void save(Stopped latest) {
        stopped = latest;
        folder.trySave(FILE, latest);
    }

    /** {@return the tasks; those that were stopped and not replaced count as failed, with a hint} Any thread may call it. */
    public List<SwarmTask> marked(List<SwarmService> services, List<SwarmTask> tasks) {
        var slotOf = SwarmTask.bySlot(tasks);
        Map<String, String> names = services.stream().collect(Collectors.toMap(SwarmService::id, SwarmService::name));
        return tasks.stream()
                .map(task -> names.containsKey(task.serviceId()) && isLeftStopped(task, slotOf.apply(task))
                        ? task.with(
                                "failed",
                                "healing stopped it" + NOT_RESTARTED + "; docker service update --force "
                                        + names.get(task.serviceId()) + " does")
                        : task)
                .toList();
    }

    /** {@return the services that may be started again} That replaces all their tasks, so none may run or have completed by itself. */
    List<SwarmService> toStart(ServiceList list) {
        var tasksOf = SwarmTask.byService(list.tasks());
        var slotOf = SwarmTask.bySlot(list.tasks());
        return list.services().stream()
                .filter(service -> service.wantsTasks() && !service.oneShot())
                .filter(service ->
                        tasksOf.apply(service).stream().anyMatch(task -> isLeftStopped(task, slotOf.apply(task))))
                .filter(service -> tasksOf.apply(service).stream()
                        .filter(task -> !isLeftStopped(task, slotOf.apply(task)))
                        .noneMatch(task -> (task.isWanted() && !isDelayed(task))
                                || (task.state().equals("complete") && isLast(task, slotOf.apply(task)))))
                .toList();
    }

    private boolean isLeftStopped(SwarmTask task, List<SwarmTask> slot) {
        Long at = stoppedAt(task, slot);
        return at != null
                && task.desired().equals("shutdown")
                && List.of("complete", "failed").contains(task.state())
                && task.at().isBefore(Instant.ofEpochSecond(at).plus(ENDS_WITHIN))
                && isLast(task, slot);
    }

    /** A restart of the engine right after a force also removes the container that was made to replace a stopped task. */
    private @Nullable Long stoppedAt(SwarmTask task, List<SwarmTask> slot) {
        boolean lostContainer = task.state().equals("failed") && task.message().contains("No such container");
        return (lostContainer ? slot.stream() : Stream.of(task))
                .map(other -> stopped.tasks().get(other.id()))
                .filter(Objects::nonNull)
                .max(Long::compare)
                .orElse(null);
    }

    private static boolean isLast(SwarmTask task, List<SwarmTask> slot) {
        return slot.stream()
                .filter(other -> !isDelayed(other))
                .noneMatch(other -> other.isWanted() || other.at().isAfter(task.at()));
    }

    /** Its replacement waits for a long restart delay, which is meant for a task that ends by itself. */
    private static boolean isDelayed(SwarmTask task) {
        return task.state().equals("waiting");
    }
}
