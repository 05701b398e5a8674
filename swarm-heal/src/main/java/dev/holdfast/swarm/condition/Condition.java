package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.core.plan.Plan;
import org.jspecify.annotations.Nullable;

/** Something that must hold before a new cluster is forced. Pure: the same situation gives the same answer. */
interface Condition {

    /** {@return what must hold, as a sentence for display} */
    String sentence();

    /** {@return null if it holds, otherwise the plan to follow instead of a force} */
    @Nullable
    Plan objection(Situation situation);
}
