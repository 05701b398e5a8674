package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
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
    public @Nullable Plan objection(World world) {

        for (AgentReport other : world.agents(SwarmSnapshot.MAX_AGE)) {
            if (Healers.isHealer(other) && goesFirst(other, world.version(), world.nodeId())) {
                return new Plan.Refuse(Reason.OTHER_MASTER, other.agent());
            }
        }
        for (Manager manager : world.membership().others()) {
            if (Evidence.answers(manager, world)
                    && !world.hosts()
                            .of(manager)
                            .filter(host -> host.heard().isWithin(SwarmSnapshot.MAX_AGE, world.now())
                                    && Evidence.isAt(manager, host.report().nodeId(), world))
                            .isPresent()) {
                return new Plan.Refuse(Reason.AGENT_NOT_ASKED, Evidence.name(manager, world));
            }
        }
        return null;
    }

    private static boolean goesFirst(AgentReport other, StateVersion own, String nodeId) {
        int newer = other.lineage().compareTo(own);
        return newer > 0 || (newer == 0 && other.nodeId().compareTo(nodeId) < 0);
    }
}
