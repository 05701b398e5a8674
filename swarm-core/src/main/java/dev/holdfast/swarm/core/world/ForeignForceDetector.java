package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.ForeignForce;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.time.Timed;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Detects a <em>foreign force</em>: a {@code docker swarm init --force-new-cluster} that an operator or a script
 * ran instead of the agent. Docker sends no event for it, so it is inferred from how the list of managers
 * changes.
 *
 * <p>All methods expect a {@link World} that already contains the new poll, but still has the {@link PersistentState}
 * from before that poll.
 */
final class ForeignForceDetector {
    /** A force that is dated further in the future is ignored, because it would hide all later forces. */
    private static final Duration MAX_CLOCK_SKEW = Duration.ofHours(1);

    /** How long after the agent's own force a change of the managers is attributed to that force. */
    private static final Duration OWN_FORCE_WINDOW = Duration.ofMinutes(2);

    private ForeignForceDetector() {}

    /** Returns the latest foreign force that this agent has detected or that a peer has reported. */
    static Optional<ForeignForce> findLatest(Timed<DockerState.PollResult> poll, World world) {
        if (detectsForce(poll, world)) {
            return Optional.of(new ForeignForce(
                    poll.value().snapshot().managers().getFirst().name(),
                    world.now().wall().getEpochSecond()));
        }
        Stream<ForeignForce> reported = world.peers().all().stream()
                .map(KnownPeers.Peer::report)
                .filter(report -> report.healing().foreignForce().isPresent() && world.isSameCluster(report))
                .flatMap(report -> report.healing().foreignForce().stream())
                .filter(force -> force.noticedAt().isBefore(world.now().wall().plus(MAX_CLOCK_SKEW)));
        return Stream.concat(world.persistentState().foreignForce().stream(), reported)
                .max(Comparator.comparingLong(ForeignForce::epochSecond));
    }

    /**
     * Returns whether the poll reveals a foreign force on this node. Only a force removes managers from Raft without
     * demoting them, or while there is no leader.
     */
    static boolean detectsForce(Timed<DockerState.PollResult> poll, World world) {
        SwarmSnapshot snapshot = poll.value().snapshot();
        List<Manager> previousManagers = world.persistentState().knownManagers().managersFor(snapshot.nodeId());
        if (previousManagers.size() < 2 || !world.docker().isSoleManager() || mayBeOwnForce(world)) {
            return false;
        }
        List<SwarmNode> otherNodes = previousManagers.stream()
                .filter(manager -> !snapshot.isOwnNode(manager.id()))
                .flatMap(manager -> snapshot.node(manager.id()).stream())
                .toList();
        boolean firstPollWithLeader = poll.unchangedSince().equals(poll.receivedAt());
        // A force leaves the other nodes with the manager role but outside Raft. A node that was demoted and promoted
        // again briefly looks the same, but that node is ready and the leader was there throughout.
        boolean removedWithoutDemotion = otherNodes.stream()
                .anyMatch(node -> node.isManagerByRole() && (firstPollWithLeader || !node.isReady()));
        // A script may force and then demote or remove the other nodes, all between two polls. The only trace is that
        // the leader is back although none of those nodes is.
        boolean removedWithoutLeader =
                wasLongWithoutLeader(world) && otherNodes.stream().noneMatch(SwarmNode::isReady);
        return removedWithoutDemotion || removedWithoutLeader;
    }

    /** Ignores short periods without a leader, such as the election after a leader is demoted. */
    private static boolean wasLongWithoutLeader(World world) {
        LeaderWait leaderWait = world.transientState().leaderWait();
        return leaderWait.leaderLost() && leaderWait.since().hasReachedAge(LeaderWait.MAX_DETECTION_SKEW, world.now());
    }

    private static boolean mayBeOwnForce(World world) {
        // The epoch counts forces. The journal has the new epoch at once, the Raft state only after a poll.
        boolean ownForceNotYetObserved = world.history().forcedEpoch(world.nodeId())
                > world.stateVersion().epoch();
        return ownForceNotYetObserved
                || world.history().entries().stream()
                        .anyMatch(entry -> entry.action() == Action.FORCE
                                && entry.result() != Result.CANCELLED
                                && entry.endedAt().isYoungerThan(OWN_FORCE_WINDOW, world.now()));
    }

    /**
     * Returns whether the agent might have run the detected force itself: the leader was lost, this host was not
     * isolated, and no newer state is known. Otherwise the real Swarm may still be running elsewhere.
     */
    static boolean wasJustified(SwarmSnapshot snapshot, World world) {
        LeaderWait leaderWait = world.transientState().leaderWait();
        boolean peerIsAhead = world.clusterReports(SwarmSnapshot.MAX_AGE).stream()
                .anyMatch(report -> report.seesLeader() || report.stateVersion().compareTo(world.stateVersion()) > 0);
        boolean newerStateExists = peerIsAhead
                || leaderWait.newerState().isPresent()
                || snapshot.raftIndex() < world.stateVersion().index();
        return leaderWait.leaderLost() && leaderWait.cutOffSince().isEmpty() && !newerStateExists;
    }
}
