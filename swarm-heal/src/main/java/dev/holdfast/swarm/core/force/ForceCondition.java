package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.world.World;
import java.util.Optional;

/**
 * A precondition of a forced recovery on this host. {@link ForceConditions} lists and evaluates all conditions.
 * Implementations are stateless and depend only on the {@link World}, the immutable snapshot of what the agent knows.
 */
public interface ForceCondition {

    /** Returns the requirement as a sentence for the status output. */
    String description();

    /**
     * Returns the plan to follow instead of a forced recovery (wait, refuse or do nothing), or empty if the condition
     * holds.
     */
    Optional<Plan> findObjection(World world);
}
