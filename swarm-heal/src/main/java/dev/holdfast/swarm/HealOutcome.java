package dev.holdfast.swarm;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.journal.ForceResult;
import org.jspecify.annotations.Nullable;

/**
 * What came of a decision or an order to force.
 *
 * @param plan a {@link Plan.Act} if the call was made, or else why not
 * @param result null if no call was made
 * @param detail the engine's answer and the state after it, empty if no call was made
 */
public record HealOutcome(Plan plan, @Nullable ForceResult result, String detail) {
    static HealOutcome refused(Plan why) {
        return new HealOutcome(why, null, "");
    }
}
