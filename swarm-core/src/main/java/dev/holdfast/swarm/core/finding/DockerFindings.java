package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.force.Diagnosis;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.recovery.Recovery;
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
     * @param forcePlan the current decision on whether to force a new cluster, which is quoted if there is no leader
     * @param host the name of this host
     */
    static List<Finding> of(World world, Plan forcePlan, String host) {
        return world.docker()
                .lastPoll()
                .map(poll -> checkState(poll, world, forcePlan, host))
                .orElse(List.of());
    }

    private static List<Finding> checkState(
            Timed<DockerState.PollResult> poll, World world, Plan forcePlan, String host) {
        SwarmSnapshot snapshot = poll.value().snapshot();
        boolean changedRecently = poll.unchangedSince().isYoungerThan(STARTUP_GRACE_PERIOD, poll.receivedAt());
        return switch (snapshot.state()) {
            case HAS_LEADER -> checkFaultTolerance(Quorum.ofReachable(world.managers()));
            case NO_LEADER ->
                noLeader("the Swarm has no leader, so nothing can be started or moved"
                        + (world.responsibilities().isMaster() ? "; healing: " + forcePlan.explanation() : ""));
            case ELECTING -> leaderUnknown(host);
            case STARTING -> changedRecently ? List.of() : leaderUnknown(host);
            case LOCKED ->
                List.of(new Finding(
                        FindingCode.SWARM_NODE_UNHEALTHY,
                        host,
                        "the Swarm on " + host + " is locked, so it runs no tasks",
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
                "the Swarm node on " + host + " reports an error",
                "docker info; journalctl -u docker"));
    }

    private static List<Finding> leaderUnknown(String host) {
        return noLeader(
                "Docker on " + host + " can't tell whether the Swarm has a leader; during an election that is normal");
    }

    private static List<Finding> noLeader(String text) {
        return List.of(new Finding(
                FindingCode.SWARM_NO_LEADER, Finding.SWARM, text, Advice.remedy(FindingCode.SWARM_NO_LEADER)));
    }

    private static List<Finding> dockerDown(World world, SwarmSnapshot snapshot, String host) {
        if (snapshot.hasFault(ConnectionFault.PERMISSION_DENIED)) {
            return List.of(new Finding(
                    FindingCode.DOCKER_DOWN,
                    host,
                    "the agent on " + host + " may not use Docker's socket, so it neither watches nor heals the Swarm",
                    "Run the agent as root, or add its user to the group docker."));
        }
        if (!world.persistentState().everInSwarm()) {
            // A host that has never been in a Swarm may not use Docker at all.
            return List.of();
        }
        if (Recovery.isInProgress(world)) {
            return List.of(new Finding(
                    FindingCode.SWARM_NO_LEADER,
                    Finding.SWARM,
                    "Holdfast restarts Docker on " + host + " to finish its repair of the Swarm",
                    List.of()));
        }
        boolean master = world.responsibilities().isMaster();
        return List.of(new Finding(
                FindingCode.DOCKER_DOWN,
                host,
                "Docker does not answer on " + host
                        + (master ? ", which is MASTER. Without track.swarm the address stays here" : ""),
                "sudo systemctl start docker"
                        + (master ? "   # to move the address now: sudo holdfast handover" : "")));
    }

    /** Warns if losing one more manager would cost the quorum, except in the obvious case of a single manager. */
    private static List<Finding> checkFaultTolerance(Quorum quorum) {
        if (quorum.members() < 2 || quorum.spareVotes() > 0) {
            return List.of();
        }
        return List.of(new Finding(
                FindingCode.NO_MANAGER_MAY_FAIL,
                Finding.SWARM,
                "no manager of the Swarm may fail now: " + quorum.requiredVotes() + " of " + quorum.members()
                        + " are needed, and no more are reachable",
                List.of(
                        "docker node ls   # bring back a manager that is unreachable",
                        "docker node promote NODE   # makes a worker a manager; aim for three or five")));
    }
}
