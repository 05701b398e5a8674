package dev.holdfast.swarm.core.cluster;

import java.util.List;

/**
 * The services and tasks, as the leader knows them.
 *
 * @param withEndedTasks false if there are too many to list
 */
public record Workload(List<SwarmService> services, List<SwarmTask> tasks, boolean withEndedTasks) {}
