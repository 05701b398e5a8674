package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import java.util.Optional;
import java.util.Set;

/** Formats the healer's decisions for the log, so that the log shows what it did and why. */
public final class PlanLog {

    private static final Set<Reason> ROUTINE_WAITS = Set.of(Reason.STALE_EVIDENCE, Reason.GRACE, Reason.RECOVERING);

    private PlanLog() {}

    /** Returns the line for a rule's new plan, or empty if the rule is idle or in a routine wait. */
    public static Optional<String> lineFor(Rules rule, Plan plan) {
        if (plan instanceof Plan.Nothing || (plan instanceof Plan.Wait && ROUTINE_WAITS.contains(plan.reason()))) {
            return Optional.empty();
        }
        String subject = rule == Rules.FORCE ? "Swarm" : "Swarm, " + rule.label();
        return Optional.of(subject + ": " + plan.kind() + ": " + plan.labelledExplanation());
    }

    /** Returns the line for an operation that begins. */
    public static String lineFor(Plan.Act act) {
        return "Swarm: " + (act.kind() + " " + act.subject()).strip() + ": " + act.labelledExplanation();
    }
}
