package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.World;
import java.util.Optional;

/**
 * Rate-limits {@code docker swarm init --force-new-cluster}. The condition waits for a backoff after a failed
 * force, and for a longer cooldown after too many consecutive forces, even successful ones. {@link Attempts}
 * defines both delays.
 */
final class AttemptsLeft implements OverridableCondition {

    @Override
    public String sentence() {
        return "No pause after earlier forces is running.";
    }

    @Override
    public Optional<Plan> objection(World world) {
        History.Entry lastForce = world.history().last(Action.FORCE).orElse(null);
        if (lastForce == null) {
            return Optional.empty();
        }
        int consecutiveForces = Attempts.inARow(world);
        String detail = consecutiveForces + " of " + Attempts.MAX_IN_A_ROW + " forces made";
        if (consecutiveForces >= Attempts.MAX_IN_A_ROW) {
            return Optional.of(
                    new Plan.Wait(Reason.COOLDOWN, detail, lastForce.ended().plus(Attempts.COOLDOWN)));
        }
        Moment backoffEnd = lastForce.ended().plus(Attempts.pauseAfter(lastForce, world));
        if (world.now().isBefore(backoffEnd)) {
            return Optional.of(new Plan.Wait(Reason.BACKOFF, detail, backoffEnd));
        }
        return Optional.empty();
    }
}
