package dev.holdfast.vrrp.engine.status;

import dev.holdfast.vrrp.election.TransitionReason;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.RejectReason;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A snapshot of an instance, for the status and the metrics. Its counters start when the instance is created.
 *
 * @param since when the instance entered its state
 * @param reason why the instance entered its state
 * @param effectivePriority the priority with the trackers' weights applied, 1..255
 * @param masterAddress the source address of the last known MASTER, which may be this host
 * @param masterPriority the last known priority of the MASTER, 0..255
 * @param heldAddresses the VIPs that are currently on their interfaces
 * @param faults the reasons that keep the instance in FAULT, if any
 * @param advertisementsReceived the number of accepted advertisements
 * @param resignationsSent the number of sent advertisements with priority 0
 * @param resignationsReceived the number of accepted advertisements with priority 0
 * @param rejected the number of rejected packets by reason, without zero counts
 * @param rejectedSenders the hosts whose advertisements are currently being rejected
 * @param conflicts the other hosts that currently use this MASTER's VIPs
 * @param conflictsFound the total number of conflicts
 * @param clock a current clock difference that causes signed advertisements to be rejected
 * @param rival another router that is advertising although this one is MASTER. It is reported for ten more minutes
 *     after it resigns
 * @param lastSigner the last sender of a valid signature since the keys were changed
 * @param transitions how often the instance has entered each state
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
     * A host whose advertisements are being rejected. The two hosts cannot elect a MASTER, so both may have the VIPs.
     *
     * @param host the source address of the advertisements
     * @param reason why the latest one was rejected
     */
    public record RejectedSender(IpAddress host, RejectReason reason) {}

    /**
     * A clock difference that causes another host's signed advertisements to be rejected.
     *
     * @param host the source address of the advertisements
     * @param secondsAhead how far that host's clock is ahead or, if negative, behind
     */
    public record ClockDifference(IpAddress host, int secondsAhead) {
        /** Describes the difference, for example {@code the clock of 10.0.0.61 is 3600 s ahead of this host's}. */
        @Override
        public String toString() {
            return "the clock of " + host + " is " + Math.abs((long) secondsAhead) + " s "
                    + (secondsAhead > 0
                            ? "ahead of this host's"
                            : "behind this host's, or old advertisements are being replayed");
        }
    }
}
