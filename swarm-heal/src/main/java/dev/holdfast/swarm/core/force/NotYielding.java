package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import java.util.Optional;

/** Refuses a forced recovery on a side that is yielding. Its managers leave one by one, so it loses its quorum. */
final class NotYielding implements OverridableCondition {

    @Override
    public String description() {
        return "This node is not about to join the other side of a quarantine.";
    }

    @Override
    public Optional<Plan> findObjection(World world) {
        return world.quarantine().isYielding()
                ? Optional.of(new Plan.Wait(Reason.YIELDING, world.now()))
                : Optional.empty();
    }
}
