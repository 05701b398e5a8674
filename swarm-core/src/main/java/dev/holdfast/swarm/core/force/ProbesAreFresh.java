package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import org.jspecify.annotations.Nullable;

/** Every probe must have a result. The gate checks its age. */
final class ProbesAreFresh implements Condition {

    @Override
    public String sentence() {
        return "The other managers have just been asked.";
    }

    @Override
    public @Nullable Plan objection(World world) {
        return world.knows(Evidence.needs(world))
                ? null
                : new Plan.Wait(Reason.STALE_EVIDENCE, "the other managers were not asked yet", world.now());
    }
}
