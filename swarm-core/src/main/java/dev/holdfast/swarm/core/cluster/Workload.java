package dev.holdfast.swarm.core.cluster;

import java.util.List;

/**
 * All services and tasks of the Swarm, as the leader lists them.
 *
 * @param includesEndedTasks whether {@code tasks} includes ended tasks; false if the task history is too large to
 *     read
 */
public record Workload(List<SwarmService> services, List<SwarmTask> tasks, boolean includesEndedTasks) {}
