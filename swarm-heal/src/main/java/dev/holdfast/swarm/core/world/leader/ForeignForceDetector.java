package dev.holdfast.swarm.core.world.leader;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.ForeignForce;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Detects a <em>foreign force</em>: a {@code docker swarm init --force-new-cluster} that an operator or a script ran
 * instead of the agent. Docker sends no event for it, so it is inferred from how the list of managers changes.
 */
public final class ForeignForceDetector {
    /** A forced recovery that is dated further in the future is ignored, because it would mask all later ones. */
    private static final Duration MAX_CLOCK_SKEW = Duration.ofHours(1);

    /** How long after the agent's own forced recovery a change of the managers is attributed to it. */
    private static final Duration OWN_FORCE_WINDOW = Duration.ofMinutes(2);

    private ForeignForceDetector() {}

    /** Returns the most recent foreign force, considering both the one already known and those that peers report. */
    public static Optional<ForeignForce> findLatest(Optional<ForeignForce> known, World world) {
        Stream<ForeignForce> reported = world.peers().all().stream()
                .map(KnownPeers.Peer::report)
                .filter(report -> report.healing().foreignForce().isPresent() && world.isSameCluster(report))
                .flatMap(report -> report.healing().foreignForce().stream())
                .filter(force -> force.noticedAt().isBefore(world.now().wall().plus(MAX_CLOCK_SKEW)));
        return Stream.concat(known.stream(), reported).max(Comparator.comparingLong(ForeignForce::epochSecond));
    }

    /**
     * Returns the foreign force on this node, if the poll reveals one. Only a forced recovery removes managers from
     * Raft without demoting them, or while there is no leader.
     *
     * @param previousWait the state of the wait for a leader before this poll
     */
    public static Optional<ForeignForce> detect(
            List<Manager> previousManagers, LeaderWait previousWait, Timed<DockerState.PollResult> poll) {
        SwarmSnapshot snapshot = poll.value().snapshot();
        if (previousManagers.size() < 2 || !snapshot.isSoleManager()) {
            return Optional.empty();
        }
        List<SwarmNode> otherNodes = previousManagers.stream()
                .filter(manager -> !snapshot.isOwnNode(manager.id()))
                .flatMap(manager -> snapshot.node(manager.id()).stream())
                .toList();
        boolean firstPollWithLeader = poll.unchangedSince().equals(poll.receivedAt());
        // A forced recovery leaves the other nodes with the manager role but outside Raft. A node that was demoted and
        // promoted again briefly looks the same, but that node is ready and the leader was there throughout.
        boolean removedWithoutDemotion = otherNodes.stream()
                .anyMatch(node -> node.isManagerByRole() && (firstPollWithLeader || !node.isReady()));
        // A script may force a new cluster and then demote or remove the other nodes, all between two polls. The only
        // trace is that the leader is back although none of those nodes is. A short time without a leader does not
        // count, because an ordinary demotion can cause an election.
        boolean removedWithoutLeader = previousWait.leaderLost()
                && previousWait.since().hasReachedAge(LeaderWait.MAX_DETECTION_SKEW, poll.receivedAt())
                && otherNodes.stream().noneMatch(SwarmNode::isReady);
        if (!removedWithoutDemotion && !removedWithoutLeader) {
            return Optional.empty();
        }
        long noticedAt = poll.receivedAt().wall().getEpochSecond();
        return Optional.of(new ForeignForce(snapshot.managers().getFirst().name(), noticedAt));
    }

    /** Returns whether this agent may itself have run the forced recovery that a poll has revealed. */
    public static boolean mayBeOwnForce(long previousEpoch, World world) {
        // The epoch counts forced recoveries. The journal has the new epoch at once, but the Raft state has it only
        // after the next poll.
        boolean ownForceNotYetObserved = world.history().forcedEpoch(world.nodeId()) > previousEpoch;
        return ownForceNotYetObserved
                || world.history().entries().stream()
                        .anyMatch(entry -> entry.action() == Action.FORCE
                                && entry.result() != Result.CANCELED
                                && entry.endedAt().isYoungerThan(OWN_FORCE_WINDOW, world.now()));
    }
}
