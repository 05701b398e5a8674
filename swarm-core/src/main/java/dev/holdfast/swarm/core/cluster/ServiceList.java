package dev.holdfast.swarm.core.cluster;

import java.util.List;
import java.util.Set;

/**
 * The services and tasks as the leader knows them.
 *
 * @param readyNodes the ids of the nodes in state {@code ready}
 * @param checks whether the tasks run and the nodes are ready
 */
public record ServiceList(
        List<SwarmService> services, List<SwarmTask> tasks, Set<String> readyNodes, List<CheckResult> checks) {}
