package dev.holdfast.agent.monitoring.status.host;

import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import java.time.Instant;
import java.util.Optional;

/**
 * The serializable form of a {@link Plan}: the current decision of one of the self-healing rules to act, wait, refuse
 * or do nothing.
 *
 * @param plan the {@linkplain Plan#kind kind} of the plan, such as {@code wait}, {@code force} or {@code would-force}
 * @param reason the reason for the decision; empty if another agent has reported a reason that this version lacks
 * @param explanation the reason and its details, as text for operators
 * @param waitingUntil the earliest time at which the decision can change, if the rule is waiting
 */
public record PlanReport(String plan, Optional<Reason> reason, String explanation, Optional<Instant> waitingUntil) {

    static PlanReport of(Plan plan) {
        Optional<Instant> waitingUntil =
                plan instanceof Plan.Wait wait ? Optional.of(wait.until().wall()) : Optional.empty();
        return new PlanReport(plan.kind(), Optional.of(plan.reason()), plan.explanation(), waitingUntil);
    }

    public boolean isIdle() {
        return plan.equals(Plan.Nothing.KIND);
    }

    public boolean isWait() {
        return plan.equals(Plan.Wait.KIND);
    }

    boolean isRefusal() {
        return plan.equals(Plan.Refuse.KIND);
    }

    /** Returns whether the plan is to run the given action now. */
    public boolean runs(Action action) {
        return plan.equals(action.label());
    }

    public boolean hasReason(Reason candidate) {
        return reason.equals(Optional.of(candidate));
    }

    public String reasonLabel() {
        return reason.map(Reason::label).orElse("unknown");
    }
}
