package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The Swarm state of the local Docker daemon, as the regular polls have found it. Part of the {@link World}.
 *
 * @param lastPoll the latest poll. It counts as unchanged for as long as consecutive polls, without a long gap, show
 *     the same {@link SwarmState} and node id
 * @param leaderSeenAt when a poll last showed a leader, or when this agent started if none has
 * @param lastLeaderId the node id of the last leader that this agent observed
 */
public record DockerState(@Nullable Timed<PollResult> lastPoll, Timestamp leaderSeenAt, String lastLeaderId) {

    /**
     * The result of one poll.
     *
     * @param dataFolder Docker's data root, once Docker has reported it
     * @param liveRestore whether Docker last reported the {@code live-restore} option, which prevents a Swarm node
     *     from starting
     */
    public record PollResult(SwarmSnapshot snapshot, String dataFolder, boolean liveRestore) {}

    /** Returns the latest snapshot, or empty before the first poll. */
    public @Nullable SwarmSnapshot snapshot() {
        return lastPoll == null ? null : lastPoll.value().snapshot();
    }

    /** Returns the latest snapshot if it shows a leader. */
    public Optional<SwarmSnapshot> snapshotWithLeader() {
        return is(SwarmState.HAS_LEADER) ? Optional.ofNullable(snapshot()) : Optional.empty();
    }

    /** Returns the latest state, or empty before the first poll. */
    public @Nullable SwarmState state() {
        return lastPoll == null ? null : lastPoll.value().snapshot().state();
    }

    public boolean is(SwarmState state) {
        return state() == state;
    }

    /** Returns whether this node is the leader and the only manager. */
    public boolean isSoleManager() {
        return snapshotWithLeader()
                .filter(snapshot ->
                        snapshot.selfIsLeader() && snapshot.managers().size() == 1)
                .isPresent();
    }

    /** Returns whether the latest poll is recent. This is false before the first poll and while Docker hangs. */
    public boolean isFresh(Timestamp now) {
        return lastPoll != null && lastPoll.receivedAt().isFresh(SwarmSnapshot.MAX_AGE, now);
    }

    /**
     * Returns whether the observation is a slow poll that started before the latest one and should be ignored. A
     * poll that shows a leader is never ignored, because it must prevent forcing a new cluster.
     */
    boolean isOutdatedPoll(Observation observation) {
        return observation
                .asResultOf(new Query.PollDocker())
                .filter(completed -> lastPoll != null
                        && completed.requestedAt().isBefore(lastPoll.requestedAt())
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
        Timestamp since =
                continuesLastPoll(latest, completed.receivedAt()) ? lastPoll.unchangedSince() : completed.receivedAt();
        Timed<PollResult> next = new Timed<>(completed.value(), completed.requestedAt(), completed.receivedAt(), since);
        if (latest.state() == SwarmState.HAS_LEADER) {
            return new DockerState(
                    next,
                    completed.receivedAt(),
                    latest.leader().map(Manager::id).orElse(""));
        }
        return new DockerState(next, leaderSeenAt, lastLeaderId);
    }

    private boolean continuesLastPoll(SwarmSnapshot latest, Timestamp now) {
        // During a long gap between polls, a leader may have come and gone. A hanging daemon is the exception:
        // there the gaps are just the timeouts of the polls.
        boolean uninterrupted = isFresh(now) || is(SwarmState.DOCKER_DOWN);
        return uninterrupted
                && is(latest.state())
                && lastPoll.value().snapshot().nodeId().equals(latest.nodeId());
    }
}
