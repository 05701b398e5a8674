package dev.holdfast.vrrp.engine.status;

import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.fsm.TransitionReason;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.RejectReason;
import java.time.Duration;
import java.util.Optional;

/** Receives the engine's events. Called on the event loop: must return at once and never block. */
public interface EngineListener {
    /**
     * An instance changed its state. The actions are already done: the advertisement is sent, the addresses are added
     * or removed.
     *
     * @param instance the instance as it is now
     * @param from the state left
     * @param to the state entered
     * @param reason why
     * @param detail what exactly, for the log ("10.0.0.61 has priority 100"); may be empty
     */
    default void stateChanged(
            InstanceSpec instance, VrrpState from, VrrpState to, TransitionReason reason, String detail) {}

    /**
     * Follows {@link #stateChanged} if the instance has become MASTER, or has ceased to be.
     *
     * @param instance the instance
     * @param taken whether it is MASTER now
     * @param reason why
     * @param other the router that it heard last; empty if it heard none in the state that it left
     * @param silence how long ago that was
     */
    default void moved(
            InstanceSpec instance,
            boolean taken,
            TransitionReason reason,
            Optional<IpAddress> other,
            Duration silence) {}

    /**
     * Another host acted as MASTER too, and has been quiet for some seconds. The instance stayed MASTER all the time.
     *
     * @param instance the instance
     */
    default void rivalGone(InstanceSpec instance) {}

    /**
     * A sync group as a whole changed its state, after its members did.
     *
     * @param group the group's name
     * @param from the state left
     * @param to the state entered; INIT if it was removed
     */
    default void groupChanged(String group, VrrpState from, VrrpState to) {}

    /**
     * A datagram was refused. The engine limits how often it reports this (counters stay exact).
     *
     * @param instance the instance's name, or the interface's where no instance matches
     * @param reason why it was refused
     * @param detail what was seen, without secrets
     */
    default void rejected(String instance, RejectReason reason, String detail) {}

    /**
     * Another host holds a virtual address of an instance that is MASTER here, for more than a moment.
     *
     * @param instance the instance
     * @param conflict the address, and who else holds it
     */
    default void vipConflict(InstanceSpec instance, VipConflict conflict) {}

    /**
     * A conflict is over: the other no longer answers, or this host is no longer MASTER.
     *
     * @param instance the instance
     * @param conflict the conflict reported earlier
     */
    default void vipConflictEnded(InstanceSpec instance, VipConflict conflict) {}

    /**
     * A network interface of this host, used by an instance or not, changed its state. The first calls, from within the
     * engine's constructor, report the existing interfaces.
     *
     * @param interfaceName its name
     * @param state what it is now
     */
    default void linkChanged(String interfaceName, LinkState state) {}

    /**
     * Something on this host needs somebody's attention: a system call refused, an address that keeps vanishing.
     *
     * @param instance the instance it concerns
     * @param message one line
     */
    default void error(String instance, String message) {}
}
