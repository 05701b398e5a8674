package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.force.Diagnosis;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.services.Recovery;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.Engine;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.List;

/** What the state of this host's engine says by itself. */
final class EngineFindings {
    /** A manager that returns needs up to a minute. */
    private static final Duration MAX_START = Duration.ofMinutes(2);

    private EngineFindings() {}

    static List<Finding> of(World world, Plan force, String host) {
        Timed<Engine.Reading> poll = world.engine().poll();
        if (poll == null) {
            return List.of();
        }
        return switch (poll.value().snapshot().state()) {
            case HAS_LEADER -> lastSpare(Quorum.reached(world.managers()));
            case NO_LEADER ->
                noLeader("the Swarm has no leader, so nothing can be started or moved"
                        + (world.role().isMaster() ? "; healing: " + force.explanation() : ""));
            case ELECTING -> inDoubt(host);
            case STARTING -> poll.since().isWithin(MAX_START, poll.seen()) ? List.of() : inDoubt(host);
            case LOCKED ->
                List.of(new Finding(
                        Code.SWARM_NODE_SICK,
                        host,
                        "the Swarm on " + host + " is locked, so it runs no tasks",
                        "docker swarm unlock"));
            case BROKEN ->
                Diagnosis.of(world) != null
                        ? List.of()
                        : List.of(new Finding(
                                Code.SWARM_NODE_SICK,
                                host,
                                "the Swarm node on " + host + " reports an error",
                                "docker info; journalctl -u docker"));
            case DOCKER_DOWN -> down(world, poll.value().snapshot(), host);
            case INACTIVE, WORKER -> List.of();
        };
    }

    private static List<Finding> inDoubt(String host) {
        return noLeader(
                "Docker on " + host + " can't tell whether the Swarm has a leader; during an election that is normal");
    }

    private static List<Finding> noLeader(String text) {
        return List.of(new Finding(Code.SWARM_NO_LEADER, Finding.SWARM, text, Advice.remedy(Code.SWARM_NO_LEADER)));
    }

    private static List<Finding> down(World world, SwarmSnapshot seen, String host) {
        if (seen.fault() == ConnectionFault.PERMISSION_DENIED) {
            return List.of(new Finding(
                    Code.DOCKER_DOWN,
                    host,
                    "the agent on " + host + " may not use Docker's socket, so it neither watches nor heals the Swarm",
                    "Run the agent as root, or add its user to the group docker."));
        }
        if (!world.memory().everInSwarm()) {
            return List.of();
        }
        if (Recovery.isUnderWay(world)) {
            return List.of(new Finding(
                    Code.SWARM_NO_LEADER,
                    Finding.SWARM,
                    "Holdfast restarts Docker on " + host + " to finish its repair of the Swarm",
                    List.of()));
        }
        boolean master = world.role().isMaster();
        return List.of(new Finding(
                Code.DOCKER_DOWN,
                host,
                "Docker does not answer on " + host
                        + (master ? ", which is MASTER. Without track.swarm the address stays here" : ""),
                "sudo systemctl start docker"
                        + (master ? "   # to move the address now: sudo holdfast handover" : "")));
    }

    /** A Swarm with a single manager gets no warning, because that is obvious. */
    private static List<Finding> lastSpare(Quorum quorum) {
        return quorum.members() < 2 || quorum.spare() > 0
                ? List.of()
                : List.of(new Finding(
                        Code.NO_MANAGER_MAY_FAIL,
                        Finding.SWARM,
                        "no manager of the Swarm may fail now: " + quorum.needed() + " of " + quorum.members()
                                + " are needed, and no more are reachable",
                        List.of(
                                "docker node ls   # bring back a manager that is unreachable",
                                "docker node promote NODE   # makes a worker a manager; aim for three or five")));
    }
}
