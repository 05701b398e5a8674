package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import java.util.Optional;

/**
 * Refuses a forced recovery while this node has a problem that needs a {@link ManualRepair}. Forcing a
 * new cluster makes some of these problems worse. For example, after the host's IP address has changed, the command
 * succeeds, but Docker keeps the old Raft address, and the quorum is lost again when the next manager joins.
 */
final class NoManualRepairNeeded implements ForceCondition {

    @Override
    public String description() {
        return "This node's IP address, certificate and Swarm state need no manual repair.";
    }

    @Override
    public Optional<Plan> findObjection(World world) {
        if (world.hasLeader()) {
            return Optional.empty();
        }
        // An outdated Raft state is left to NotRestoredFromBackup, which the operator can override.
        return ManualRepair.find(world)
                .filter(repair -> repair.reason() != Reason.RAFT_STATE_FROM_BACKUP)
                .map(repair -> new Plan.Refuse(repair.reason(), repair.detail()));
    }
}
