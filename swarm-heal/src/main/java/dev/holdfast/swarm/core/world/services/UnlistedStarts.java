package dev.holdfast.swarm.core.world.services;

import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds where a service has run in spite of its temporary pin. A task that was assigned before the pin can start while
 * the Swarm has no leader, and the next leader rejects it without ever listing it as running. Only the agent on its host
 * sees the container.
 *
 * @param containers where the running containers keep their data, by node id and then by service id
 * @param unreadyTaskIds the tasks that are not passing their health check, so that Swarm sends them no clients
 */
record UnlistedStarts(Map<String, Map<String, DataLocation>> containers, Set<String> unreadyTaskIds) {

    /** Returns the nodes on which Swarm has given up a task of the service, but its container still serves clients. */
    Stream<String> findNodes(SwarmService spec, List<SwarmTask> tasks) {
        if (!spec.isPinned()) {
            return Stream.empty();
        }
        return tasks.stream()
                .filter(task -> !task.isWanted())
                .flatMap(task -> task.nodeId().stream())
                .distinct()
                .filter(node -> containers.getOrDefault(node, Map.of()).get(spec.id()) == DataLocation.LOCAL)
                .filter(node ->
                        tasks.stream().noneMatch(task -> task.isOn(node) && unreadyTaskIds.contains(task.id())));
    }
}
