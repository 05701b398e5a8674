package dev.holdfast.agent.findings.swarm;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.recovery.Writers;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.services.TaskMap;
import java.util.ArrayList;
import java.util.List;

/**
 * Produces the {@link DataFindings} about nodes on which Swarm could start new tasks beside the old ones: a note if
 * Holdfast has paused or drained the node, and a warning if the policy does not let it.
 */
final class NodeReturnFindings {
    private NodeReturnFindings() {}

    static List<Finding> of(World world, TaskMap taskMap) {
        List<Finding> findings = new ArrayList<>();
        for (SwarmNode node : world.nodes()) {
            String host = taskMap.hostOf(node.id());
            if (node.isCordoned() && !hasRejoinedAsAnotherNode(node, taskMap)) {
                findings.add(
                        Finding.of(FindingCode.NODE_ON_HOLD, node.name()).with("drained", node.isDrainedByHoldfast()));
            }
            if (isUnprotected(node, world)) {
                findings.add(Finding.of(FindingCode.NODE_RETURN_UNPROTECTED, host)
                        .with("node", host)
                        .with("services", Writers.of(world).namesOn(node)));
            }
        }
        return findings;
    }

    private static boolean hasRejoinedAsAnotherNode(SwarmNode node, TaskMap taskMap) {
        String host = taskMap.hostOf(node.id());
        return !node.isReady() && PlacementFindings.findLiveNode(host, taskMap).isPresent();
    }

    private static boolean isUnprotected(SwarmNode node, World world) {
        if (world.policy().repairsAutomatically() || node.state() != NodeState.DOWN) {
            return false;
        }
        boolean getsTasksOnReturn = node.isActive() && !node.isCordoned();
        return getsTasksOnReturn && Writers.of(world).existOn(node);
    }
}
