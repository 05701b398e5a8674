package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.Plan;
import dev.holdfast.swarm.Reason;
import dev.holdfast.swarm.SwarmSnapshot;
import org.jspecify.annotations.Nullable;

/**
 * {@code hold}. It runs from the later of both beginnings: a host that has just become MASTER has just seen its network change. It
 * is measured up to the latest look and not up to now, since nobody knows what came after it.
 */
final class HoldElapsed implements OverridableCondition {

    @Override
    public String sentence() {
        return "There has been no leader for as long as hold says, without a break.";
    }

    @Override
    public @Nullable Plan objection(Situation now) {
        SwarmSnapshot seen = now.snapshot();
        if (seen == null) {
            return null;
        }
        Long master = now.masterSinceNanos();
        long since = master != null && master - now.stateSinceNanos() > 0 ? master : now.stateSinceNanos();
        long hold = now.config().hold().toNanos();
        long held = Math.max(0, seen.observedNanos() - since);
        return held < hold
                ? new Plan.Wait(
                        Reason.HOLD,
                        "for %d of %d s".formatted(held / 1_000_000_000L, hold / 1_000_000_000L),
                        since + hold)
                : null;
    }
}
