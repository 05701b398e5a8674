package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.LocalFacts;
import dev.holdfast.swarm.core.world.World;
import org.jspecify.annotations.Nullable;

/** The engine answers a force of an autolocked Swarm with an error, and takes the node out of it. */
final class NotAutolocked implements Condition {

    @Override
    public String sentence() {
        return "The Swarm is not autolocked.";
    }

    @Override
    public @Nullable Plan objection(World world) {
        ClusterFacts cluster = world.cluster();
        // Only a leader tells the settings. An agent that has never seen one goes by the node's key.
        boolean locks = cluster == null ? LocalFacts.of(world).keyEncrypted() : cluster.autolock();
        return locks ? new Plan.Refuse(Reason.AUTOLOCK, "") : null;
    }
}
