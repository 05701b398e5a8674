package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import org.jspecify.annotations.Nullable;

/** Only the survivor with the newest state may force, and only if it has not given another agent a promise. */
final class NewestCopyHere implements OverridableCondition {

    @Override
    public String sentence() {
        return "No other agent has a newer state of the Swarm, or a promise to heal it.";
    }

    @Override
    public @Nullable Plan objection(Situation situation) {
        Situation.PeerEvidence peers = situation.peers();
        return peers.newerCopyObjection() != null || peers.promisedTo().isEmpty()
                ? peers.newerCopyObjection()
                : new Plan.Refuse(Reason.PROMISE_OUTSTANDING, "to " + peers.promisedTo());
    }
}
