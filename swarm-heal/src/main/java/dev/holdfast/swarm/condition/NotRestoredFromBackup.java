package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import org.jspecify.annotations.Nullable;

/** A force from an old backup would lose later changes that another manager may still have. */
final class NotRestoredFromBackup implements OverridableCondition {

    @Override
    public String sentence() {
        return "This host's copy of the Swarm is as new as the one that its agent has seen.";
    }

    @Override
    public @Nullable Plan objection(Situation situation) {
        BrokenNodeDiagnosis diagnosis = situation.diagnosis();
        return diagnosis != null && diagnosis.reason() == Reason.COPY_OLD
                ? new Plan.Refuse(diagnosis.reason(), diagnosis.detail())
                : null;
    }
}
