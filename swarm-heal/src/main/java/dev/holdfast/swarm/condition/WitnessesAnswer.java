package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.probe.WitnessProbe;
import org.jspecify.annotations.Nullable;

/** Checks that this host is not cut off from the Swarm's network. */
final class WitnessesAnswer implements OverridableCondition {

    @Override
    public String sentence() {
        return "Every witness on the Swarm's network answers, so it is not this host that is cut off.";
    }

    @Override
    public @Nullable Plan objection(Situation situation) {
        Situation.Evidence evidence = situation.evidence();
        if (evidence == null || situation.config().mode() == HealMode.EAGER) {
            return null;
        }
        for (Witness witness : situation.config().effectiveWitnesses()) {
            WitnessProbe.Answer answer = evidence.witnesses().stream()
                    .filter(a -> a.witness().equals(witness))
                    .findFirst()
                    .orElse(new WitnessProbe.Answer(witness, WitnessProbe.Outcome.SILENT, witness + " was not asked"));
            Reason refusal = switch (answer.outcome()) {
                case ANSWERED -> null;
                case SILENT -> Reason.WITNESS_SILENT;
                case ABSENT -> Reason.NO_WITNESS;
                case SELF -> Reason.WITNESS_IS_SELF;
                case ELSEWHERE -> Reason.WITNESS_ELSEWHERE;
            };
            if (refusal != null) {
                return new Plan.Refuse(refusal, answer.detail());
            }
        }
        return null;
    }
}
