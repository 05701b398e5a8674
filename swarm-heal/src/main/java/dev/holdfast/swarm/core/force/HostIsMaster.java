package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import java.util.Optional;

/**
 * Allows a forced recovery only on the VRRP MASTER, or on the host to which a MASTER has delegated the recovery (see
 * {@link HealerSelection}). The VRRP election thus keeps several surviving managers from each forming their own
 * cluster.
 */
final class HostIsMaster implements OverridableCondition {

    @Override
    public String description() {
        return "This host is MASTER.";
    }

    @Override
    public Optional<Plan> findObjection(World world) {
        if (HealerSelection.responsibleSince(world).isPresent()) {
            return Optional.empty();
        }
        return Optional.of(new Plan.Nothing(Reason.NOT_MASTER));
    }
}
