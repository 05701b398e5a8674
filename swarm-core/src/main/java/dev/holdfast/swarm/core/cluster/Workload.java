package dev.holdfast.swarm.core.cluster;

import java.util.List;

/**
 * All services and tasks of the Swarm, as the leader lists them.
 *
 * @param includesEndedTasks whether {@code tasks} includes ended tasks; false if the task history is too large to
 *     read
 */
public record Workload(List<SwarmService> services, List<SwarmTask> tasks, boolean includesEndedTasks) {
    /** Returns whether any service uses an overlay network, and so depends on the gossip between the nodes. */
    public boolean usesOverlay() {
        return services.stream()
                        .flatMap(service -> service.ports().stream())
                        .anyMatch(SwarmService.PublishedPort::ingress)
                || tasks.stream().anyMatch(task -> task.isWanted() && task.onOverlay());
    }
}
