package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import org.jspecify.annotations.Nullable;

/** A force from an old backup would lose later changes that another manager may still have. */
final class NotRestoredFromBackup implements OverridableCondition {

    @Override
    public String sentence() {
        return "This host's copy of the Swarm is as new as the one that its agent has seen.";
    }

    @Override
    public @Nullable Plan objection(World world) {
        Diagnosis diagnosis = Diagnosis.of(world);
        return diagnosis != null && diagnosis.reason() == Reason.COPY_OLD
                ? new Plan.Refuse(diagnosis.reason(), diagnosis.detail())
                : null;
    }
}
