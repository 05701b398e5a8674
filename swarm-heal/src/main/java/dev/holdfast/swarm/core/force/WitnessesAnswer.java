package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.Optional;

/**
 * Allows a forced recovery only if every {@link Witness} responds. A witness is a device outside the Swarm but on the
 * Swarm's network, by default the gateway. If a witness is unreachable, this host may be the one that is isolated,
 * while the other managers still have a quorum.
 */
final class WitnessesAnswer implements OverridableCondition {

    @Override
    public String description() {
        return "Every witness on the Swarm's network responds, so this host is not isolated.";
    }

    @Override
    public Optional<Plan> findObjection(World world) {
        for (Witness witness : world.config().heal().effectiveWitnesses()) {
            Witness.ProbeResult answer =
                    world.result(new Query.ProbeWitness(witness)).orElse(null);
            if (answer == null) {
                return Optional.of(
                        new Plan.Wait(Reason.STALE_EVIDENCE, witness + " has not been probed yet", world.now()));
            }
            Optional<Reason> refusal = refusalFor(answer.outcome());
            if (refusal.isPresent()) {
                return Optional.of(new Plan.Refuse(refusal.get(), answer.detail()));
            }
        }
        return Optional.empty();
    }

    private static Optional<Reason> refusalFor(Witness.Outcome outcome) {
        return switch (outcome) {
            case ANSWERED -> Optional.empty();
            case SILENT -> Optional.of(Reason.WITNESS_UNREACHABLE);
            case ABSENT -> Optional.of(Reason.NO_WITNESS);
            case SELF -> Optional.of(Reason.WITNESS_IS_SELF);
            case ELSEWHERE -> Optional.of(Reason.WITNESS_ON_OTHER_NETWORK);
        };
    }
}
