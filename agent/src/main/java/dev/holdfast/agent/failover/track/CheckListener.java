package dev.holdfast.agent.failover.track;

import dev.holdfast.config.TrackerKind;
import java.time.Duration;

/**
 * Receives the duration and result of each health check that {@link Trackers} runs, for metrics. Interface and
 * Swarm trackers are not reported, because they wait for events instead of running checks.
 */
@FunctionalInterface
public interface CheckListener {
    /** Called on the tracker's thread, after the result has taken effect. Must return quickly. */
    void onCheckCompleted(TrackerKind kind, String name, boolean success, Duration duration);
}
