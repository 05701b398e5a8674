package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.leader.LeaderWait;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import java.time.Duration;
import java.util.List;

/**
 * Advises VRRP on whether a host without a Swarm leader should become MASTER. The MASTER normally recovers a lost
 * quorum, so such a host may need to own the VIPs. However, it should not take them from a host that has a leader.
 * Under the policies {@code observe} and {@code manual}, becoming MASTER would not let this host recover the Swarm.
 */
public final class MastershipAdvice {
    /** How long a host without a leader waits for the MASTER's report before it preempts that MASTER. */
    private static final Duration REPORT_TIMEOUT = Duration.ofMinutes(1);

    private MastershipAdvice() {}

    /**
     * Returns whether this host can leave the recovery to others instead of becoming MASTER, because another agent
     * either sees a leader or is a MASTER that can recover the Swarm. A MASTER never relies on another MASTER, because
     * both might then step down. If this host's own policy rules out an automatic forced recovery, any other MASTER is
     * good enough.
     */
    public static boolean canLeaveHealingToOthers(World world) {
        if (!world.persistentState().everInSwarm()) {
            // This host has no cluster ID to filter by, so a leader of any cluster counts.
            return world.peerReports(KnownPeers.PRESENCE_TIMEOUT).stream().anyMatch(Heartbeat::seesLeader);
        }
        List<Heartbeat> others = world.clusterReports(KnownPeers.PRESENCE_TIMEOUT);
        if (others.stream().anyMatch(Heartbeat::seesLeader)) {
            return true;
        }
        // Nobody has a leader, so look for another MASTER whose manager is still running.
        return !world.responsibilities().isMaster()
                && others.stream()
                        .filter(Heartbeat::runsWithoutLeader)
                        .anyMatch(report -> world.policy().forcesAutomatically() ? report.mayHeal() : report.master());
    }

    /** Returns whether this host, which has no Swarm leader, should leave the VIPs with their current MASTER. */
    public static boolean shouldNotPreempt(World world) {
        if (world.responsibilities().isMaster()) {
            return false;
        }
        LeaderWait leaderWait = world.transientState().leaderWait();
        List<Heartbeat> masters = world.clusterReports(KnownPeers.PRESENCE_TIMEOUT).stream()
                .filter(Heartbeat::master)
                .toList();
        // After the agent has started or the host has been reconnected, Docker and the witnesses can respond before the
        // channel to the MASTER is open. Both events restart the wait for a leader.
        boolean awaitsReport = masters.isEmpty()
                && !world.peers().channelDisabled()
                && leaderWait.since().isYoungerThan(REPORT_TIMEOUT, world.now());
        boolean isIsolated = leaderWait.cutOffSince().isPresent();
        return awaitsReport || isIsolated || masters.stream().anyMatch(Heartbeat::seesLeader);
    }
}
