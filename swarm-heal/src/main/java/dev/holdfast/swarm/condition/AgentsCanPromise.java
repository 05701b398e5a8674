package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.config.HealMode;
import dev.holdfast.swarm.plan.Plan;
import dev.holdfast.swarm.plan.Reason;
import org.jspecify.annotations.Nullable;

/** Policy {@code quorum} needs other agents that can promise something. The promises themselves are asked for after all conditions. */
final class AgentsCanPromise implements OverridableCondition {

    @Override
    public String sentence() {
        return "Under policy quorum, most agents can be asked for their promise.";
    }

    @Override
    public @Nullable Plan objection(Situation now) {
        int agents = now.peers().configured();
        return now.config().mode() != HealMode.QUORUM || agents >= 2
                ? null
                : new Plan.Refuse(agents == 0 ? Reason.PEER_CHANNEL_MISSING : Reason.PEERS_TOO_FEW, "");
    }
}
