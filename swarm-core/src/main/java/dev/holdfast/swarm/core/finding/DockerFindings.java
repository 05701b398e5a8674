package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.force.ManualRepair;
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
                        "Running containers are not affected, but Swarm cannot start or reschedule tasks."));
            case ELECTING -> leaderUnknown(host);
            case STARTING -> changedRecently ? List.of() : leaderUnknown(host);
            case LOCKED ->
                List.of(new Finding(
                        FindingCode.SWARM_NODE_UNHEALTHY,
                        host,
                        "The Swarm is locked on " + host,
                        host + " cannot run tasks or vote as a manager until you unlock it.",
                        "sudo docker swarm unlock   # on " + host));
            case BROKEN -> brokenNode(world, host);
            case DOCKER_DOWN -> dockerDown(world, snapshot, host);
            case INACTIVE, WORKER -> List.of();
        };
    }

    private static List<Finding> brokenNode(World world, String host) {
        if (ManualRepair.find(world).isPresent()) {
            // ForceFindings reports an error with a known cause in more detail.
            return List.of();
        }
        return List.of(new Finding(
                FindingCode.SWARM_NODE_UNHEALTHY,
                host,
                "The Swarm node on " + host + " reports an error",
                "The node may be unable to run tasks until the error is fixed.",
                "sudo docker info; sudo journalctl -u docker -n 100   # on " + host + ", to see the error"));
    }

    private static List<Finding> leaderUnknown(String host) {
        return List.of(new Finding(
                FindingCode.SWARM_NO_LEADER,
                Finding.SWARM,
                "Docker on " + host + " cannot tell whether the Swarm has a leader",
                Advice.remedy(FindingCode.SWARM_NO_LEADER)));
    }

    private static List<Finding> dockerDown(World world, SwarmSnapshot snapshot, String host) {
        if (snapshot.hasFault(ConnectionFault.PERMISSION_DENIED)) {
            return List.of(new Finding(
                    FindingCode.DOCKER_DOWN,
                    host,
                    "The agent on " + host + " lacks permission to use Docker's socket",
                    "It can neither monitor nor recover the Swarm.",
                    "Run the agent as root, or add its user to the docker group."));
        }
        if (!world.persistentState().everInSwarm()) {
            // A host that has never been in a Swarm may not use Docker at all.
            return List.of();
        }
        boolean master = world.responsibilities().isMaster();
        return List.of(new Finding(
                FindingCode.DOCKER_DOWN,
                host,
                "Docker is not responding on " + host,
                master
                        ? host + " cannot run Swarm tasks, and it keeps the VIP unless track.swarm is enabled."
                        : host + " cannot run Swarm tasks until Docker is back.",
                "sudo systemctl start docker   # on " + host
                        + (master ? "; to move the VIP first, run sudo holdfast handover" : "")));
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
        if (managers < 3) {
            return List.of(new Finding(
                            FindingCode.NO_FAULT_TOLERANCE,
                            Finding.SWARM,
                            managers == 2 ? "The Swarm has only two managers" : "The Swarm has only one manager",
                            managers == 2
                                    ? "If either one fails, the Swarm needs a forced recovery, which restarts the containers on the other."
                                    : "If that manager fails, Holdfast cannot recover the Swarm.",
                            "To tolerate the loss of any one host, run three managers: sudo docker node promote HOST")
                    .asNote());
        }
        // "managers" counts the nodes with the manager role, whereas the quorum counts only the members of Raft.
        if (quorum.members() < 2) {
            // A forced recovery has just removed the other managers, whose absence is already reported.
            return List.of();
        }
        Finding finding = new Finding(
                FindingCode.NO_FAULT_TOLERANCE,
                Finding.SWARM,
                "The Swarm cannot tolerate another manager failure",
                quorum.votes() == quorum.members()
                        ? "It has " + quorum.members() + " managers, and needs all of them for a quorum."
                        : "Only " + quorum.votes() + " of " + quorum.members()
                                + " managers are reachable, and the quorum is " + quorum.requiredVotes() + ".",
                "sudo docker node ls   # bring back the Unreachable manager; if it is permanently lost, demote it and promote a worker");
        // A manager that has returned after a forced recovery rejoins Raft by itself. Until then, the finding is a
        // temporary note, which causes no new alert, but does not resolve one that is already firing.
        boolean managerReturns = world.nodes().stream().anyMatch(node -> node.isReady() && node.isOutsideRaft());
        return List.of(managerReturns ? finding.asTemporaryNote().withRemedy(List.of()) : finding);
    }
}
