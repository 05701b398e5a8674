package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.world.KnownPeers;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.List;

/**
 * Advises VRRP on whether a host without a Swarm leader should become MASTER. The MASTER normally recovers a lost
 * quorum, so such a host may need to own the VIPs. However, it should not take them from a host that has a leader.
 * Under the policies {@code observe} and {@code manual}, becoming MASTER would not let this host recover the Swarm.
 */
public final class MastershipAdvice {
    /** How long a newly started agent waits for the first report of another agent. */
    private static final Duration FIRST_REPORT_TIMEOUT = Duration.ofMinutes(1);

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
        // On a busy host, Docker can respond before the channel to the other agents is open.
        boolean awaitsFirstReport = !world.peers().channelDisabled()
                && world.peers().all().isEmpty()
                && world.transientState().startedAt().isYoungerThan(FIRST_REPORT_TIMEOUT, world.now());
        boolean isIsolated = world.transientState().leaderWait().cutOffSince().isPresent();
        boolean masterHasLeader = world.clusterReports(KnownPeers.PRESENCE_TIMEOUT).stream()
                .anyMatch(report -> report.master() && report.seesLeader());
        return awaitsFirstReport || isIsolated || masterHasLeader;
    }
}
