package dev.holdfast.swarm.core.data;

import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.services.TaskMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The nodes that are still alive in a Swarm without a leader, and the services that run on them. Docker cannot
 * list tasks without a leader, and the saved {@link TaskMap} may be stale, so {@link Outage} and
 * {@link DataSafety} combine the map with this live information.
 *
 * @param reachableNodeIds the IDs of the other nodes whose Docker daemon has recently answered a probe
 * @param runningServicesByNode the IDs of the running services by node ID, for this node and for each node whose agent
 *     reports them
 */
record SurvivingNodes(Set<String> reachableNodeIds, Map<String, Set<String>> runningServicesByNode) {

    /** Returns the surviving nodes, provided that both the last task placement and the local containers are known. */
    static Optional<SurvivingNodes> of(World world) {
        TaskMap taskMap = world.persistentState().taskMap();
        Optional<List<TaskContainer>> localContainers = world.successfulResult(new Query.ListTaskContainers());
        boolean mapBelongsToThisNode =
                taskMap.nodeId().isPresent() && taskMap.nodeId().equals(world.nodeId());
        if (localContainers.isEmpty() || !mapBelongsToThisNode) {
            return Optional.empty();
        }
        Map<String, Set<String>> servicesByNode = new HashMap<>();
        for (Heartbeat report : world.peerReports(KnownPeers.PRESENCE_TIMEOUT)) {
            Optional<String> nodeId = report.nodeId().filter(id -> isAgentOfNode(report.agent(), id, world));
            if (nodeId.isPresent()) {
                report.containers().runningServices().ifPresent(services -> servicesByNode.put(nodeId.get(), services));
            }
        }
        servicesByNode.put(taskMap.nodeId().orElseThrow(), TaskContainer.serviceIds(localContainers.get()));
        Set<String> reachable = taskMap.nodes().keySet().stream()
                .filter(id -> world.transientState().signsOfLife().isAlive(id, world))
                .collect(Collectors.toSet());
        return Optional.of(new SurvivingNodes(reachable, servicesByNode));
    }

    /** Returns whether the agent runs at the node's address. An agent is trusted only about its own node. */
    private static boolean isAgentOfNode(String agent, String nodeId, World world) {
        TaskMap.Node node = world.persistentState().taskMap().nodes().get(nodeId);
        return node != null && world.peers().isAt(agent, node.address());
    }

    /** Returns the IDs of all surviving nodes, including this node. */
    Set<String> nodeIds() {
        Set<String> ids = new HashSet<>(reachableNodeIds);
        ids.addAll(runningServicesByNode.keySet());
        return ids;
    }
}
