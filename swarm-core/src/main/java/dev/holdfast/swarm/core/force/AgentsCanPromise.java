package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import org.jspecify.annotations.Nullable;

/** Policy {@code quorum} needs at least two configured agents. The promises are requested after all conditions hold. */
final class AgentsCanPromise implements OverridableCondition {

    @Override
    public String sentence() {
        return "The policy is not quorum, or other agents can be asked for their promise.";
    }

    @Override
    public @Nullable Plan objection(World world) {
        if (world.settings().heal().mode() != HealMode.QUORUM) {
            return null;
        }
        int agents = world.hosts().configured();
        if (agents < 2) {
            return new Plan.Refuse(agents == 0 ? Reason.PEER_CHANNEL_MISSING : Reason.PEERS_TOO_FEW, "");
        }
        return world.timers().votes().promises().readable() ? null : new Plan.Refuse(Reason.PROMISES_UNREADABLE, "");
    }
}
