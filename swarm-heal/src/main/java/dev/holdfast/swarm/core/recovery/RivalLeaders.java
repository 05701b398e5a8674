package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.quarantine.ManagerReport;
import dev.holdfast.swarm.core.quarantine.Quarantine.Phase;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds out, on either side of a quarantine, whether both sides have a leader and can reach each other. */
final class RivalLeaders {

    private RivalLeaders() {}

    /** Returns whether any agent reports an active quarantine. */
    static boolean isQuarantineReported(World world) {
        return world.quarantine().phase() == Phase.ACTIVE
                || world.peerReports(KnownPeers.PRESENCE_TIMEOUT).stream()
                        .anyMatch(report -> report.healing().forces().isQuarantine(Phase.ACTIVE));
    }

    /** Returns whether the unsigned reports name several leaders. A worker has no other evidence. */
    static boolean areReported(World world) {
        Stream<String> own = world.docker().lastLeaderId().filter(_ -> world.hasLeader()).stream();
        Stream<String> others = world.peerReports(KnownPeers.PRESENCE_TIMEOUT).stream()
                .flatMap(report -> report.swarm().leaderId().stream());
        return Stream.concat(own, others).distinct().count() > 1;
    }

    /**
     * Returns whether the node may follow the leader on the other side of a forced recovery, and so never register with
     * this one. A worker does not report its leader. A different epoch distinguishes a forced recovery from an
     * ordinary election, after which a report may still name the previous leader.
     */
    static boolean mayFollowRival(SwarmNode node, World world) {
        boolean isOnOwnSide = world.isOwnNode(node.id())
                || NodeLookup.currentReport(node, world)
                        .flatMap(report -> report.swarm().leaderId())
                        .filter(world.docker()::wasLastLeader)
                        .isPresent();
        return !isOnOwnSide
                && world.clusterReports(KnownPeers.PRESENCE_TIMEOUT).stream()
                        .filter(report -> report.stateVersion().epoch()
                                != world.stateVersion().epoch())
                        .flatMap(report -> report.swarm().leaderId().stream())
                        .anyMatch(leader -> !world.docker().wasLastLeader(leader));
    }

    /** Returns the signed reports of the managers that follow another leader, or none once a side is being given up. */
    static List<ManagerReport> findProven(World world) {
        List<ManagerReport> reports = world.peerReports(KnownPeers.PRESENCE_TIMEOUT).stream()
                .flatMap(peer -> world.result(new Query.GetManagerReport(peer.agent())).stream())
                .flatMap(Optional::stream)
                .toList();
        boolean isSplit = world.quarantine().phase() == Phase.ACTIVE
                || reports.stream().flatMap(report -> report.forks().stream()).anyMatch(fork -> !fork.released());
        if (!isSplit
                || world.quarantine().decision().isPresent()
                || reports.stream().anyMatch(report -> report.decision().isPresent())) {
            return List.of();
        }
        return reports.stream()
                .filter(report -> report.side()
                        .filter(side -> !world.docker().wasLastLeader(side.leaderId()))
                        .isPresent())
                .toList();
    }

    /** Returns whether this side has the latest forced recovery. The leader's ID breaks a tie. */
    static boolean isOwnSideNewest(World world) {
        long epoch = world.stateVersion().epoch();
        String leader = world.docker().lastLeaderId().orElse("");
        return findProven(world).stream()
                .allMatch(rival -> rival.epoch() == epoch
                        ? leader.compareTo(rival.side().orElseThrow().leaderId()) < 0
                        : rival.epoch() < epoch);
    }
}
