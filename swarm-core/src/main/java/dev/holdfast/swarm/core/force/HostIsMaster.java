package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import org.jspecify.annotations.Nullable;

/** Only a MASTER heals, or a host that a MASTER has asked to heal. */
final class HostIsMaster implements OverridableCondition {

    @Override
    public String sentence() {
        return "This host is MASTER.";
    }

    @Override
    public @Nullable Plan objection(World world) {
        return Healers.since(world).isPresent() ? null : new Plan.Nothing(Reason.NOT_MASTER, "");
    }
}
