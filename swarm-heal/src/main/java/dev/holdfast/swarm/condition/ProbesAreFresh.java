package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import org.jspecify.annotations.Nullable;

/** The probe results must be fresh. */
final class ProbesAreFresh implements Condition {

    @Override
    public String sentence() {
        return "The other managers have just been asked.";
    }

    @Override
    public @Nullable Plan objection(Situation situation) {
        Situation.Evidence evidence = situation.evidence();
        return evidence == null || situation.isStale(evidence.gatheredNanos())
                ? new Plan.Refuse(Reason.STALE_EVIDENCE, "the other managers were not asked recently")
                : null;
    }
}
