package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.World;
import org.jspecify.annotations.Nullable;

/** Waits for the backoff after a failed force, and for the cooldown after too many forces, even successful ones. */
final class AttemptsLeft implements OverridableCondition {

    @Override
    public String sentence() {
        return "No pause after earlier forces is running.";
    }

    @Override
    public @Nullable Plan objection(World world) {
        History.Entry last = world.history().last(Action.FORCE).orElse(null);
        if (last == null) {
            return null;
        }
        int inARow = Attempts.inARow(world);
        String count = inARow + " of " + Attempts.MAX_IN_A_ROW + " forces made";
        if (inARow >= Attempts.MAX_IN_A_ROW) {
            return new Plan.Wait(Reason.COOLDOWN, count, last.ended().plus(Attempts.COOLDOWN));
        }
        Moment end = last.ended().plus(Attempts.pauseAfter(last, world));
        return world.now().isBefore(end) ? new Plan.Wait(Reason.BACKOFF, count, end) : null;
    }
}
