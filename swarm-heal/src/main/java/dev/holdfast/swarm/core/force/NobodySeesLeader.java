package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.OperatorRequest;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Refuses a forced recovery while another agent reports a leader of this cluster, because then only this node has lost
 * contact with the quorum. For {@code holdfast heal now}, only the agents of known managers count, so that a worker
 * cannot block the operator.
 */
final class NobodySeesLeader implements ForceCondition {

    @Override
    public String description() {
        return "No other agent sees a leader.";
    }

    @Override
    public Optional<Plan> findObjection(World world) {
        boolean operatorRequested = world.transientState().operatorRequest() == OperatorRequest.HEAL;
        String agentsWithLeader = world.clusterReports(SwarmSnapshot.MAX_AGE).stream()
                .filter(Heartbeat::seesLeader)
                // These managers will join this one, because an operator has chosen its state.
                .filter(report ->
                        report.nodeId().filter(world.quarantine()::overrules).isEmpty())
                .map(Heartbeat::agent)
                .filter(agent -> !operatorRequested || world.isManagerAgent(agent))
                .distinct()
                .collect(Collectors.joining(", "));
        if (agentsWithLeader.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(new Plan.Refuse(Reason.PEER_SEES_LEADER, agentsWithLeader));
    }
}
