package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import org.jspecify.annotations.Nullable;

/**
 * What the rules know of the promises.
 *
 * @param denial null unless the last vote since the leader was lost has failed
 */
public record Votes(Promises promises, @Nullable Denial denial) {
    static final Votes NONE = new Votes(new Promises(true, 0, "", null), null);

    /**
     * What is on disk.
     *
     * @param calledEpoch that of this agent's last force, on {@code calledNode}; 0 if there was none
     * @param holder the other agent that got the last open promise, and when
     */
    public record Promises(
            boolean readable,
            long calledEpoch,
            String calledNode,
            @Nullable Timed<String> holder) {
        long epochOf(String nodeId) {
            return calledNode.equals(nodeId) ? calledEpoch : 0;
        }
    }

    /** Why a force could not begin, and when to try again: the agents did not agree, or its watchdog did not start. */
    public record Denial(Plan.Refuse why, Moment until) {}

    Votes after(Observation seen, World world) {
        return switch (seen) {
            case Observation.Promised(Promises next) -> new Votes(next, denial);
            case Observation.Voted voted -> new Votes(promises, voted.denial());
            default ->
                denial != null
                                && (world.hasLeader()
                                        || (world.settings().heal().mode() != HealMode.QUORUM
                                                && denial.why().reason() != Reason.NO_PIN_WATCHDOG))
                        ? new Votes(promises, null)
                        : this;
        };
    }
}
