package dev.holdfast.swarm.core.rejoin;

import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.quarantine.Decision;
import dev.holdfast.swarm.core.world.World;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The current reports of the other agents that have a leader of this node's cluster. A manager that has dropped out
 * uses them to choose the agents to ask. After a forced recovery, one cluster can have several leaders, each with its
 * own Raft state.
 *
 * @param reports the reports, ordered by descending epoch (the number of forced recoveries); within an epoch, agents
 *     that run on a leader come first
 */
record LeaderReports(List<Heartbeat> reports) {
    /** Collects the reports for the cluster that {@code own}, this host's last known node, belongs to. */
    static LeaderReports of(World world, OwnNode own) {
        Comparator<Heartbeat> highestEpochFirst =
                Comparator.comparingLong(report -> -report.stateVersion().epoch());
        return new LeaderReports(world.peerReports(SwarmSnapshot.MAX_AGE).stream()
                .filter(report -> report.seesLeader() && world.peers().isMember(report.agent()))
                .filter(report ->
                        own.cluster().isPresent() && report.swarm().clusterId().equals(own.clusterId()))
                .sorted(highestEpochFirst.thenComparing(report -> !runsOnLeader(report)))
                .toList());
    }

    /**
     * Returns the reports of the side that a leaver of the decision must join, whatever its epoch. If the winners have
     * yielded themselves in the meantime, any other side qualifies.
     */
    LeaderReports toJoin(Decision decision) {
        List<Heartbeat> ofWinners = reports.stream()
                .filter(report -> isLedByAnyOf(decision.winners(), report))
                .toList();
        List<Heartbeat> ofOthers = reports.stream()
                .filter(report -> !isLedByAnyOf(decision.leavers(), report))
                .toList();
        return new LeaderReports(ofWinners.isEmpty() && !decision.isByOperator() ? ofOthers : ofWinners);
    }

    private static boolean isLedByAnyOf(Set<String> nodeIds, Heartbeat report) {
        return report.swarm().leaderId().filter(nodeIds::contains).isPresent();
    }

    /** Returns the highest reported epoch. There must be at least one report. */
    long highestEpoch() {
        return reports.getFirst().stateVersion().epoch();
    }

    /**
     * Returns one agent for each leader other than this node's, preferably the agent on the leader's host. If
     * several agents claim to run there, all are returned, because the false claim cannot be identified.
     */
    List<Heartbeat> representatives(Optional<String> ownLeaderId) {
        return reports.stream()
                .filter(report -> ownLeaderId.isEmpty()
                        || !ownLeaderId.equals(report.swarm().leaderId()))
                .filter(report -> runsOnLeader(report) || isFallbackRepresentative(report))
                .toList();
    }

    /**
     * Returns whether the agent's side of the cluster has several managers, that is, whether another agent reports the
     * same leader.
     */
    boolean hasSeveralManagers(Heartbeat report) {
        return withSameLeader(report).size() > 1;
    }

    /** Returns whether the agent is the first follower of a leader whose own agent does not report. */
    private boolean isFallbackRepresentative(Heartbeat report) {
        List<Heartbeat> group = withSameLeader(report);
        return group.getFirst().equals(report) && group.stream().noneMatch(LeaderReports::runsOnLeader);
    }

    private List<Heartbeat> withSameLeader(Heartbeat report) {
        return reports.stream()
                .filter(other -> other.swarm().leaderId().equals(report.swarm().leaderId()))
                .toList();
    }

    private static boolean runsOnLeader(Heartbeat report) {
        return report.swarm().leaderId().filter(report::isFromNode).isPresent();
    }
}
