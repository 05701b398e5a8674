package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.plan.Plan;
import dev.holdfast.swarm.plan.Reason;
import org.jspecify.annotations.Nullable;

/** Only a host that holds a virtual address heals, or one that such a host has asked to. */
final class HostIsMaster implements OverridableCondition {

    @Override
    public String sentence() {
        return "This host is MASTER.";
    }

    @Override
    public @Nullable Plan objection(Situation now) {
        return now.masterSinceNanos() != null ? null : new Plan.Nothing(Reason.NOT_MASTER, "");
    }
}
