package dev.holdfast.swarm.core.cluster;

import java.util.List;
import java.util.Set;

/**
 * All services and tasks of the Swarm, as the leader lists them.
 *
 * @param includesEndedTasks whether {@code tasks} includes ended tasks; false if the task history is too large to
 *     read
 */
public record Workload(List<SwarmService> services, List<SwarmTask> tasks, boolean includesEndedTasks) {
    /** Returns this workload with the given tasks in the state "starting", if they are listed as running. */
    public Workload withStartingTasks(Set<String> taskIds) {
        if (taskIds.isEmpty()) {
            return this;
        }
        List<SwarmTask> corrected = tasks.stream()
                .map(task ->
                        task.isRunning() && taskIds.contains(task.id()) ? task.withState(TaskState.STARTING) : task)
                .toList();
        return new Workload(services, corrected, includesEndedTasks);
    }

    /** Returns whether any service uses an overlay network, and so depends on the gossip between the nodes. */
    public boolean usesOverlay() {
        return services.stream()
                        .flatMap(service -> service.ports().stream())
                        .anyMatch(SwarmService.PublishedPort::ingress)
                || tasks.stream().anyMatch(task -> task.isWanted() && task.onOverlay());
    }
}
