package dev.holdfast.swarm.core.plan;

import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A decision to act, wait, refuse, or do nothing. A rule proposes a plan, and the
 * {@link dev.holdfast.swarm.core.gate.Gate}, which applies the safety checks, either passes it on or replaces it. Every
 * plan has a {@link Reason}, which appears in the status, the log and the metrics. A plan is never final, because each
 * reconciliation round decides again.
 */
public sealed interface Plan {

    /** Returns the plan of a rule that finds nothing wrong. */
    static Plan nothingToDo() {
        return new Nothing(Reason.NOTHING_TO_REPAIR);
    }

    /** Returns the refusal that stands in for a rule that threw an exception. */
    static Plan internalError(RuntimeException error) {
        return new Refuse(
                Reason.INTERNAL_ERROR,
                error + " at " + Stream.of(error.getStackTrace()).limit(3).toList());
    }

    Reason reason();

    /** Returns text that supplements the reason, for display only.  */
    Optional<String> detail();

    /** Returns the label of the plan's kind for logs and the status, such as {@code wait} or {@code would-force}. */
    default String kind() {
        return switch (this) {
            case Nothing _ -> Nothing.KIND;
            case Wait _ -> Wait.KIND;
            case Refuse _ -> Refuse.KIND;
            case Act act -> act.action().label();
            case WouldAct would -> "would-" + would.act().kind();
        };
    }

    default String reasonLabel() {
        return reason().label();
    }

    /** Returns the reason's text, followed by the detail in parentheses. */
    default String explanation() {
        return reason().explain(detail());
    }

    /** Returns the explanation, followed by the reason's label in brackets. */
    default String labeledExplanation() {
        return explanation() + " [" + reasonLabel() + "]";
    }

    /** Returns whether two plans are equal apart from their details. */
    default boolean isSameDecision(Plan other) {
        return getClass() == other.getClass() && reason() == other.reason();
    }

    /** Nothing is wrong, or this host is not responsible. */
    record Nothing(Reason reason, Optional<String> detail) implements Plan {
        public static final String KIND = "nothing-to-do";

        public Nothing(Reason reason) {
            this(reason, Optional.empty());
        }

        public Nothing(Reason reason, String detail) {
            this(reason, Optional.of(detail));
        }
    }

    /**
     * It is too early to act, or the situation is expected to resolve itself.
     *
     * @param until the earliest time at which another plan is possible
     */
    record Wait(Reason reason, Optional<String> detail, Timestamp until) implements Plan {
        public static final String KIND = "wait";

        public Wait(Reason reason, Timestamp until) {
            this(reason, Optional.empty(), until);
        }

        public Wait(Reason reason, String detail, Timestamp until) {
            this(reason, Optional.of(detail), until);
        }
    }

    /** Something is wrong, but acting would be unsafe or is not allowed. */
    record Refuse(Reason reason, Optional<String> detail) implements Plan {
        public static final String KIND = "refuse";

        public Refuse(Reason reason) {
            this(reason, Optional.empty());
        }

        public Refuse(Reason reason, String detail) {
            this(reason, Optional.of(detail));
        }
    }

    /**
     * An operation to execute. A rule returns it as a proposal; once the gate returns it, it may run.
     *
     * @param requiredPolicy the policy under which the operation may run; deliberately without a default
     */
    record Act(Operation operation, Reason reason, RequiredPolicy requiredPolicy, Optional<String> detail)
            implements Plan {
        public Act(Operation operation, Reason reason, RequiredPolicy requiredPolicy) {
            this(operation, reason, requiredPolicy, Optional.empty());
        }

        public Act(Operation operation, Reason reason, RequiredPolicy requiredPolicy, String detail) {
            this(operation, reason, requiredPolicy, Optional.of(detail));
        }

        public Action action() {
            return operation.action();
        }

        public String subject() {
            return operation.subject();
        }

        @Override
        public boolean isSameDecision(Plan other) {
            return other instanceof Act act && act.reason == reason && act.operation.hasSameTarget(operation);
        }
    }

    /** The action that would run now if the configured policy met its {@link RequiredPolicy}. */
    record WouldAct(Act act) implements Plan {

        @Override
        public Reason reason() {
            return act.reason();
        }

        @Override
        public Optional<String> detail() {
            return act.detail();
        }

        @Override
        public boolean isSameDecision(Plan other) {
            return other instanceof WouldAct would && would.act.isSameDecision(act);
        }
    }
}
