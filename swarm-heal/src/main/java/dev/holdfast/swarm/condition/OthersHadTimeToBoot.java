package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import org.jspecify.annotations.Nullable;

/** {@code boot-grace}: if this host or its engine has just started, the others may be starting too. */
final class OthersHadTimeToBoot implements OverridableCondition {

    @Override
    public String sentence() {
        return "The other managers have had time to boot.";
    }

    @Override
    public @Nullable Plan objection(Situation situation) {
        Long until = situation.graceUntilNanos();
        return until == null ? null : graceUntil(until, Reason.BOOT_GRACE, situation);
    }

    static Plan.@Nullable Wait graceUntil(long until, Reason reason, Situation situation) {
        long left = until - situation.nowNanos();
        return left > 0
                ? new Plan.Wait(reason, "%d s left".formatted((left + 999_999_999L) / 1_000_000_000L), until)
                : null;
    }
}
