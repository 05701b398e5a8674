package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import org.jspecify.annotations.Nullable;

/** The engine answers a force of an autolocked Swarm with an error, and takes the node out of it. */
final class NotAutolocked implements Condition {

    @Override
    public String sentence() {
        return "The Swarm is not autolocked.";
    }

    @Override
    public @Nullable Plan objection(Situation situation) {
        ClusterFacts cluster = situation.cluster();
        return cluster != null && cluster.autolock() ? new Plan.Refuse(Reason.AUTOLOCK, "") : null;
    }
}
