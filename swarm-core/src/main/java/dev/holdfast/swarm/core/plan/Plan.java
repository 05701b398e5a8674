package dev.holdfast.swarm.core.plan;

import dev.holdfast.swarm.core.reason.Reason;

/** What to do now, always with a named reason. Never final: the next poll decides again. */
public sealed interface Plan {

    /** {@return the plan where nothing is wrong} */
    static Plan allWell() {
        return new Nothing(Reason.AS_IT_SHOULD_BE, "");
    }

    /** {@return the reason, as it is counted and logged} */
    Reason reason();

    /** {@return the details; may be empty} */
    String detail();

    /** {@return the kind of plan, e.g. {@code would-force}} */
    default String kind() {
        return switch (this) {
            case Nothing _ -> "nothing-to-do";
            case Wait _ -> "wait";
            case Refuse _ -> "refuse";
            case Act act -> (act.dryRun ? "would-" : "") + act.action.label();
        };
    }

    /** {@return the reason's name} */
    default String reasonLabel() {
        return reason().label();
    }

    /** {@return the whole plan as text} */
    default String explanation() {
        return detail().isEmpty() ? reason().text() : reason().text() + " (" + detail() + ")";
    }

    /** {@return whether two plans are equal apart from their details} */
    default boolean sameAs(Plan other) {
        return kind().equals(other.kind()) && reason() == other.reason();
    }

    /** Nothing is wrong, or this host is not responsible. */
    record Nothing(Reason reason, String detail) implements Plan {}

    /**
     * Something will change by itself.
     *
     * @param untilNanos the earliest time at which another plan is possible, on the healer's clock
     */
    record Wait(Reason reason, String detail, long untilNanos) implements Plan {}

    /** Something is wrong, and nothing is done about it. */
    record Refuse(Reason reason, String detail) implements Plan {}

    /**
     * Something is done.
     *
     * @param subject the target: the id of a node, service or container, or an address; empty for this node
     * @param dryRun whether it is only reported, because the policy or the mode is observe
     */
    record Act(Action action, String subject, Reason reason, String detail, boolean dryRun) implements Plan {
        @Override
        public boolean sameAs(Plan other) {
            return Plan.super.sameAs(other) && other instanceof Act act && act.subject.equals(subject);
        }
    }
}
