package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Order;
import dev.holdfast.swarm.core.world.World;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** No agent may report a leader of this cluster. Only the agent of a known manager can block an operator's order. */
final class NobodySeesLeader implements Condition {

    @Override
    public String sentence() {
        return "No other agent sees a leader.";
    }

    @Override
    public @Nullable Plan objection(World world) {
        String leaders = world.agents(SwarmSnapshot.MAX_AGE).stream()
                .filter(AgentReport::seesLeader)
                .map(AgentReport::agent)
                .filter(agent -> world.timers().order() != Order.HEAL || world.isManagerAgent(agent))
                .distinct()
                .collect(Collectors.joining(", "));
        return leaders.isEmpty() ? null : new Plan.Refuse(Reason.PEER_SEES_LEADER, leaders);
    }
}
