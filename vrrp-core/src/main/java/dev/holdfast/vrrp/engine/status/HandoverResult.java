package dev.holdfast.vrrp.engine.status;

import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.net.IpAddress;
import java.time.Duration;
import java.util.Optional;

/**
 * The result of a handover.
 *
 * @param instance the instance's name
 * @param state the instance's state after the handover
 * @param successor the new MASTER, or empty if the handover did not succeed
 * @param took the time from the request to the successor's first advertisement, or to the failure
 */
public record HandoverResult(
        String instance, Outcome outcome, VrrpState state, Optional<IpAddress> successor, Duration took) {
    /** How a handover can end. */
    public enum Outcome {
        /** Another host is MASTER, and this host has released the VIPs. */
        HANDED_OVER,
        /** No other host took over, so this host is still MASTER. */
        NO_SUCCESSOR,
        /** There was nothing to hand over: the instance was not MASTER. */
        NOT_MASTER,
        /** This host is the address owner, so its addresses cannot move. */
        OWN_ADDRESSES,
        /** A fault, a shutdown or a long stall of this host interrupted the handover. */
        INTERRUPTED
    }

    /** Returns the result of a handover that could not begin. */
    public static HandoverResult refused(String instance, Outcome outcome, VrrpState state) {
        return new HandoverResult(instance, outcome, state, Optional.empty(), Duration.ZERO);
    }
}
