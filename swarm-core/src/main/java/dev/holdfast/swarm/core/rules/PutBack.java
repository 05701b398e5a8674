package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;

/** Repeats a change that a force has dropped, when an operator says so. */
final class PutBack implements Rule {
    @Override
    public Plan decide(World world) {
        Call.PutBack ordered = world.timers().putBack();
        return ordered == null ? Plan.allWell() : new Plan.Act(ordered, Reason.ORDERED, "");
    }
}
