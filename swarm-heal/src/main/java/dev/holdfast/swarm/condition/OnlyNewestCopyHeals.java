package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.Manager;
import dev.holdfast.swarm.Plan;
import dev.holdfast.swarm.Reason;
import dev.holdfast.swarm.SwarmHealer;
import dev.holdfast.swarm.SwarmSnapshot;
import dev.holdfast.swarm.peer.AgentReport;
import dev.holdfast.swarm.peer.StateVersion;
import org.jspecify.annotations.Nullable;

/** Only one host heals: the one with the newest copy of the Swarm. */
final class OnlyNewestCopyHeals {

    private OnlyNewestCopyHeals() {}

    /** Only the survivor with the newest state may force, and only if it has not given another agent a promise. */
    static @Nullable Plan newestCopyHere(Situation now) {
        Situation.PeerEvidence peers = now.peers();
        Situation.PeerEvidence.Better better = peers.better();
        if (better != null) {
            return better.agreedNanos() == null
                    ? new Plan.Refuse(Reason.BETTER_CANDIDATE, better.agent() + ": " + better.answer())
                    : new Plan.Wait(
                            Reason.BETTER_CANDIDATE,
                            better.agent() + " says: " + better.answer(),
                            better.agreedNanos() + SwarmHealer.URGENT_POLL.toNanos());
        }
        return peers.promisedTo().isEmpty()
                ? null
                : new Plan.Refuse(Reason.PROMISE_OUTSTANDING, "to " + peers.promisedTo());
    }

    /**
     * Only one host may heal. With several virtual addresses, several hosts can be MASTER, and two forces would split the
     * cluster permanently. The newest copy wins, then the smallest node id. A manager that answers while its agent does not
     * also blocks the force, because it may be about to force.
     */
    static @Nullable Plan onlyOneMasterHeals(Situation now) {
        SwarmSnapshot seen = now.snapshot();
        if (seen == null || now.evidence() == null) {
            return null;
        }
        for (AgentReport other : now.peers().reports()) {
            if (other.mayHeal()
                    && other.runsWithoutLeader()
                    && goesFirst(other, now.peers().own(), seen.nodeId())) {
                return new Plan.Refuse(Reason.OTHER_MASTER, other.agent());
            }
        }
        for (Manager manager : now.membership().others()) {
            if (now.answers(manager) && !now.peers().nodes().contains(manager.id())) {
                return new Plan.Refuse(Reason.AGENT_NOT_ASKED, now.name(manager));
            }
        }
        return null;
    }

    private static boolean goesFirst(AgentReport other, StateVersion own, String nodeId) {
        int newer = other.lineage().compareTo(own);
        return newer > 0 || (newer == 0 && other.nodeId().compareTo(nodeId) < 0);
    }
}
