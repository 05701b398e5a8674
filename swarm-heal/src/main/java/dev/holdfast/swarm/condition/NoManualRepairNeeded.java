package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import org.jspecify.annotations.Nullable;

/** A force makes some problems worse, above all a changed host address. See {@link BrokenNodeDiagnosis}. */
final class NoManualRepairNeeded implements Condition {

    @Override
    public String sentence() {
        return "This host has the address, the certificate and the data that the Swarm knows of it.";
    }

    @Override
    public @Nullable Plan objection(Situation situation) {
        BrokenNodeDiagnosis diagnosis = situation.diagnosis();
        return diagnosis == null
                        || diagnosis.reason() == Reason.COPY_OLD
                        || situation.snapshot() == null
                        || situation.snapshot().state() == SwarmState.HAS_LEADER
                ? null
                : new Plan.Refuse(diagnosis.reason(), diagnosis.detail());
    }
}
