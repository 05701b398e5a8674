package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.journal.ForceAttempts;
import dev.holdfast.swarm.journal.ForceResult;
import org.jspecify.annotations.Nullable;

/** Waits for the backoff after a failed force, and for the cooldown after {@code max-attempts} forces, even successful ones. */
final class AttemptsLeft implements OverridableCondition {

    @Override
    public String sentence() {
        return "No pause after earlier forces is running.";
    }

    @Override
    public @Nullable Plan objection(Situation situation) {
        ForceAttempts.Call last = situation.attempts().last();
        if (last == null) {
            return null;
        }
        HealConfig config = situation.config();
        long cooldown = config.cooldown().toNanos();
        int inARow = situation.attempts().inARow(situation.nowNanos(), cooldown);
        String count = inARow + " of " + config.maxAttempts() + " forces made";
        if (inARow >= config.maxAttempts()) {
            return new Plan.Wait(Reason.COOLDOWN, count, last.atNanos() + cooldown);
        }
        long end = last.atNanos() + last.pauseNanos();
        return last.result() != ForceResult.SUCCESS && end - situation.nowNanos() > 0
                ? new Plan.Wait(Reason.BACKOFF, count, end)
                : null;
    }
}
