package dev.holdfast.swarm.docker;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects that the local Docker daemon wrongly reports itself as the Raft leader. While its disk hangs, a leader
 * cannot step down, and Docker keeps responding from memory long after the other managers have elected a new
 * leader. A real leader receives data from its followers every second, so the detector checks the idle times of
 * the Raft TCP connections.
 *
 * <p>The leader becomes <em>stale</em> after {@link #QUORUM_TIMEOUT} without data from a quorum. It is trusted
 * again after {@link #RECOVERY_TIME} of steady traffic. All state is guarded by this object's lock.
 */
public final class StaleLeaderDetector {
    /** A working leader steps down after 10 to 20 s without a quorum. */
    private static final Duration QUORUM_TIMEOUT = Duration.ofSeconds(15);

    /** The quorum counts as active while its connections have been idle for less than this time. */
    private static final Duration MAX_FRESH_AGE = Duration.ofSeconds(3);

    /**
     * How long the quorum must stay active before a stale leader is trusted again. It exceeds
     * {@link #MAX_FRESH_AGE}, so that a single TCP handshake is not enough.
     */
    private static final Duration RECOVERY_TIME = Duration.ofSeconds(5);

    static final String STALE_LEADER_MESSAGE =
            "Docker reports this node as the leader, but it cannot reach a quorum; the node is isolated, or its disk"
                    + " is stalled";

    private final IntFunction<Collection<Duration>> idleTimes;
    private final LongSupplier clock;

    /**
     * Whether any Raft connection was ever found. Until then nothing is detected, because Docker may run in another
     * network namespace.
     */
    private boolean connectionSeen;

    /** When a quorum last sent data, or when this node last needed no followers. Null before the first poll. */
    private @Nullable Long lastQuorumContactNanos;
    /** The start of the current run of polls that found the quorum active. Null while the quorum is idle. */
    private @Nullable Long activeSinceNanos;

    private boolean stale;

    /**
     * Creates a detector.
     *
     * @param idleTimes returns, for a TCP port, how long ago each host that is connected on that port last sent data
     * @param clock the monotonic clock
     */
    public StaleLeaderDetector(IntFunction<Collection<Duration>> idleTimes, LongSupplier clock) {
        this.idleTimes = idleTimes;
        this.clock = clock;
    }

    /** Returns a detector that never reports a stale leader. */
    static StaleLeaderDetector disabled() {
        return new StaleLeaderDetector(_ -> List.of(), System::nanoTime);
    }

    /**
     * Updates the detector from a poll, and returns whether this node is listed as the leader although it receives
     * no data from a quorum.
     */
    synchronized boolean updateAndCheck(Optional<String> nodeId, List<SwarmNode> nodes) {
        List<Manager> managers =
                nodes.stream().map(SwarmNode::manager).flatMap(Optional::stream).toList();
        long now = clock.getAsLong();
        int followersNeeded = new Quorum(managers.size(), /* votes= */ 1).missingVotes();
        boolean isLeader = nodeId.isPresent()
                && managers.stream()
                        .anyMatch(manager -> manager.leader() && manager.id().equals(nodeId.get()));
        if (followersNeeded == 0 || !isLeader) {
            // If this node is elected or gains a follower later, the followers get the full timeout to connect.
            lastQuorumContactNanos = now;
            stale = false;
            return false;
        }
        List<Duration> followerIdleTimes = managers.stream()
                .map(StaleLeaderDetector::raftPort)
                .distinct()
                .flatMap(port -> idleTimes.apply(port).stream())
                .sorted()
                .toList();
        connectionSeen |= !followerIdleTimes.isEmpty();
        // The quorum is only as active as the most idle of the followers that it needs. A follower without a
        // connection counts as idle for the whole timeout.
        Duration quorumIdleTime = followerIdleTimes.size() < followersNeeded
                ? QUORUM_TIMEOUT
                : followerIdleTimes.get(followersNeeded - 1);
        recordQuorumActivity(quorumIdleTime, now);
        stale = stale ? !hasRecovered(now) : hasQuorumTimedOut(now);
        return stale;
    }

    private void recordQuorumActivity(Duration quorumIdleTime, long now) {
        long contactNanos = now - quorumIdleTime.toNanos();
        if (lastQuorumContactNanos == null || contactNanos - lastQuorumContactNanos > 0) {
            lastQuorumContactNanos = contactNanos;
        }
        boolean active = quorumIdleTime.compareTo(MAX_FRESH_AGE) < 0;
        if (!active) {
            activeSinceNanos = null;
        } else if (activeSinceNanos == null) {
            activeSinceNanos = now;
        }
    }

    private boolean hasRecovered(long now) {
        return activeSinceNanos != null && now - activeSinceNanos >= RECOVERY_TIME.toNanos();
    }

    private boolean hasQuorumTimedOut(long now) {
        return connectionSeen
                && lastQuorumContactNanos != null
                && now - lastQuorumContactNanos >= QUORUM_TIMEOUT.toNanos();
    }

    private static int raftPort(Manager manager) {
        return manager.endpoint().map(Endpoint::port).orElse(Endpoint.SWARM_PORT);
    }
}
