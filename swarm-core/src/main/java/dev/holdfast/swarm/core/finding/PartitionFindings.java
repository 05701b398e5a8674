package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.peer.ForceReport.Superseded;
import dev.holdfast.swarm.core.world.PartitionDetector;
import dev.holdfast.swarm.core.world.World;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Produces the {@link Finding}s about changes that are lost in a network partition. If a manager on the minority
 * side forces a new cluster, its Raft state replaces the majority's when the partition ends, and Docker drops
 * whatever the majority has changed meanwhile. This class warns while that is a risk, and for a day after it has
 * happened.
 */
public final class PartitionFindings {

    private PartitionFindings() {}

    public static List<Finding> of(World world) {
        return Stream.concat(checkPartition(world).stream(), checkSupersededState(world).stream())
                .toList();
    }

    /**
     * Warns the majority side that it can reach neither the witness nor one of the other managers, which is then called
     * a <em>rival</em>. The witness is the device that a manager must reach before it may force a new cluster. If the
     * rival and the witness are both on the other side of a partition, the rival still reaches the witness, concludes
     * that the majority has failed, and may force a new cluster.
     */
    private static Optional<Finding> checkPartition(World world) {
        if (!PartitionDetector.hasRival(world) || !world.hasLeader()) {
            return Optional.empty();
        }
        Set<Endpoint> lostEndpoints =
                world.transientState().partition().rivals().keySet();
        List<Manager> lostManagers = world.managers().stream()
                .filter(manager ->
                        manager.endpoint().filter(lostEndpoints::contains).isPresent())
                .toList();
        return Optional.of(Finding.of(FindingCode.SPLIT_BRAIN_RISK, Finding.SWARM)
                .with(
                        "managers",
                        lostManagers.stream().map(Manager::displayName).toList()));
    }

    /**
     * Reports a forced recovery that has superseded other managers' state. Every host shows the finding, including
     * workers. If several managers report one, the latest is shown.
     */
    private static Optional<Finding> checkSupersededState(World world) {
        Stream<Superseded> local = world.persistentState().lostManagers().superseded().stream();
        Stream<Superseded> remote = world.peers().all().stream()
                .filter(host -> world.peers().isMember(host.name()))
                .flatMap(host -> host.report().healing().forces().superseded().stream());
        return Stream.concat(local, remote)
                .filter(superseded -> superseded.isRecent(world.now().wall()))
                .max(Comparator.comparingLong(Superseded::epochSecond))
                .map(superseded -> Finding.of(FindingCode.FORCED_DESPITE_QUORUM, Finding.SWARM)
                        .with("forcedBy", superseded.forcedBy())
                        .with("quorumHadLeader", superseded.quorumHadLeader()));
    }
}
