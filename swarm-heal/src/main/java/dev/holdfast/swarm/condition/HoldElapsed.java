package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import org.jspecify.annotations.Nullable;

/**
 * Waits for {@code hold}. The time starts when the leader was lost or this host became MASTER, whichever is later,
 * because a new MASTER means that the network changed. It counts only up to the latest poll.
 */
final class HoldElapsed implements OverridableCondition {

    @Override
    public String sentence() {
        return "There has been no leader for the whole hold time.";
    }

    @Override
    public @Nullable Plan objection(Situation situation) {
        SwarmSnapshot snapshot = situation.snapshot();
        if (snapshot == null) {
            return null;
        }
        Long master = situation.masterSinceNanos();
        long since = master != null && master - situation.stateSinceNanos() > 0 ? master : situation.stateSinceNanos();
        long hold = situation.config().hold().toNanos();
        long held = Math.max(0, snapshot.observedNanos() - since);
        String detail = "for %d of %d s".formatted(held / 1_000_000_000L, hold / 1_000_000_000L);
        return held < hold ? new Plan.Wait(Reason.HOLD, detail, since + hold) : null;
    }
}
