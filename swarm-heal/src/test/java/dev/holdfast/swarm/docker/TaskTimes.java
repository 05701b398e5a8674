package dev.holdfast.swarm.docker;

import dev.holdfast.swarm.core.cluster.SwarmTask;
import java.time.Instant;
import java.util.List;
import java.util.function.Function;

/** Lets a simulated engine correct the times of its tasks with the adapter's own code. */
public final class TaskTimes {
    private TaskTimes() {}

    public static <T> List<SwarmTask> inOrder(List<T> all, Function<T, Instant> created, Function<T, SwarmTask> task) {
        return DockerServiceGateway.inOrder(all.stream()
                .map(each -> new DockerServiceGateway.ListedTask(created.apply(each), task.apply(each)))
                .toList());
    }
}
