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

/**
 * Heals a lost quorum with {@code docker swarm init --force-new-cluster}, which makes this node the only
 * manager. If another host should heal instead (see {@link Healers}), the rule sends that host a request. An
 * operator's {@code holdfast heal now} is never delegated.
 *
 * @param conditions the preconditions of the command; {@link Conditions#ALL} except in tests
 */
public record ForceNewCluster(List<Condition> conditions) implements Rule {
    @Override
    public Plan decide(World world) {
        if (world.timers().order() == Order.HEAL) {
            return Conditions.order(conditions, world);
        }
        return Healers.deputy(world)
                .map(substitute -> Healers.answerOf(substitute, Reason.OTHER_HOST_HEALS, world))
                .orElseGet(() -> Conditions.decide(conditions, world));
    }

    @Override
    public List<Need> needs(World world) {
        Optional<AgentReport> delegate = world.timers().order() == Order.HEAL ? Optional.empty() : Healers.toAsk(world);
        List<Need> requests = new ArrayList<>(Evidence.needs(world));
        delegate.ifPresent(other -> requests.add(new Need(Healers.request(other), Evidence.URGENT)));
        return requests;
    }
}
