package dev.holdfast.vrrp.election;

import dev.holdfast.vrrp.net.IpAddress;

/**
 * An event for a virtual router. The time is passed separately, in nanoseconds of a monotonic clock. The engine calls
 * the router's methods directly; tables, recordings and the simulator use events.
 */
public sealed interface VrrpEvent {
    /** Starts the router, which leaves INIT. */
    record Start() implements VrrpEvent {}

    /**
     * A valid advertisement for this virtual router arrived.
     *
     * @param priority 0..255
     * @param source the sender's address
     * @param intervalNanos the sender's advertisement interval
     */
    record AdvertisementReceived(int priority, IpAddress source, long intervalNanos) implements VrrpEvent {}

    /** The deadline from {@link VirtualRouter#deadlineNanos()} was reached. */
    record TimerExpired() implements VrrpEvent {}

    /**
     * Trackers or an operator changed the effective priority.
     *
     * @param priority 1..255
     */
    record PriorityChanged(int priority) implements VrrpEvent {}

    /**
     * The host can no longer serve the VIPs.
     *
     * @param reason what failed
     */
    record FaultRaised(TransitionReason reason) implements VrrpEvent {}

    /** All faults are cleared. */
    record FaultCleared() implements VrrpEvent {}

    /**
     * The configuration changed.
     *
     * @param settings the new settings
     */
    record Reconfigured(RouterSettings settings) implements VrrpEvent {}

    /** Stops the router immediately. A MASTER resigns and releases the VIPs. */
    record Stop() implements VrrpEvent {}

    /** Stops the router after a handover. */
    record Leave() implements VrrpEvent {}

    /** An operator wants another router to be MASTER. */
    record Handover() implements VrrpEvent {}

    /** During a handover, the successor announced the VIPs to the neighbors. */
    record SuccessorAnnounced() implements VrrpEvent {}

    /** An operator reloaded the configuration, which ends the suspension of preemption after a handover. */
    record ResumePreemption() implements VrrpEvent {}

    /** Calls the router's method that corresponds to this event. */
    default void applyTo(VirtualRouter router, long now) {
        switch (this) {
            case VrrpEvent.Start() -> router.start(now);
            case VrrpEvent.AdvertisementReceived(int priority, IpAddress source, long intervalNanos) ->
                router.advertisementReceived(
                        now, priority, source.family(), source.high(), source.low(), intervalNanos);
            case VrrpEvent.TimerExpired() -> router.timerExpired(now);
            case VrrpEvent.PriorityChanged(int priority) -> router.priorityChanged(now, priority);
            case VrrpEvent.FaultRaised(TransitionReason reason) -> router.faultRaised(now, reason);
            case VrrpEvent.FaultCleared() -> router.faultCleared(now);
            case VrrpEvent.Reconfigured(RouterSettings changed) -> router.reconfigure(now, changed);
            case VrrpEvent.Stop() -> router.stop(now);
            case VrrpEvent.Leave() -> router.leave(now);
            case VrrpEvent.Handover() -> router.handOver(now);
            case VrrpEvent.SuccessorAnnounced() -> router.successorAnnounced(now);
            case VrrpEvent.ResumePreemption() -> router.resumePreemption(now);
        }
    }
}
