package dev.holdfast.swarm.core.data;

import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.TaskMap;
import dev.holdfast.swarm.core.world.World;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The nodes that are still alive in a Swarm without a leader, and the services that run on them. Docker cannot
 * list tasks without a leader, and the saved {@link TaskMap} may be stale, so {@link Outage} and
 * {@link DataCheck} combine the map with this live information.
 *
 * @param answering the IDs of the other nodes whose Docker daemon has recently answered a probe
 * @param listed the IDs of the running services by node ID, for this node and for each node whose agent reports
 *     them
 */
record Survivors(Set<String> answering, Map<String, Set<String>> listed) {

    /** Returns the surviving nodes, provided that both the last task placement and the local containers are known. */
    static @Nullable Survivors of(World world) {
        TaskMap taskMap = world.memory().tasks();
        List<TaskContainer> localContainers =
                world.value(new Question.Containers()).orElse(null);
        if (localContainers == null
                || taskMap.nodeId().isEmpty()
                || !taskMap.nodeId().equals(world.nodeId())) {
            return null;
        }
        Map<String, Set<String>> servicesByNode = new HashMap<>();
        for (AgentReport report : world.heard(Hosts.PRESENT)) {
            if (report.runningServices() != null && isAgentOfNode(report.agent(), report.nodeId(), world)) {
                servicesByNode.put(report.nodeId(), report.runningServices());
            }
        }
        servicesByNode.put(taskMap.nodeId(), TaskContainer.runningServices(localContainers));
        Set<String> reachable = taskMap.nodes().keySet().stream()
                .filter(id -> world.timers().signs().has(id, world))
                .collect(Collectors.toSet());
        return new Survivors(reachable, servicesByNode);
    }

    /** Returns whether the agent runs at the node's address. An agent is trusted only about its own node. */
    private static boolean isAgentOfNode(String agent, String nodeId, World world) {
        TaskMap.Node node = world.memory().tasks().nodes().get(nodeId);
        return node != null && world.hosts().isAt(agent, node.address());
    }

    /** Returns the IDs of all surviving nodes, including this node. */
    Set<String> nodes() {
        Set<String> ids = new HashSet<>(answering);
        ids.addAll(listed.keySet());
        return ids;
    }
}
