package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import org.jspecify.annotations.Nullable;

/** Checks that this host is not cut off from the Swarm's network. */
final class WitnessesAnswer implements OverridableCondition {

    @Override
    public String sentence() {
        return "Every witness on the Swarm's network answers, so it is not this host that is cut off.";
    }

    @Override
    public @Nullable Plan objection(World world) {
        for (Witness witness : world.settings().heal().effectiveWitnesses()) {
            Witness.Answer answer =
                    world.answer(new Question.AskWitness(witness)).orElse(null);
            if (answer == null) {
                return new Plan.Wait(Reason.STALE_EVIDENCE, witness + " was not asked", world.now());
            }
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
