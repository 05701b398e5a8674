package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import org.jspecify.annotations.Nullable;

/** Requires {@code swarm.enabled}. */
final class HealingEnabled implements Condition {

    @Override
    public String sentence() {
        return "The Swarm is watched.";
    }

    @Override
    public @Nullable Plan objection(Situation situation) {
        return situation.enabled() ? null : new Plan.Nothing(Reason.DISABLED, "");
    }
}
