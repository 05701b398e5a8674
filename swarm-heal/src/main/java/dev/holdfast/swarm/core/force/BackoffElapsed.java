package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import java.util.Optional;

/**
 * Rate-limits forced recoveries. The condition waits for a backoff after a failed attempt, and for a longer cooldown
 * after too many consecutive attempts, even successful ones. {@link ForceAttempts} defines both delays.
 */
final class BackoffElapsed implements OverridableCondition {

    @Override
    public String description() {
        return "The backoff after the previous forced recovery has elapsed.";
    }

    @Override
    public Optional<Plan> findObjection(World world) {
        ActionHistory.Entry lastForce =
                world.history().lastExecuted(Action.FORCE).orElse(null);
        if (lastForce == null) {
            return Optional.empty();
        }
        int consecutiveForces = ForceAttempts.countConsecutive(world);
        String detail = consecutiveForces + " of " + ForceAttempts.MAX_CONSECUTIVE + " consecutive forced recoveries";
        // The count drops to zero when the cooldown ends, so the time needs no check here.
        if (consecutiveForces >= ForceAttempts.MAX_CONSECUTIVE) {
            return Optional.of(
                    new Plan.Wait(Reason.COOLDOWN, detail, lastForce.endedAt().plus(ForceAttempts.COOLDOWN)));
        }
        Timestamp backoffEnd = lastForce.endedAt().plus(ForceAttempts.backoffAfter(lastForce, world));
        if (world.now().isBefore(backoffEnd)) {
            return Optional.of(new Plan.Wait(Reason.BACKOFF, detail, backoffEnd));
        }
        return Optional.empty();
    }
}
