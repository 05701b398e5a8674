package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.Heartbeat;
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

    /** Returns whether the unsigned reports say so. That is enough to start looking, and a worker has nothing else. */
    static boolean areReported(World world) {
        List<Heartbeat> reports = world.peerReports(KnownPeers.PRESENCE_TIMEOUT);
        boolean hasQuarantine = world.quarantine().phase() == Phase.ACTIVE
                || reports.stream().anyMatch(report -> report.healing().forces().isQuarantine(Phase.ACTIVE));
        if (!hasQuarantine || !(world.hasLeader() || world.docker().is(SwarmState.WORKER))) {
            return false;
        }
        Stream<String> own = world.docker().lastLeaderId().filter(_ -> world.hasLeader()).stream();
        Stream<String> others = reports.stream().flatMap(report -> report.swarm().leaderId().stream());
        return Stream.concat(own, others).distinct().count() > 1;
    }

    /** Returns the other leaders that a signed report proves, or none once one of the sides is being given up. */
    static List<String> findProven(World world) {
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
                .flatMap(report -> report.side().stream())
                .map(ManagerReport.Side::leaderId)
                .filter(leader -> !world.docker().wasLastLeader(leader))
                .toList();
    }
}
