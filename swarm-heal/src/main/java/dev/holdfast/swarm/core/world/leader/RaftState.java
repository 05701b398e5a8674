package dev.holdfast.swarm.core.world.leader;

import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.Optional;

/**
 * Identifies the Raft state on this node's disk and records how recent it is. Agents compare their state versions so
 * that only the manager with the newest state runs a forced recovery.
 *
 * <p>The version's <em>epoch</em> counts the forced recoveries in the history of the state. It advances in two cases
 * only: this node is the leader after a forced recovery here, or this node is a Raft member whose leader's agent
 * reported that epoch before the poll. This is deliberately conservative: an epoch that is too low only blocks a later
 * forced recovery, whereas an epoch that is too high could let both sides of a partition force a new cluster.
 *
 * @param nodeId the node that has the state, or had it last
 * @param clusterId the cluster that the state belongs to; empty, like the node id, until Docker has reported it
 * @param version the epoch, and the Raft index as Docker's API shows it
 * @param lastLogIndex the last index in the Raft log on disk when this node last had a leader; empty until the log is first
 *     read
 */
public record RaftState(
        Optional<String> nodeId, Optional<String> clusterId, StateVersion version, Optional<Long> lastLogIndex) {
    public static final RaftState INITIAL =
            new RaftState(Optional.empty(), Optional.empty(), StateVersion.INITIAL, Optional.empty());

    /**
     * How long Docker must report "not in a Swarm" before the state is forgotten. A stopping daemon briefly reports
     * the same.
     */
    private static final Duration INACTIVE_DEBOUNCE = Duration.ofMinutes(1);

    /** A crash can lose this many entries that were not yet on disk. */
    private static final int MAX_ENTRIES_IN_FLIGHT = 20;

    /**
     * Returns how many entries that this agent has already observed are missing from a Raft log that ends at
     * {@code lastIndex}. A positive result means that the log was restored from a backup.
     */
    public long countMissingEntries(Optional<Long> lastIndex) {
        // The log index is preferred, because the version's index advances only when a node changes.
        return lastIndex
                .map(index -> lastLogIndex.orElse(version.index()) - index)
                .filter(missing -> missing > MAX_ENTRIES_IN_FLIGHT)
                .orElse(0L);
    }

    /**
     * Returns the state after a poll. {@code forcedByOthers} is true if the poll has revealed that an operator or a
     * script has forced a new cluster on this node.
     */
    public RaftState update(Timed<DockerState.PollResult> poll, boolean forcedByOthers, World world) {
        SwarmSnapshot snapshot = poll.value().snapshot();
        return switch (snapshot.state()) {
            // Docker deletes the Raft data of a node that becomes a worker.
            case WORKER -> withoutData(snapshot.nodeId(), clusterId);
            case INACTIVE -> poll.wasUnchangedFor(INACTIVE_DEBOUNCE) ? INITIAL : this;
            case HAS_LEADER -> updateWithLeader(poll, forcedByOthers, world);
            default -> {
                // Without a leader, the state stays the same unless the node has a new id.
                boolean sameNode =
                        snapshot.nodeId().isEmpty() || snapshot.nodeId().equals(nodeId);
                yield sameNode ? this : withoutData(snapshot.nodeId(), /* clusterId= */ Optional.empty());
            }
        };
    }

    private RaftState updateWithLeader(Timed<DockerState.PollResult> poll, boolean forcedByOthers, World world) {
        SwarmSnapshot snapshot = poll.value().snapshot();
        Optional<String> cluster = snapshot.cluster().map(ClusterFacts::id).or(() -> clusterId);
        boolean sameIdentity = snapshot.nodeId().equals(nodeId) && (clusterId.isEmpty() || cluster.equals(clusterId));
        RaftState previous = sameIdentity ? this : INITIAL;
        Optional<Long> indexOnDisk = findIndexOnDisk(poll, world);
        // An operator's forced recovery advances the epoch only if it was justified. Otherwise, forcing an isolated
        // manager would make its outdated state outrank that of the real Swarm.
        long ownEpoch = forcedByOthers && wasJustified(snapshot, world)
                ? Math.min(version.epoch() + 1, StateVersion.MAX_EPOCH)
                : world.history().forcedEpoch(world.nodeId());
        // The leader knows its epoch firsthand. A follower adopts the epoch that the leader's agent reports.
        long observedEpoch = snapshot.selfIsLeader() ? ownEpoch : epochOfLeader(poll, cluster, world.peers());
        long epoch = Math.max(previous.version.epoch(), observedEpoch);
        // A forced recovery may continue from older state, so the index of the previous epoch does not carry over.
        long rememberedIndex = epoch > previous.version.epoch() ? 0 : previous.version.index();
        if (indexOnDisk.isPresent() && world.docker().isSoleManager()) {
            // If a sole manager was restored from a backup, the remembered index is too high. Managers that join
            // later would get the true index, and their state would wrongly seem older than this one.
            rememberedIndex = Math.min(rememberedIndex, indexOnDisk.get());
        }
        return new RaftState(
                snapshot.nodeId(),
                cluster,
                new StateVersion(epoch, Math.max(rememberedIndex, snapshot.raftIndex())),
                indexOnDisk.or(previous::lastLogIndex));
    }

    /** Returns the last index of the Raft log, if it was read between two polls that both showed a leader. */
    private static Optional<Long> findIndexOnDisk(Timed<DockerState.PollResult> poll, World world) {
        Timestamp hasLeaderSince = poll.unchangedSince();
        return world.queryResults()
                .get(new Query.GetLocalFacts())
                .filter(facts -> !facts.requestedAt().isBefore(hasLeaderSince))
                .flatMap(facts -> facts.value().lastIndex());
    }

    /**
     * Returns whether the agent itself could have run the operator's forced recovery: the leader was lost, this host
     * was not isolated, and no newer state is known. Otherwise the real Swarm may still be running elsewhere.
     */
    private boolean wasJustified(SwarmSnapshot snapshot, World world) {
        LeaderWait leaderWait = world.transientState().leaderWait();
        boolean peerIsAhead = world.clusterReports(SwarmSnapshot.MAX_AGE).stream()
                .anyMatch(report -> report.seesLeader() || report.stateVersion().compareTo(version) > 0);
        boolean newerStateExists =
                peerIsAhead || leaderWait.newerState().isPresent() || snapshot.raftIndex() < version.index();
        return leaderWait.leaderLost() && leaderWait.cutOffSince().isEmpty() && !newerStateExists;
    }

    /** Returns the epoch that the leader's agent reported before the poll, or 0 without a trustworthy report. */
    private static long epochOfLeader(Timed<DockerState.PollResult> poll, Optional<String> cluster, KnownPeers peers) {
        SwarmSnapshot snapshot = poll.value().snapshot();
        Optional<Manager> leader = snapshot.leader();
        boolean isRaftMember = snapshot.self()
                .flatMap(SwarmNode::manager)
                .filter(Manager::isReachable)
                .isPresent();
        if (leader.isEmpty() || !isRaftMember) {
            return 0;
        }
        Optional<KnownPeers.Peer> leaderAgent = peers.findByManager(leader.get());
        // A report from after the poll might include a later forced recovery, whose state this node has not received.
        if (leaderAgent.isEmpty()
                || poll.requestedAt().isBefore(leaderAgent.get().reportedAt())) {
            return 0;
        }
        Heartbeat report = leaderAgent.get().report();
        boolean matchesPoll = report.isFromNode(leader.get().id())
                && report.swarm().clusterId().equals(cluster)
                && report.seesLeader();
        long epoch = report.stateVersion().epoch();
        return matchesPoll && epoch <= StateVersion.MAX_EPOCH ? epoch : 0;
    }

    private static RaftState withoutData(Optional<String> nodeId, Optional<String> clusterId) {
        return new RaftState(nodeId, clusterId, StateVersion.INITIAL, /* lastLogIndex= */ Optional.empty());
    }
}
