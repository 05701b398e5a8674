package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import org.jspecify.annotations.Nullable;

/** A force makes some problems worse, above all a changed host address. See {@link Diagnosis}. */
final class NoManualRepairNeeded implements Condition {

    @Override
    public String sentence() {
        return "This host has the address, the certificate and the data that the Swarm knows of it.";
    }

    @Override
    public @Nullable Plan objection(World world) {
        Diagnosis diagnosis = world.hasLeader() ? null : Diagnosis.of(world);
        return diagnosis == null || diagnosis.reason() == Reason.COPY_OLD
                ? null
                : new Plan.Refuse(diagnosis.reason(), diagnosis.detail());
    }
}
