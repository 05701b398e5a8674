package dev.holdfast.vrrp.engine.status;

import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.fsm.TransitionReason;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.RejectReason;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * One instance at one moment, for status and metrics.
 *
 * @param spec its configuration
 * @param state its state
 * @param since when it entered that state (wall clock)
 * @param reason why it did
 * @param effectivePriority 1..255, what advertisements carry
 * @param masterAddress who was last heard as MASTER, this host's own address while MASTER
 * @param masterPriority the priority last heard from the MASTER, 0..255
 * @param heldAddresses the virtual addresses that are on the interface now
 * @param faults what keeps it in FAULT, as text; empty in the other states
 * @param advertisementsSent since the instance was made
 * @param advertisementsReceived accepted ones
 * @param resignationsSent sent advertisements with priority 0
 * @param resignationsReceived accepted advertisements with priority 0
 * @param rejected refused datagrams by reason; reasons never seen may be absent
 * @param rejectedSenders whose advertisements are refused now
 * @param conflicts who else holds its addresses now, while it is MASTER
 * @param conflictsFound how many such conflicts there were so far
 * @param clock the difference to the clock of a host that is heard now, if it is too large for signed advertisements
 * @param rival another router whose advertisements arrive although this one is MASTER; for ten minutes more if it then resigns
 * @param lastSigner who last sent a valid signature, since the keys changed
 * @param transitions how often each state was entered
 */
public record InstanceStatus(
        InstanceSpec spec,
        VrrpState state,
        Instant since,
        TransitionReason reason,
        int effectivePriority,
        Optional<IpAddress> masterAddress,
        int masterPriority,
        List<VipAddress> heldAddresses,
        List<String> faults,
        long advertisementsSent,
        long advertisementsReceived,
        long resignationsSent,
        long resignationsReceived,
        Map<RejectReason, Long> rejected,
        List<RejectedSender> rejectedSenders,
        List<VipConflict> conflicts,
        long conflictsFound,
        Optional<ClockDifference> clock,
        Optional<IpAddress> rival,
        Optional<IpAddress> lastSigner,
        Map<VrrpState, Long> transitions) {
    public InstanceStatus {
        heldAddresses = List.copyOf(heldAddresses);
        faults = List.copyOf(faults);
        rejected = Map.copyOf(rejected);
        rejectedSenders = List.copyOf(rejectedSenders);
        conflicts = List.copyOf(conflicts);
        transitions = Map.copyOf(transitions);
    }

    /**
     * A host whose advertisements an instance refuses now. It may hold the same addresses, since neither hears the other.
     *
     * @param host where they come from
     * @param reason why the latest was refused
     */
    public record RejectedSender(IpAddress host, RejectReason reason) {}

    /**
     * A clock difference for which the signed advertisements of another host are refused.
     *
     * @param host the sender
     * @param secondsAhead how far its clock is ahead; negative: behind
     */
    public record ClockDifference(IpAddress host, int secondsAhead) {
        /** {@code the clock of 10.0.0.61 is 3600 s ahead of this host's}; a time in the past may also be a replay. */
        @Override
        public String toString() {
            return "the clock of " + host + " is " + Math.abs((long) secondsAhead) + " s "
                    + (secondsAhead > 0
                            ? "ahead of this host's"
                            : "behind this host's, or old advertisements are being replayed");
        }
    }
}
