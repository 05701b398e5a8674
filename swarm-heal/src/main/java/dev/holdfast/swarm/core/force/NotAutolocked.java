package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.LocalFacts;
import java.util.Optional;

/**
 * Refuses a forced recovery on a Swarm with autolock enabled. Docker would fail the command and leave the node
 * inactive, with its Swarm state still on disk (observed with Docker 20.10).
 */
final class NotAutolocked implements ForceCondition {

    @Override
    public String description() {
        return "Autolock is disabled.";
    }

    @Override
    public Optional<Plan> findObjection(World world) {
        // Docker reports the setting only while there is a leader. An agent that has never seen a leader checks
        // whether the node's key is encrypted instead. If that is unknown too, the recovery may go ahead.
        boolean autolocked = world.cluster()
                .map(ClusterFacts::autolock)
                .or(() -> LocalFacts.of(world).keyEncrypted())
                .orElse(false);
        return autolocked ? Optional.of(new Plan.Refuse(Reason.AUTOLOCK)) : Optional.empty();
    }
}
