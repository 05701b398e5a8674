package dev.holdfast.vrrp.engine.status;

import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.net.IpAddress;
import java.time.Duration;
import java.util.Optional;

/**
 * The result of a handover.
 *
 * @param instance the instance's name
 * @param outcome how it ended
 * @param state what the instance is now
 * @param successor who is MASTER now; empty unless handed over
 * @param took from the request until the successor was heard, or until it ended otherwise
 */
public record HandoverResult(
        String instance, Outcome outcome, VrrpState state, Optional<IpAddress> successor, Duration took) {
    /** How a handover can end. */
    public enum Outcome {
        /** Another host is MASTER, and the addresses are gone from this one. */
        HANDED_OVER,
        /** No other host took over; this one is still MASTER and kept its addresses. */
        NO_SUCCESSOR,
        /** There was nothing to hand over: the instance was not MASTER. */
        NOT_MASTER,
        /** The addresses are this host's own and can't leave it. */
        OWN_ADDRESSES,
        /** A fault, a stop or a long stall of this host came in between. */
        INTERRUPTED
    }

    /** The result of a handover that did not start. */
    public static HandoverResult refused(String instance, Outcome outcome, VrrpState state) {
        return new HandoverResult(instance, outcome, state, Optional.empty(), Duration.ZERO);
    }
}
