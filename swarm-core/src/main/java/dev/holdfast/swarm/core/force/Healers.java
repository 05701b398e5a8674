package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.World;
import java.util.List;

/** Whether healing needs this host as MASTER. */
public final class Healers {

    private Healers() {}

    /** {@return whether another agent sees a leader, or is MASTER and can heal} Two MASTERs must not both leave it to the other. */
    public static boolean canLeaveHealingToOthers(World world, boolean observes) {
        // A host that never had a Swarm has none to compare with.
        List<AgentReport> others = world.memory().everInSwarm()
                ? world.agents(Hosts.PRESENT)
                : world.hosts().heardWithin(Hosts.PRESENT, world.now());
        return others.stream()
                .anyMatch(report -> report.state() == SwarmState.HAS_LEADER
                        || (world.memory().everInSwarm()
                                && !world.role().isMaster()
                                && (observes ? report.master() : report.mayHeal())
                                && report.runsWithoutLeader()));
    }

    /** {@return whether this host, which has no leader, should leave the addresses with their MASTER} */
    public static boolean isInDoubt(World world) {
        // TEMPORARY: also while it is cut off.
        return !world.role().isMaster()
                && world.agents(Hosts.PRESENT).stream()
                        .anyMatch(report -> report.master() && report.state() == SwarmState.HAS_LEADER);
    }
}
