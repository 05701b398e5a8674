package dev.holdfast.swarm.docker;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.docker.DockerJson.TaskModel;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * Follows how Swarm applies a changed placement constraint to the tasks of one service. Swarm normally spares a task
 * that meets the new constraint, but replaces it if the registry credentials have changed too since it started
 * ({@code IsTaskDirty} in SwarmKit). The API hides the credentials, so that cannot be predicted.
 */
record ServiceRollout(DockerApi api, String serviceId) {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    /** Returns the IDs of the running tasks. */
    ApiReply<Set<String>> listRunningTasks() {
        return listWantedTasks(Map.of())
                .map(tasks -> tasks.stream()
                        .filter(SwarmTask::isRunning)
                        .map(SwarmTask::id)
                        .collect(Collectors.toSet()));
    }

    /** Returns whether Swarm is known to have replaced every task that it is going to. They may still be stopping. */
    boolean isUpToDate() {
        return listWantedTasks(Map.of()) instanceof ApiReply.Ok<List<SwarmTask>>(var wanted)
                && listWantedTasks(Map.of("_up-to-date", List.of("true")))
                        instanceof ApiReply.Ok<List<SwarmTask>>(var upToDate)
                && upToDate.stream()
                        .map(SwarmTask::id)
                        .toList()
                        .containsAll(wanted.stream().map(SwarmTask::id).toList());
    }

    private ApiReply<List<SwarmTask>> listWantedTasks(Map<String, List<String>> moreFilters) {
        Map<String, List<String>> filters = new HashMap<>(moreFilters);
        filters.put("service", List.of(serviceId));
        filters.put("desired-state", List.of("ready", "running"));
        return api.list(
                "/tasks" + DockerApi.filter(filters),
                TaskModel.class,
                task -> DockerTasks.toListedTask(task).task());
    }

    /** Polls the condition until it holds. Returns false after the timeout, or if the thread is interrupted. */
    static boolean await(BooleanSupplier condition, Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        try {
            while (!condition.getAsBoolean()) {
                if (System.nanoTime() - deadline >= 0) {
                    return false;
                }
                Thread.sleep(POLL_INTERVAL);
            }
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
