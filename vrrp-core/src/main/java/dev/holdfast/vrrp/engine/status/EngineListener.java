package dev.holdfast.vrrp.engine.status;

import dev.holdfast.vrrp.election.TransitionReason;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.RejectReason;
import java.time.Duration;
import java.util.Optional;

/** Receives the engine's events. Its methods are called on the event loop, so they must never block. */
public interface EngineListener {
    /**
     * Called after an instance has changed its state, and has already sent its advertisement and added or removed its
     * VIPs.
     *
     * @param detail supplements the reason in the log, for example "10.0.0.61 has priority 100". It may be empty
     */
    void stateChanged(InstanceSpec instance, VrrpState from, VrrpState to, TransitionReason reason, String detail);

    /**
     * Called after {@link #stateChanged} if the instance has entered or left the MASTER state.
     *
     * @param taken whether the instance is MASTER now
     * @param other the sender of the last advertisement, or empty if none was received in the previous state
     * @param silence the time since that advertisement
     */
    void moved(
            InstanceSpec instance, boolean taken, TransitionReason reason, Optional<IpAddress> other, Duration silence);

    /**
     * Called when a competing MASTER has been silent for a few seconds, and this instance has remained MASTER
     * throughout.
     */
    void rivalGone(InstanceSpec instance);

    /**
     * Called after a MASTER has restored a VIP that had disappeared. The kernel has deleted the routes that used the VIP
     * as their source, and the engine does not restore those.
     */
    void addressesRestored(InstanceSpec instance);

    /** Called after the members of a sync group have changed its state. A group that is removed enters INIT. */
    void groupChanged(String group, VrrpState from, VrrpState to);

    /**
     * Called when a packet was rejected. The calls are rate-limited, but the counters include every packet.
     *
     * @param instance the instance's name, or the interface's name if the packet matches no instance
     * @param detail a description of the packet, which contains no secrets
     */
    void rejected(String instance, RejectReason reason, String detail);

    /** Called when another host has been using one of a MASTER's VIPs for longer than an election takes. */
    void vipConflict(InstanceSpec instance, VipConflict conflict);

    /**
     * Called when a reported conflict has ended, because the other host no longer responds or this one has left MASTER.
     */
    void vipConflictEnded(InstanceSpec instance, VipConflict conflict);

    /**
     * Called when any network interface of this host changes its state. The engine's constructor makes the first calls,
     * which report the existing interfaces.
     */
    void linkChanged(String interfaceName, LinkState state);

    /**
     * Called for an error that needs the operator's attention, such as a failed system call or a VIP that keeps
     * disappearing.
     *
     * @param instance the name of the affected instance
     * @param message a single line
     */
    void error(String instance, String message);
}
