package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.data.DataSafety;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.world.World;
import java.util.Optional;

/**
 * Refuses a forced recovery if a service could then start on a node that does not have its data. The new leader
 * schedules a task on any eligible node, and Docker creates an empty volume there. Waiting does not remove that risk,
 * so the refusal has no timeout. {@link DataSafety} does the analysis.
 */
final class DataStaysWithServices implements OverridableCondition {
    @Override
    public String description() {
        return "No stateful service would start without its data.";
    }

    @Override
    public Optional<Plan> findObjection(World world) {
        if (!world.docker().is(SwarmState.NO_LEADER)) {
            // LeaderLost objects in every other state, and an operator cannot override that condition.
            return Optional.empty();
        }
        return DataSafety.checkForce(world);
    }
}
