package dev.holdfast.agent.failover.track;

import dev.holdfast.config.TrackerKind;
import dev.holdfast.vrrp.policy.RiseFall;
import java.util.Optional;

/**
 * The current status of a tracker, which is a health check that affects the priority of VRRP instances.
 *
 * @param name the tracker's name in the configuration, or "services" for the synthetic tracker with which
 *     {@link Trackers} lowers the priority when another host is better able to serve the VIP
 * @param state UP, DOWN, or UNKNOWN if there is no result yet
 * @param forbidsPreemption whether the latest result keeps the host from taking the VIP from another MASTER
 * @param detail a short description of the latest result; empty before the first check
 */
public record TrackerStatus(
        String name, TrackerKind kind, RiseFall.State state, boolean forbidsPreemption, Optional<String> detail) {
    /** Returns the status of a tracker that has not run yet. */
    static TrackerStatus unknown(String name, TrackerKind kind) {
        return new TrackerStatus(name, kind, RiseFall.State.UNKNOWN, /* forbidsPreemption= */ false, Optional.empty());
    }
}
