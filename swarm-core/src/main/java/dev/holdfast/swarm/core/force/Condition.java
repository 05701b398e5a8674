package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.world.World;
import org.jspecify.annotations.Nullable;

/** Something that must hold before a new cluster is forced. Pure: the same world gives the same answer. */
public interface Condition {

    /** {@return what must hold, as a sentence for display} */
    String sentence();

    /** {@return null if it holds, otherwise the plan to follow instead of a force} */
    @Nullable
    Plan objection(World world);
}
