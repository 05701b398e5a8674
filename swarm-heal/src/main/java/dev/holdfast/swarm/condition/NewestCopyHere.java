package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.plan.Plan;
import dev.holdfast.swarm.plan.Reason;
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
        Situation.PeerEvidence.BetterCandidate better = peers.better();
        if (better != null) {
            return better.agreedNanos() == null
                    ? new Plan.Refuse(Reason.BETTER_CANDIDATE, better.agent() + ": " + better.answer())
                    : new Plan.Wait(
                            Reason.BETTER_CANDIDATE,
                            better.agent() + " says: " + better.answer(),
                            better.agreedNanos() + Conditions.URGENT_POLL.toNanos());
        }
        return peers.promisedTo().isEmpty()
                ? null
                : new Plan.Refuse(Reason.PROMISE_OUTSTANDING, "to " + peers.promisedTo());
    }
}
