package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import org.jspecify.annotations.Nullable;

/** Policy {@code quorum} needs at least two configured agents. The promises are requested after all conditions hold. */
final class AgentsCanPromise implements OverridableCondition {

    @Override
    public String sentence() {
        return "The policy is not quorum, or other agents can be asked for their promise.";
    }

    @Override
    public @Nullable Plan objection(Situation situation) {
        int agents = situation.peers().configured();
        return situation.config().mode() != HealMode.QUORUM || agents >= 2
                ? null
                : new Plan.Refuse(agents == 0 ? Reason.PEER_CHANNEL_MISSING : Reason.PEERS_TOO_FEW, "");
    }
}
