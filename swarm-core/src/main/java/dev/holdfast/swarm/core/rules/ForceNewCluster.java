package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.force.Condition;
import dev.holdfast.swarm.core.force.Conditions;
import dev.holdfast.swarm.core.force.Evidence;
import dev.holdfast.swarm.core.force.Healers;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Order;
import dev.holdfast.swarm.core.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Makes this node the only manager if the quorum is lost for good, or asks the host that should. */
public record ForceNewCluster(List<Condition> conditions) implements Rule {
    @Override
    public Plan decide(World world) {
        if (world.timers().order() == Order.HEAL) {
            return Conditions.order(conditions, world);
        }
        return Healers.deputy(world)
                .map(deputy -> Healers.answerOf(deputy, Reason.OTHER_HOST_HEALS, world))
                .orElseGet(() -> Conditions.decide(conditions, world));
    }

    @Override
    public List<Need> needs(World world) {
        Optional<AgentReport> asked = world.timers().order() == Order.HEAL ? Optional.empty() : Healers.toAsk(world);
        List<Need> needs = new ArrayList<>(Evidence.needs(world));
        asked.ifPresent(other -> needs.add(new Need(Healers.request(other), Evidence.URGENT)));
        return needs;
    }
}
