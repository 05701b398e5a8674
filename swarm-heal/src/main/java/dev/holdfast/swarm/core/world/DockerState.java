package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The Swarm state of the local Docker daemon, as the regular polls have found it. Part of the {@link World}.
 *
 * @param lastPoll the latest poll. It counts as unchanged for as long as consecutive polls, without a long gap, show
 *     the same {@link SwarmState} and node id, and agree on whether the manager is shutting down
 * @param leaderSeenAt when a poll last showed a leader, or when this agent started if none has
 * @param lastLeaderId the node id of the last leader that this agent observed
 */
public record DockerState(Optional<Timed<PollResult>> lastPoll, Timestamp leaderSeenAt, Optional<String> lastLeaderId) {

    /** A normal shutdown takes up to about 20 s, so wait much longer before treating a manager as stuck. */
    private static final Duration MANAGER_STOP_TIMEOUT = Duration.ofSeconds(90);

    /**
     * The result of one poll.
     *
     * @param dataFolder Docker's data root, once Docker has reported it
     * @param liveRestore whether Docker last reported the {@code live-restore} option, which prevents a Swarm node
     *     from starting
     */
    public record PollResult(SwarmSnapshot snapshot, Optional<String> dataFolder, boolean liveRestore) {

        /** Returns the poll as it would be if the given managers had lost their leader. */
        PollResult withoutLeader(List<Manager> managers) {
            if (snapshot.state() != SwarmState.HAS_LEADER) {
                return this;
            }
            return new PollResult(
                    new SwarmSnapshot(
                            SwarmState.NO_LEADER,
                            /* detail= */ "",
                            /* connectionFault= */ Optional.empty(),
                            snapshot.nodeId(),
                            snapshot.nodeAddress(),
                            managers,
                            /* nodes= */ List.of(),
                            /* cluster= */ Optional.empty(),
                            snapshot.observedNanos(),
                            /* dockerFault= */ Optional.empty(),
                            SwarmSnapshot.LocalState.OTHER),
                    dataFolder,
                    liveRestore);
        }
    }

    /** Returns the latest snapshot, or empty before the first poll. */
    public Optional<SwarmSnapshot> snapshot() {
        return lastPoll.map(poll -> poll.value().snapshot());
    }

    /** Returns the latest snapshot if it shows a leader. */
    public Optional<SwarmSnapshot> snapshotWithLeader() {
        return is(SwarmState.HAS_LEADER) ? snapshot() : Optional.empty();
    }

    /** Returns the latest state, or empty before the first poll. */
    public Optional<SwarmState> state() {
        return snapshot().map(SwarmSnapshot::state);
    }

    public boolean is(SwarmState state) {
        return lastPoll.isPresent() && lastPoll.get().value().snapshot().state() == state;
    }

    /** Returns whether the given node is the last leader that this agent observed. */
    public boolean wasLastLeader(String nodeId) {
        return lastLeaderId.equals(Optional.of(nodeId));
    }

    /** Returns whether this node is the leader and the only manager. */
    public boolean isSoleManager() {
        return snapshot().filter(SwarmSnapshot::isSoleManager).isPresent();
    }

    /** Returns whether this node's manager has hung during shutdown. Such a manager no longer votes. */
    public boolean isManagerStuck() {
        return lastPoll.filter(poll -> poll.value().snapshot().isManagerStopping())
                .filter(poll -> poll.wasUnchangedFor(MANAGER_STOP_TIMEOUT))
                .isPresent();
    }

    /** Returns whether the latest poll is recent. This is false before the first poll and while Docker hangs. */
    public boolean isFresh(Timestamp now) {
        return lastPoll.isPresent() && lastPoll.get().receivedAt().isFresh(SwarmSnapshot.MAX_AGE, now);
    }

    /**
     * Returns whether the observation is a slow poll that started before the latest one and should be ignored. A
     * poll that shows a leader is never ignored, because it must prevent forcing a new cluster.
     */
    boolean isOutdatedPoll(Observation observation) {
        return observation
                .asResultOf(new Query.PollDocker())
                .filter(completed -> lastPoll.isPresent()
                        && completed.requestedAt().isBefore(lastPoll.get().requestedAt())
                        && completed.value().snapshot().state() != SwarmState.HAS_LEADER)
                .isPresent();
    }

    DockerState update(Observation observation) {
        return observation
                .asResultOf(new Query.PollDocker())
                .map(this::withPoll)
                .orElse(this);
    }

    private DockerState withPoll(Observation.QueryCompleted<PollResult> completed) {
        SwarmSnapshot latest = completed.value().snapshot();
        Timestamp since = continuesLastPoll(latest, completed.receivedAt())
                ? lastPoll.get().unchangedSince()
                : completed.receivedAt();
        Timed<PollResult> next = new Timed<>(completed.value(), completed.requestedAt(), completed.receivedAt(), since);
        if (latest.state() == SwarmState.HAS_LEADER) {
            return new DockerState(
                    Optional.of(next), completed.receivedAt(), latest.leader().map(Manager::id));
        }
        return new DockerState(Optional.of(next), leaderSeenAt, lastLeaderId);
    }

    private boolean continuesLastPoll(SwarmSnapshot latest, Timestamp now) {
        // During a long gap between polls, a leader may have come and gone. The exception is a hanging daemon, whose
        // gaps only mean that each poll had to time out.
        boolean uninterrupted = isFresh(now) || is(SwarmState.DOCKER_DOWN);
        return uninterrupted
                && is(latest.state())
                && lastPoll.get().value().snapshot().nodeId().equals(latest.nodeId())
                && lastPoll.get().value().snapshot().isManagerStopping() == latest.isManagerStopping();
    }
}
