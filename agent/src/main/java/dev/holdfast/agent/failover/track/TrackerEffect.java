package dev.holdfast.agent.failover.track;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.holdfast.config.TrackConfig.TrackerReference;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.vrrp.policy.EffectivePriority.TrackerState;
import dev.holdfast.vrrp.policy.RiseFall;

/**
 * The current effect of one tracker (a health check) on the priority of one VRRP instance.
 *
 * @param tracker the tracker's status
 * @param weight the configured weight for this instance, -254..254; 0 means that a failure is a fault
 * @param points the amount that the tracker currently adds to the priority, before the sum is clamped to 1..254
 * @param fault whether this tracker keeps the instance in FAULT
 */
public record TrackerEffect(@JsonUnwrapped TrackerStatus tracker, int weight, int points, boolean fault) {
    /** Computes the effect. A tracker in state UNKNOWN has none. */
    static TrackerEffect of(TrackerReference tracked, TrackerStatus tracker) {
        if (tracker.state() == RiseFall.State.UNKNOWN) {
            return new TrackerEffect(tracker, tracked.weight(), 0, false);
        }
        TrackerState state = state(tracked, tracker);
        return new TrackerEffect(tracker, tracked.weight(), state.contribution(), state.isFault());
    }

    /** Returns whether this is an HTTP, TCP or DNS check whose failure costs the host its weight. */
    @JsonIgnore
    public boolean isFailingCheck() {
        return tracker.kind() == TrackerKind.CHECK
                && tracker.state() == RiseFall.State.DOWN
                && points < Math.max(weight, 0);
    }

    /** Combines a tracker's status with the weight that an instance gives it, as input for the priority calculation. */
    static TrackerState state(TrackerReference tracked, TrackerStatus tracker) {
        String name = tracker.kind().label() + " " + tracked.name();
        return new TrackerState(name, tracked.weight(), tracked.reverse(), tracker.state() == RiseFall.State.UP);
    }
}
