package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.ForceReport;
import dev.holdfast.swarm.core.peer.ForceReport.Superseded;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Tracks the managers that this node's quorum has lost, in order to detect that one of them forced a new cluster.
 *
 * <p>A lost manager may still be running behind a network partition, and may force a new cluster there. When it
 * reconnects, Docker silently evicts the other managers from Raft and replaces their state with its own. Their state is
 * then <em>superseded</em>: all changes that they made in the meantime are discarded. This record is part of the
 * {@link PersistentState}.
 *
 * <p>The record goes through these steps:
 *
 * <ol>
 *   <li>The leader lists a manager as unreachable, which adds it to {@code lost}. From then on,
 *       {@code hadLeaderUntil} advances.
 *   <li>Usually the manager just returns, and leaves {@code lost} after {@link #RETURN_GRACE}.
 *   <li>If it has forced a new cluster, its agent reports that, or this node is {@code evicted}. Once this node has a
 *       leader again, {@code lost} is cleared and {@code superseded} holds a notice for the operator.
 *   <li>The notice expires after a day.
 * </ol>
 *
 * @param lost the managers that are currently lost, in the order in which they were lost
 * @param hadLeaderUntil the time until which this node's quorum kept its leader after the loss, rounded up
 * @param evicted whether this node has turned into a worker while a manager was lost
 * @param evictedWithLeader whether it had a leader right before that
 * @param superseded the recent forced recovery that superseded this node's state
 */
public record LostManagers(
        List<LostManager> lost,
        Instant hadLeaderUntil,
        boolean evicted,
        boolean evictedWithLeader,
        Optional<Superseded> superseded) {
    static final LostManagers INITIAL = new LostManagers(List.of(), Instant.EPOCH, false, false, Optional.empty());

    /**
     * How long a manager must be healthy again to count as returned. By then its agent has reported any forced
     * recovery.
     */
    private static final Duration RETURN_GRACE = Duration.ofSeconds(30);
    /**
     * The minimum time by which {@code hadLeaderUntil} is set into the future. It must be shorter than the time that a
     * lost manager waits before it forces a new cluster. Otherwise, a quorum that failed right after the loss would
     * seem to have still been working at the time of the forced recovery.
     */
    private static final Duration MIN_LEADER_ESTIMATE_STEP = Duration.ofSeconds(20);
    /**
     * If this node had a leader within this time before its eviction, its quorum counts as having worked until then. In
     * measurements, the last manager was evicted 27 s after the manager that had forced a new cluster reconnected.
     */
    private static final Duration EVICTION_WINDOW = Duration.ofSeconds(45);

    /**
     * A lost manager.
     *
     * @param epoch the highest epoch (the count of forced recoveries in the cluster's history) known at the time of the
     *     loss
     */
    public record LostManager(String id, String host, Instant since, long epoch) {}

    /** A forced recovery by a lost manager that has superseded this node's state. */
    private record DetectedForce(LostManager manager, Instant at) {}

    /** A peer's own latest forced recovery, which may or may not affect this node. */
    private record ReportedForce(Heartbeat report, long secondsAgo) {}

    /** Returns the information about past forced recoveries that this agent reports to its peers. */
    public ForceReport forceReport(World world, boolean recovering) {
        return new ForceReport(
                timeSinceOwnForce(world).map(age -> Math.clamp(age.toSeconds(), 0, Integer.MAX_VALUE)),
                recovering,
                superseded);
    }

    /**
     * Returns the time since the latest forced recovery that is known to have happened on this node, whether the agent
     * or an operator ran it.
     */
    private static Optional<Duration> timeSinceOwnForce(World world) {
        Stream<Duration> byAgent = world.history().executed(Action.FORCE).stream()
                .filter(ActionHistory.Entry::succeeded)
                .map(entry -> world.now().since(entry.startedAt()));
        Stream<Duration> byOperator = world.persistentState().foreignForce().stream()
                .filter(force -> isOwnHostName(force.host(), world))
                .map(force -> Duration.between(force.noticedAt(), world.now().wall()));
        return Stream.concat(byAgent, byOperator).min(Comparator.naturalOrder());
    }

    private static boolean isOwnHostName(String host, World world) {
        return world.ownManager().map(Manager::name).equals(Optional.of(host));
    }

    LostManagers update(Observation.QueryCompleted<?> completed, SwarmSnapshot snapshot, World world) {
        if (!(completed.query() instanceof Query.PollDocker)) {
            return this;
        }
        // Docker reports a manager that has been evicted from Raft as a worker.
        if (snapshot.state() == SwarmState.WORKER && !lost.isEmpty() && !evicted) {
            boolean hadLeader = hadWorkingQuorumWithin(EVICTION_WINDOW, world);
            return new LostManagers(lost, hadLeaderUntil, true, hadLeader, superseded);
        }
        if (snapshot.state() == SwarmState.HAS_LEADER && snapshot.cluster().isPresent()) {
            return updateWithLeader(snapshot, world);
        }
        return this;
    }

    private LostManagers updateWithLeader(SwarmSnapshot snapshot, World world) {
        Instant now = world.now().wall();
        List<LostManager> returned = lost.stream()
                .filter(manager ->
                        snapshot.node(manager.id()).filter(SwarmNode::isHealthy).isPresent())
                .toList();
        if (!lost.isEmpty()) {
            Optional<DetectedForce> force =
                    findReportedForce(returned, snapshot, world).or(() -> inferForce(snapshot, world));
            if (force.isPresent()) {
                Optional<Superseded> notice = createNotice(force.get(), now).or(() -> superseded);
                return new LostManagers(List.of(), hadLeaderUntil, false, false, notice);
            }
        }
        List<LostManager> stillLost = findLostManagers(snapshot, world);
        // Once a lost manager is back, the current leader may stem from its forced recovery, and proves nothing about
        // the old quorum.
        boolean quorumWorks = returned.isEmpty() && hadWorkingQuorumWithin(DockerState.LEADER_GAP, world);
        Instant leaderUntil = quorumWorks ? estimateLeaderUntil(stillLost, now) : hadLeaderUntil;
        Optional<Superseded> recentNotice = superseded.filter(notice -> notice.isRecent(now));
        return new LostManagers(stillLost, leaderUntil, false, false, recentNotice);
    }

    /**
     * Returns whether this node has recently had a leader under which changes may have been made. A leader that only
     * reappears briefly does not show that: a frozen manager still reports its old leader when it resumes,
     * and managers that reconnect together can elect one just before they are evicted. Such a leader counts only if
     * Docker has announced a change.
     */
    private static boolean hadWorkingQuorumWithin(Duration time, World world) {
        DockerState docker = world.docker();
        boolean brief = docker.leaderRegainedAt()
                .filter(regained -> regained.isYoungerThan(EVICTION_WINDOW, docker.leaderSeenAt()))
                .isPresent();
        Timestamp lastChange = world.queryResults().lastEvents().get(Query.EventType.SERVICE);
        boolean changed = lastChange != null && lastChange.isFresh(EVICTION_WINDOW, docker.leaderSeenAt());
        return docker.hadLeaderWithin(time, world.now()) && (!brief || changed);
    }

    /**
     * Creates the notice for a forced recovery. Returns empty if this node's quorum failed at about the time at which
     * it lost the manager, for example because of a broken switch, since it then had no time to make changes.
     */
    private Optional<Superseded> createNotice(DetectedForce force, Instant now) {
        boolean hadLeaderAtForce = evictedWithLeader || force.at().isBefore(hadLeaderUntil);
        // The loss itself sets hadLeaderUntil one step ahead. A second step shows that the leader outlasted the first.
        Instant secondStep = force.manager().since().plus(MIN_LEADER_ESTIMATE_STEP.multipliedBy(2));
        boolean keptWorking = hadLeaderUntil.isAfter(secondStep);
        if (!hadLeaderAtForce && !keptWorking) {
            return Optional.empty();
        }
        return Optional.of(new Superseded(force.manager().host(), hadLeaderAtForce, now.getEpochSecond()));
    }

    private List<LostManager> findLostManagers(SwarmSnapshot snapshot, World world) {
        List<LostManager> result = new ArrayList<>();
        // If this node is about to be evicted, the lost managers only look healthy because it sees the forced cluster.
        boolean isRemoved = snapshot.isRemovedFromRaft();
        // A manager that was demoted while it was lost stays on the list, because it is unaware of the demotion and can
        // still force a new cluster.
        for (LostManager manager : lost) {
            Optional<SwarmNode> node = snapshot.node(manager.id());
            if (node.isPresent() && (isRemoved || !isStablyHealthy(node.get(), world))) {
                result.add(manager);
            }
        }
        for (SwarmNode node : snapshot.nodes()) {
            boolean alreadyLost = lost.stream().anyMatch(manager -> manager.id().equals(node.id()));
            if (node.manager().isPresent() && !node.isHealthy() && !alreadyLost) {
                result.add(new LostManager(node.id(), node.name(), world.now().wall(), highestEpoch(world)));
            }
        }
        return List.copyOf(result);
    }

    /**
     * Returns the next {@code hadLeaderUntil}. Storing the time of every poll would cause a disk write each time. So
     * the value is set ahead like a lease, and renewed only when it expires or the lost managers change.
     */
    private Instant estimateLeaderUntil(List<LostManager> stillLost, Instant now) {
        boolean estimateHolds = stillLost.equals(lost) && now.isBefore(hadLeaderUntil);
        if (stillLost.isEmpty() || estimateHolds) {
            return hadLeaderUntil;
        }
        // The lease grows with the outage, so that a manager that stays away causes ever fewer disk writes.
        Duration tenthOfOutage =
                Duration.between(stillLost.getLast().since(), now).dividedBy(10);
        return now.plus(MIN_LEADER_ESTIMATE_STEP).plus(tenthOfOutage);
    }

    /**
     * Returns whether the node has been healthy for {@link #RETURN_GRACE}. This checks both the timer and the node,
     * because the timers do not include the current poll yet.
     */
    private static boolean isStablyHealthy(SwarmNode node, World world) {
        NodeTimers.NodeTimer previous =
                world.transientState().nodeTimers().nodes().get(node.id());
        return previous != null
                && previous.node().isHealthy()
                && world.transientState().nodeTimers().wasHealthyFor(node, RETURN_GRACE);
    }

    private static long highestEpoch(World world) {
        return world.peers().all().stream()
                .mapToLong(peer -> peer.report().stateVersion().epoch())
                .reduce(world.stateVersion().epoch(), Math::max);
    }

    /**
     * Returns the latest forced recovery that a peer reports, if one of the returned managers ran it while it was lost.
     * The epoch reveals such a forced recovery even if this agent started, and so noticed the loss, only afterwards.
     */
    private static Optional<DetectedForce> findReportedForce(
            List<LostManager> returned, SwarmSnapshot snapshot, World world) {
        Optional<ReportedForce> latest = findLatestPeerForce(world);
        // This node has adopted the forced state only if it follows the same leader as the manager that forced it.
        if (latest.isEmpty() || !hasSameLeader(latest.get().report(), snapshot)) {
            return Optional.empty();
        }
        Heartbeat forcer = latest.get().report();
        Instant forcedAt = world.now().wall().minusSeconds(latest.get().secondsAgo());
        for (LostManager manager : returned) {
            if (forcer.isFromNode(manager.id())) {
                boolean forcedWhileLost = forcedAt.isAfter(manager.since())
                        || forcer.stateVersion().epoch() > manager.epoch();
                return forcedWhileLost ? Optional.of(new DetectedForce(manager, forcedAt)) : Optional.empty();
            }
        }
        return Optional.empty();
    }

    /** Returns the latest forced recovery that a peer reports, unless this node has run a later one. */
    private static Optional<ReportedForce> findLatestPeerForce(World world) {
        Optional<Duration> ownForceAge = timeSinceOwnForce(world);
        List<ReportedForce> forces = new ArrayList<>();
        for (Heartbeat report : world.clusterReports(KnownPeers.PRESENCE_TIMEOUT)) {
            Optional<Integer> secondsAgo = report.healing().forces().secondsSinceForce();
            secondsAgo.ifPresent(seconds -> forces.add(new ReportedForce(report, seconds)));
        }
        return forces.stream()
                .min(Comparator.comparingLong(ReportedForce::secondsAgo))
                .filter(force -> ownForceAge.isEmpty()
                        || force.secondsAgo() < ownForceAge.get().toSeconds());
    }

    /**
     * Detects a forced recovery without a peer's report: this node was evicted from Raft, and now a lost manager is the
     * leader, or the epoch has increased by more than the other hosts account for. Of several lost managers, the leader
     * is assumed to be the one that forced the new cluster.
     */
    private Optional<DetectedForce> inferForce(SwarmSnapshot snapshot, World world) {
        if (!evicted) {
            return Optional.empty();
        }
        Optional<LostManager> lostLeader = lost.stream()
                .filter(manager -> isLeader(manager.id(), snapshot))
                .findFirst();
        long currentEpoch = highestEpoch(world);
        Optional<LostManager> lostInEarlierEpoch = lost.stream()
                .filter(manager -> manager.epoch() + countForcesByOthers(manager, world) < currentEpoch)
                .findFirst();
        Optional<LostManager> forcer = lostLeader.isPresent() ? lostLeader : lostInEarlierEpoch;
        // The time of the forced recovery is unknown. Instant.MAX leaves it to evictedWithLeader to decide whether this
        // node's quorum was still working at that time.
        return forcer.map(manager -> new DetectedForce(manager, Instant.MAX));
    }

    /** Returns how many other peers report that they have forced a new cluster since the manager was lost. */
    private static long countForcesByOthers(LostManager manager, World world) {
        Duration sinceLoss = Duration.between(manager.since(), world.now().wall());
        return world.clusterReports(KnownPeers.PRESENCE_TIMEOUT).stream()
                .filter(report -> !report.isFromNode(manager.id()))
                .flatMap(report -> report.healing().forces().secondsSinceForce().stream())
                .filter(secondsAgo -> secondsAgo < sinceLoss.toSeconds())
                .count();
    }

    private static boolean hasSameLeader(Heartbeat report, SwarmSnapshot snapshot) {
        return report.swarm().leaderId().filter(id -> isLeader(id, snapshot)).isPresent();
    }

    private static boolean isLeader(String nodeId, SwarmSnapshot snapshot) {
        return snapshot.leader().map(Manager::id).equals(Optional.of(nodeId));
    }
}
