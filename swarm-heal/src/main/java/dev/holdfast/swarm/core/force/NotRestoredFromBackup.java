package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import java.util.Optional;

/**
 * Refuses a forced recovery if the Raft log on disk is older than what this agent has already seen, as after a restore
 * from a backup. Forcing a new cluster from that log would discard all changes made since the backup, although another
 * manager may still have them.
 */
final class NotRestoredFromBackup implements OverridableCondition {

    @Override
    public String description() {
        return "This host's Swarm state was not restored from an older backup.";
    }

    @Override
    public Optional<Plan> findObjection(World world) {
        return ManualRepair.find(world)
                .filter(repair -> repair.reason() == Reason.RAFT_STATE_FROM_BACKUP)
                .map(repair -> new Plan.Refuse(repair.reason(), repair.detail()));
    }
}
