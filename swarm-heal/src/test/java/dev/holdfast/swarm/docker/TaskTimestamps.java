package dev.holdfast.swarm.docker;

import dev.holdfast.swarm.core.cluster.SwarmTask;
import java.time.Instant;
import java.util.List;
import java.util.function.Function;

/**
 * Exposes the package-private {@link DockerTasks#withOrderedTimestamps} to the simulation, so that simulated tasks
 * get the same correction of their timestamps as real ones.
 */
public final class TaskTimestamps {
    private TaskTimestamps() {}

    public static <T> List<SwarmTask> withOrderedTimestamps(
            List<T> tasks, Function<T, Instant> creationTime, Function<T, SwarmTask> toTask) {
        return DockerTasks.withOrderedTimestamps(tasks.stream()
                .map(task -> new DockerTasks.ListedTask(creationTime.apply(task), toTask.apply(task)))
                .toList());
    }
}
