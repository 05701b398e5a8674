package dev.holdfast.swarm.core.plan;

import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import java.util.stream.Stream;

/** What to do now, always with a named reason. Never final: the next round decides again. */
public sealed interface Plan {

    /** {@return the plan where nothing is wrong} */
    static Plan allWell() {
        return new Nothing(Reason.AS_IT_SHOULD_BE, "");
    }

    /** {@return the plan of code that has thrown} */
    static Plan failed(RuntimeException bug) {
        return new Refuse(
                Reason.INTERNAL_ERROR,
                bug + " at " + Stream.of(bug.getStackTrace()).limit(3).toList());
    }

    /** {@return the reason, as it is counted and logged} */
    Reason reason();

    /** {@return the details, for people only; may be empty} */
    String detail();

    /** {@return the kind of plan, e.g. {@code would-force}} */
    default String kind() {
        return switch (this) {
            case Nothing _ -> "nothing-to-do";
            case Wait _ -> "wait";
            case Refuse _ -> "refuse";
            case Act act -> act.action().label();
            case Would would -> "would-" + would.act().kind();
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

    /** {@return the explanation, and the reason's name in brackets} */
    default String withLabel() {
        return explanation() + " [" + reasonLabel() + "]";
    }

    /** {@return whether two plans are equal apart from their details} */
    default boolean sameAs(Plan other) {
        return getClass() == other.getClass() && reason() == other.reason();
    }

    /** Nothing is wrong, or this host is not responsible. */
    record Nothing(Reason reason, String detail) implements Plan {}

    /**
     * Something will change by itself.
     *
     * @param until the earliest time at which another plan is possible
     */
    record Wait(Reason reason, String detail, Moment until) implements Plan {}

    /** Something is wrong, and nothing is done about it. */
    record Refuse(Reason reason, String detail) implements Plan {}

    /** From a rule: a wish. From the gate: something to do now. */
    record Act(Call call, Reason reason, String detail) implements Plan {

        public Action action() {
            return call.action();
        }

        public String subject() {
            return call.subject();
        }

        @Override
        public boolean sameAs(Plan other) {
            return other instanceof Act act && act.reason == reason && act.call.sameAs(call);
        }
    }

    /** What would be done now, if this agent did not only observe. */
    record Would(Act act) implements Plan {

        @Override
        public Reason reason() {
            return act.reason();
        }

        @Override
        public String detail() {
            return act.detail();
        }

        @Override
        public boolean sameAs(Plan other) {
            return other instanceof Would would && would.act.sameAs(act);
        }
    }
}
