package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.cluster.Manager;
import dev.holdfast.swarm.cluster.SwarmState;
import dev.holdfast.swarm.plan.LabelledEnum;
import dev.holdfast.swarm.plan.Plan;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What an operator's order to heal would do now, based on a fresh poll and probes.
 *
 * @param state null before the first poll of the engine
 * @param stateDetail the state as text, with the engine's own message
 * @param plan a {@link Plan.Act}, or why the order would be refused
 * @param overruled the conditions that do not hold and that the order overrides; empty if it would do nothing
 * @param managers every other known manager, and whether it answers
 */
public record HealPreview(
        @Nullable SwarmState state, String stateDetail, Plan plan, List<Plan> overruled, List<Asked> managers) {

    /** Whether another manager is alive, as far as can be seen from here. */
    public enum Answer implements LabelledEnum {
        /** Its raft port took a connection within {@code hold}. */
        ANSWERS,
        /** It did not. */
        SILENT,
        /** It could not be asked: its address is not known. */
        NOT_ASKED
    }

    /** One manager and its answer. */
    public record Asked(Manager manager, Answer answer) {}
}
