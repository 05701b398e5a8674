package dev.holdfast.agent.monitoring.status;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import java.util.Optional;

/**
 * The kind of a self-healing {@link Plan} in a status report. In JSON it is the single label of {@link Plan#kind()},
 * such as {@code wait}, {@code force} or {@code would-force}.
 *
 * @param action the planned action; present only for {@link Type#ACT} and {@link Type#WOULD_ACT}
 */
public record PlanKind(Type type, Optional<Action> action) {
    private static final String WOULD_PREFIX = "would-";

    /** The variants of {@link Plan}. */
    public enum Type implements LabeledEnum {
        NOTHING_TO_DO,
        WAIT,
        REFUSE,
        ACT,
        /** Holdfast would act if the policy allowed it. */
        WOULD_ACT,
        /** The label comes from an agent of another version. */
        UNKNOWN
    }

    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    static PlanKind parse(String label) {
        boolean hypothetical = label.startsWith(WOULD_PREFIX);
        Optional<Action> action =
                LabeledEnum.parse(Action.class, hypothetical ? label.substring(WOULD_PREFIX.length()) : label);
        if (action.isPresent()) {
            return new PlanKind(hypothetical ? Type.WOULD_ACT : Type.ACT, action);
        }
        return new PlanKind(LabeledEnum.parse(Type.class, label).orElse(Type.UNKNOWN), Optional.empty());
    }

    @JsonValue
    String label() {
        if (action.isEmpty()) {
            return type.label();
        }
        return (type == Type.WOULD_ACT ? WOULD_PREFIX : "") + action.get().label();
    }

    /** Returns whether the plan is to run the given action now. */
    boolean runs(Action candidate) {
        return type == Type.ACT && action.equals(Optional.of(candidate));
    }
}
