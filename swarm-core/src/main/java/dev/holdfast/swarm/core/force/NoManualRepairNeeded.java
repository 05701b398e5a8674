package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import java.util.Optional;

/**
 * Refuses a force while this node has a problem that needs a manual repair (a {@link Diagnosis}). The command makes
 * some of these problems worse, above all a changed host address.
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
        return Diagnosis.find(world)
                .filter(diagnosis -> diagnosis.reason() != Reason.RAFT_STATE_FROM_BACKUP)
                .map(diagnosis -> new Plan.Refuse(diagnosis.reason(), diagnosis.detail()));
    }
}
