package dev.holdfast.swarm.services;

import dev.holdfast.swarm.cluster.ServiceList;
import dev.holdfast.swarm.cluster.SwarmService;
import dev.holdfast.swarm.cluster.SwarmTask;
import dev.holdfast.swarm.cluster.TaskContainer;
import dev.holdfast.swarm.host.StateFolder;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Remembers the tasks that a force or a restart of the engine stops. Swarm does not replace one that exits with 0 under
 * the restart policy {@code on-failure}, or one that has used up {@code max_attempts}. It would look as if it were done.
 */
public final class TasksStoppedByForce {
    private static final String FILE = "stopped-tasks.json";

    /** A task that ends later has ended by itself. Covers a slow force and the revival of the overlay network. */
    private static final Duration ENDS_WITHIN = Duration.ofMinutes(3);

    private static final Duration KEPT = Duration.ofDays(30);

    /** @param tasks when each was about to be stopped, in seconds since 1970, by id */
    private record Stopped(Map<String, Long> tasks) {}

    private final StateFolder folder;
    private volatile Stopped stopped;

    TasksStoppedByForce(StateFolder folder) {
        this.folder = folder;
        this.stopped = Objects.requireNonNullElse(folder.recall(FILE, Stopped.class), new Stopped(Map.of()));
    }

    void remember(List<TaskContainer> running, Instant now) {
        if (running.isEmpty()) {
            return;
        }
        Map<String, Long> tasks = new HashMap<>(stopped.tasks());
        tasks.values().removeIf(at -> now.getEpochSecond() - at > KEPT.toSeconds());
        running.forEach(container -> tasks.put(container.taskId(), now.getEpochSecond()));
        stopped = new Stopped(tasks);
        folder.keep(FILE, stopped);
    }

    /** {@return the tasks; those that were stopped and not replaced count as failed, with what helps} Any thread may call it. */
    public List<SwarmTask> marked(List<SwarmService> services, List<SwarmTask> tasks) {
        return tasks.stream()
                .map(task -> services.stream()
                        .filter(service -> isLeftStopped(task, service, tasks))
                        .findFirst()
                        .map(service -> task.with(
                                "failed",
                                "healing stopped it, and Swarm does not restart it; docker service update --force "
                                        + service.name() + " does"))
                        .orElse(task))
                .toList();
    }

    /** {@return the services that may be started again: no task is left to interrupt, and their restart policy is not none} */
    List<SwarmService> toStart(ServiceList list) {
        return list.services().stream()
                .filter(service -> service.wantsTasks() && !service.oneShot())
                .filter(service -> list.tasks().stream()
                        .noneMatch(task -> task.serviceId().equals(service.id()) && task.isWanted()))
                .filter(service -> list.tasks().stream().anyMatch(task -> isLeftStopped(task, service, list.tasks())))
                .toList();
    }

    private boolean isLeftStopped(SwarmTask task, SwarmService service, List<SwarmTask> tasks) {
        Long at = stopped.tasks().get(task.id());
        return at != null
                && task.serviceId().equals(service.id())
                && task.desired().equals("shutdown")
                && List.of("complete", "failed").contains(task.state())
                && task.at().isBefore(Instant.ofEpochSecond(at).plus(ENDS_WITHIN))
                && tasks.stream()
                        .filter(other -> other.serviceId().equals(service.id())
                                && other.place().equals(task.place()))
                        .noneMatch(other -> other.isWanted() || other.at().isAfter(task.at()));
    }
}
