package dev.holdfast.swarm.core.world.leader;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * An early sign that the Swarm has lost its quorum: the agents of too many managers have just stopped reporting. Docker
 * needs up to half a minute to notice the loss, and the agent uses that time to start the checks that precede a
 * recovery.
 *
 * @param unreachableManagers the managers whose agents have stopped reporting, or that have no agent and are
 *     unreachable
 * @param since when the last of those agents last reported
 */
public record SuspectedQuorumLoss(List<Manager> unreachableManagers, Timestamp since) {
    /**
     * The time until Docker reports "no leader": an election timeout of up to 20 s, plus 11 s (SwarmKit's
     * {@code lostQuorumTimeout}).
     */
    private static final Duration DOCKER_DETECTION_TIME = Duration.ofSeconds(32);
    /** If Docker still has a leader after this time, only the agents are down and the managers are fine. */
    private static final Duration SUSPICION_TIMEOUT = Duration.ofMinutes(1);

    /**
     * Detects a probable loss of the quorum. The result is present if this node is a manager, the agent of another
     * manager has just stopped reporting, and the remaining managers are not a majority.
     */
    public static Optional<SuspectedQuorumLoss> detect(World world) {
        if (world.peers().all().stream().noneMatch(peer -> hasJustStoppedReporting(peer, world.now()))) {
            return Optional.empty();
        }
        List<Manager> missing = new ArrayList<>();
        List<Timestamp> lastReportTimes = new ArrayList<>();
        for (Manager manager : world.otherManagers()) {
            Optional<KnownPeers.Peer> agent = world.peers().findByManager(manager);
            // Judge a manager by its agent's reports, or by Docker's list of managers if it has no known agent.
            boolean unreachable =
                    agent.map(peer -> isReportOverdue(peer, world.now())).orElse(!manager.isReachable());
            if (unreachable) {
                missing.add(manager);
                agent.filter(peer -> hasJustStoppedReporting(peer, world.now()))
                        .ifPresent(peer -> lastReportTimes.add(peer.reportedAt()));
            }
        }
        boolean isManager = world.ownManager().isPresent();
        Quorum remaining = Quorum.of(world.managers(), manager -> !missing.contains(manager));
        if (lastReportTimes.isEmpty() || !isManager || remaining.hasMajority()) {
            return Optional.empty();
        }
        return Optional.of(new SuspectedQuorumLoss(missing, Collections.max(lastReportTimes)));
    }

    private static boolean isReportOverdue(KnownPeers.Peer peer, Timestamp now) {
        return peer.reportedAt().hasReachedAge(KnownPeers.PRESENCE_TIMEOUT, now);
    }

    /**
     * Returns whether the peer has unexpectedly stopped reporting within {@link #SUSPICION_TIMEOUT}. An agent that
     * announced its shutdown does not count, because its Swarm manager may well keep running without it.
     */
    private static boolean hasJustStoppedReporting(KnownPeers.Peer peer, Timestamp now) {
        return peer.shutDownAt().isEmpty()
                && isReportOverdue(peer, now)
                && peer.reportedAt().isYoungerThan(SUSPICION_TIMEOUT, now);
    }

    /** Returns whether Docker reports a leader and no loss of the quorum is suspected. */
    static boolean hasLeaderAndNoSuspectedLoss(World world) {
        return world.hasLeader() && detect(world).isEmpty();
    }

    /**
     * Returns the time until which requests to Swarm's control plane should be deferred, if any. A request that arrives
     * before Docker has noticed the loss blocks for 20 s, never returns "no leader", and so delays the recovery.
     */
    public static Optional<Timestamp> deferRequestsUntil(World world) {
        return detect(world)
                .filter(loss -> loss.isUndecided(world))
                .map(loss -> loss.since.plus(DOCKER_DETECTION_TIME));
    }

    /** Returns whether neither Docker nor a probe has confirmed or refuted the suspicion yet. */
    private boolean isUndecided(World world) {
        Timestamp daemonChanged = world.queryResults().lastEvents().get(Query.EventType.DAEMON);
        boolean dockerUnaware = world.hasLeader() || world.docker().is(SwarmState.ELECTING);
        boolean dockerRestarted = daemonChanged != null && !daemonChanged.isBefore(since);
        boolean managerResponds = Manager.endpoints(unreachableManagers)
                .flatMap(manager -> world.result(new Query.ProbeManager(manager)).stream())
                .anyMatch(ProbeHistory.ProbeResult::isReachable);
        return dockerUnaware && !dockerRestarted && !managerResponds;
    }
}
