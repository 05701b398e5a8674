package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import org.jspecify.annotations.Nullable;

/**
 * Only one host may heal. With several virtual addresses, several hosts can be MASTER, and two forces would split the
 * cluster permanently. The newest copy wins, then the smallest node id. A manager that answers while its agent does not
 * also blocks the force, because it may be about to force.
 */
final class OnlyOneMasterHeals implements OverridableCondition {

    @Override
    public String sentence() {
        return "No other MASTER takes precedence in healing this Swarm.";
    }

    @Override
    public @Nullable Plan objection(Situation situation) {
        SwarmSnapshot snapshot = situation.snapshot();
        if (snapshot == null || situation.evidence() == null) {
            return null;
        }
        for (AgentReport other : situation.peers().reports()) {
            if (other.mayHeal()
                    && other.runsWithoutLeader()
                    && goesFirst(other, situation.peers().own(), snapshot.nodeId())) {
                return new Plan.Refuse(Reason.OTHER_MASTER, other.agent());
            }
        }
        for (Manager manager : situation.membership().others()) {
            if (situation.answers(manager) && !situation.peers().nodes().contains(manager.id())) {
                return new Plan.Refuse(Reason.AGENT_NOT_ASKED, situation.name(manager));
            }
        }
        return null;
    }

    private static boolean goesFirst(AgentReport other, StateVersion own, String nodeId) {
        int newer = other.lineage().compareTo(own);
        return newer > 0 || (newer == 0 && other.nodeId().compareTo(nodeId) < 0);
    }
}
