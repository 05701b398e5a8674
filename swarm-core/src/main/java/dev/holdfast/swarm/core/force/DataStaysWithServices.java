package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.data.DataCheck;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.world.World;
import org.jspecify.annotations.Nullable;

/** The new leader starts a task on any node that fits, and makes an empty volume there. No waiting ends that risk. */
final class DataStaysWithServices implements OverridableCondition {
    @Override
    public String sentence() {
        return "No service could start without its data.";
    }

    @Override
    public @Nullable Plan objection(World world) {
        return world.engine().is(SwarmState.NO_LEADER) ? DataCheck.ofForce(world) : null;
    }
}
