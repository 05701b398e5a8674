package dev.holdfast.agent.findings.swarm;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.DockerFault;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.force.ManualRepair;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.DifferentSwarm;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Produces the {@link Finding}s that follow directly from the state of the local Docker daemon, such as a
 * stopped daemon, a locked Swarm or a missing leader.
 */
final class DockerFindings {
    /** How long a node may be starting before it is reported. A returning manager needs up to a minute. */
    private static final Duration STARTUP_GRACE_PERIOD = Duration.ofMinutes(2);

    private DockerFindings() {}

    /**
     * Returns the findings for the latest poll of Docker.
     *
     * @param host the name of this host
     */
    static List<Finding> of(World world, String host) {
        Optional<DifferentSwarm> different = DifferentSwarm.detect(world);
        if (different.isPresent()) {
            String manager = different.get().managers().getFirst().agent();
            return List.of(Finding.of(FindingCode.DIFFERENT_SWARM, host).with(Finding.RUN_ON, manager));
        }
        return world.docker()
                .lastPoll()
                .map(poll -> checkState(poll, world, host))
                .orElse(List.of());
    }

    private static List<Finding> checkState(Timed<DockerState.PollResult> poll, World world, String host) {
        SwarmSnapshot snapshot = poll.value().snapshot();
        boolean changedRecently = poll.unchangedSince().isYoungerThan(STARTUP_GRACE_PERIOD, poll.receivedAt());
        Finding noLeader = Finding.of(FindingCode.SWARM_NO_LEADER, Finding.SWARM);
        Finding unhealthy = Finding.of(FindingCode.SWARM_NODE_UNHEALTHY, host);
        return switch (snapshot.state()) {
            case HAS_LEADER -> checkFaultTolerance(world);
            case NO_LEADER -> List.of(noLeader);
            case ELECTING -> List.of(noLeader.with("undecided", true));
            case STARTING -> changedRecently ? List.of() : List.of(noLeader.with("undecided", true));
            case LOCKED -> List.of(unhealthy.with("locked", true));
            // ForceFindings reports an error with a known cause in more detail.
            case BROKEN ->
                ManualRepair.find(world).isPresent() ? List.of() : List.of(withDamagedFile(unhealthy, snapshot, world));
            case DOCKER_DOWN -> dockerDown(world, snapshot, host);
            case INACTIVE, WORKER -> List.of();
        };
    }

    private static List<Finding> dockerDown(World world, SwarmSnapshot snapshot, String host) {
        Finding finding = Finding.of(FindingCode.DOCKER_DOWN, host);
        if (snapshot.hasFault(ConnectionFault.PERMISSION_DENIED)) {
            return List.of(finding.with("permissionDenied", true));
        }
        // A host that has never been in a Swarm may not use Docker at all.
        return world.persistentState().everInSwarm()
                ? List.of(withDamagedFile(finding, snapshot, world)
                        .with("crashed", snapshot.dockerFault().isPresent())
                        .with("master", world.responsibilities().isMaster()))
                : List.of();
    }

    private static Finding withDamagedFile(Finding finding, SwarmSnapshot snapshot, World world) {
        Optional<String> file = snapshot.dockerFault().flatMap(DockerFault::damagedFile);
        return finding.with(
                        "damagedFile", file.map(name -> world.persistentState().dataFolder() + "/" + name))
                .with("losesNetworks", snapshot.hasFault(DockerFault.NETWORK_DATABASE_DAMAGED));
    }

    /**
     * Reports that the loss of one more manager would cost the quorum. With only one or two managers, this is just a
     * note, because the operator has chosen that setup.
     */
    private static List<Finding> checkFaultTolerance(World world) {
        Quorum quorum = Quorum.ofReachable(world.managers());
        if (quorum.spareVotes() > 0 || world.nodes().size() < 2) {
            return List.of();
        }
        long managers =
                world.nodes().stream().filter(SwarmNode::isManagerByRole).count();
        List<String> missing = world.nodes().stream()
                .filter(node -> node.isManagerByRole() && (!node.isHealthy() || node.isOutsideRaft()))
                .map(SwarmNode::name)
                .toList();
        Finding finding =
                Finding.of(FindingCode.NO_FAULT_TOLERANCE, Finding.SWARM).failingOn(missing);
        if (managers < 3) {
            List<String> workers = world.nodes().stream()
                    .filter(node -> !node.isManagerByRole() && node.isHealthy())
                    .map(SwarmNode::name)
                    .sorted()
                    .limit(3 - managers)
                    .toList();
            return List.of(finding.with("twoManagers", managers == 2)
                    .with("workers", managers + workers.size() == 3 ? workers : List.of())
                    .with("oneManager", managers != 2)
                    .asNote());
        }
        // "managers" counts the nodes with the manager role, whereas the quorum counts only the members of Raft.
        if (quorum.members() < 2) {
            // A forced recovery has just removed the other managers, whose absence is already reported.
            return List.of();
        }
        return List.of(finding.with("managers", quorum.members())
                .with("reachable", quorum.votes())
                .with("allReachable", quorum.votes() == quorum.members())
                .with("quorum", quorum.requiredVotes()));
    }
}
