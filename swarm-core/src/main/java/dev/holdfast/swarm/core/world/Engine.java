package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * This host's Docker engine, over time.
 *
 * @param poll the latest; null before the first. It counts as the same while every poll, without a gap, shows the same state and node
 * @param leaderSeen when a leader was last seen, or when this agent started
 * @param lastLeaderId empty if this agent has seen none
 */
public record Engine(@Nullable Timed<Reading> poll, Moment leaderSeen, String lastLeaderId) {

    /**
     * One poll.
     *
     * @param dataFolder empty until the engine has reported it
     * @param liveRestore whether the engine last reported that option, with which it can't start a node
     */
    public record Reading(SwarmSnapshot snapshot, String dataFolder, boolean liveRestore) {}

    /** {@return the latest snapshot; null before the first poll} */
    public @Nullable SwarmSnapshot snapshot() {
        return poll == null ? null : poll.value().snapshot();
    }

    /** {@return the latest snapshot, if it shows a leader} */
    public Optional<SwarmSnapshot> withLeader() {
        return is(SwarmState.HAS_LEADER) ? Optional.ofNullable(snapshot()) : Optional.empty();
    }

    /** {@return the latest state; null before the first poll} */
    public @Nullable SwarmState state() {
        return poll == null ? null : poll.value().snapshot().state();
    }

    public boolean is(SwarmState state) {
        return state() == state;
    }

    /** {@return whether this node leads, and is the only manager} */
    public boolean leadsAlone() {
        return withLeader()
                .filter(seen -> seen.selfIsLeader() && seen.managers().size() == 1)
                .isPresent();
    }

    /** {@return false while the engine hangs, and before the first poll} */
    public boolean isFresh(Moment now) {
        return poll != null && poll.seen().isFresh(SwarmSnapshot.MAX_AGE, now);
    }

    /** {@return whether a later poll has overtaken this one} One that shows a leader counts anyway: it must stop a force. */
    boolean knowsBetter(Observation seen) {
        return seen.answerTo(new Question.Poll())
                .filter(slow -> poll != null
                        && slow.asked().isBefore(poll.asked())
                        && slow.value().snapshot().state() != SwarmState.HAS_LEADER)
                .isPresent();
    }

    Engine after(Observation seen) {
        return seen.answerTo(new Question.Poll()).map(this::polled).orElse(this);
    }

    private Engine polled(Observation.Answered<Reading> answer) {
        SwarmSnapshot latest = answer.value().snapshot();
        // In a gap a leader may have come and gone. Only an engine that hangs is the same after each of its time-outs.
        Moment since = poll != null
                        && is(latest.state())
                        && poll.value().snapshot().nodeId().equals(latest.nodeId())
                        && (isFresh(answer.seen()) || is(SwarmState.DOCKER_DOWN))
                ? poll.since()
                : answer.seen();
        Timed<Reading> next = new Timed<>(answer.value(), answer.asked(), answer.seen(), since);
        return latest.state() == SwarmState.HAS_LEADER
                ? new Engine(
                        next, answer.seen(), latest.leader().map(Manager::id).orElse(""))
                : new Engine(next, leaderSeen, lastLeaderId);
    }
}
