package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.force.Diagnosis;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.List;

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
        return world.docker()
                .lastPoll()
                .map(poll -> checkState(poll, world, host))
                .orElse(List.of());
    }

    private static List<Finding> checkState(Timed<DockerState.PollResult> poll, World world, String host) {
        SwarmSnapshot snapshot = poll.value().snapshot();
        boolean changedRecently = poll.unchangedSince().isYoungerThan(STARTUP_GRACE_PERIOD, poll.receivedAt());
        return switch (snapshot.state()) {
            case HAS_LEADER -> checkFaultTolerance(world);
            case NO_LEADER ->
                List.of(Finding.of(
                        FindingCode.SWARM_NO_LEADER,
                        Finding.SWARM,
                        "The Swarm has no leader",
                        "Nothing can be started or moved."));
            case ELECTING -> leaderUnknown(host);
            case STARTING -> changedRecently ? List.of() : leaderUnknown(host);
            case LOCKED ->
                List.of(new Finding(
                        FindingCode.SWARM_NODE_UNHEALTHY,
                        host,
                        "The Swarm is locked on " + host,
                        "That host runs no tasks.",
                        "docker swarm unlock"));
            case BROKEN -> brokenNode(world, host);
            case DOCKER_DOWN -> dockerDown(world, snapshot, host);
            case INACTIVE, WORKER -> List.of();
        };
    }

    private static List<Finding> brokenNode(World world, String host) {
        if (Diagnosis.find(world).isPresent()) {
            // ForceFindings reports an error with a known cause in more detail.
            return List.of();
        }
        return List.of(new Finding(
                FindingCode.SWARM_NODE_UNHEALTHY,
                host,
                "The Swarm node on " + host + " reports an error",
                "docker info; journalctl -u docker"));
    }

    private static List<Finding> leaderUnknown(String host) {
        return List.of(new Finding(
                FindingCode.SWARM_NO_LEADER,
                Finding.SWARM,
                "Docker on " + host + " can't tell whether the Swarm has a leader",
                Advice.remedy(FindingCode.SWARM_NO_LEADER)));
    }

    private static List<Finding> dockerDown(World world, SwarmSnapshot snapshot, String host) {
        if (snapshot.hasFault(ConnectionFault.PERMISSION_DENIED)) {
            return List.of(new Finding(
                    FindingCode.DOCKER_DOWN,
                    host,
                    "The agent on " + host + " may not use Docker's socket",
                    "It neither watches nor heals the Swarm.",
                    "Run the agent as root, or add its user to the group docker."));
        }
        if (!world.persistentState().everInSwarm()) {
            // A host that has never been in a Swarm may not use Docker at all.
            return List.of();
        }
        boolean master = world.responsibilities().isMaster();
        return List.of(new Finding(
                FindingCode.DOCKER_DOWN,
                host,
                "Docker does not answer on " + host,
                master ? "That host is MASTER. Without track.swarm, the address stays there." : "It runs no tasks.",
                "sudo systemctl start docker"
                        + (master ? "   # to move the address now: sudo holdfast handover" : "")));
    }

    /** Reports that losing one more manager would cost the quorum. With one or two, the operator has chosen that. */
    private static List<Finding> checkFaultTolerance(World world) {
        Quorum quorum = Quorum.ofReachable(world.managers());
        if (quorum.spareVotes() > 0 || world.nodes().size() < 2) {
            return List.of();
        }
        long managers =
                world.nodes().stream().filter(SwarmNode::isManagerByRole).count();
        if (managers < 3) {
            return List.of(new Finding(
                            FindingCode.NO_FAULT_TOLERANCE,
                            Finding.SWARM,
                            managers == 2 ? "The Swarm has only two managers" : "The Swarm has only one manager",
                            managers == 2
                                    ? "If one fails, the Swarm needs a heal, which restarts the services on the other."
                                    : "If it fails, Holdfast can't repair the Swarm.",
                            "For a Swarm that outlasts any one host, make three hosts managers: docker node promote HOST")
                    .asNote());
        }
        if (quorum.members() < 2) {
            // A force has just removed the others, whose absence is reported already.
            return List.of();
        }
        Finding finding = new Finding(
                FindingCode.NO_FAULT_TOLERANCE,
                Finding.SWARM,
                "No manager of the Swarm may fail now",
                quorum.requiredVotes() + " of " + quorum.members() + " are needed, and no more are reachable.",
                "docker node ls   # bring back an unreachable manager, or add one; aim for three or five");
        // A manager that returns after a force gets its vote back by itself.
        boolean managerReturns = world.nodes().stream().anyMatch(node -> node.isReady() && node.isOutsideRaft());
        return List.of(managerReturns ? finding.asNote().withRemedy(List.of()) : finding);
    }
}
