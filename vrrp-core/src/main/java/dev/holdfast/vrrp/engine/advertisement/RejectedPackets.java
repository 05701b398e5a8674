package dev.holdfast.vrrp.engine.advertisement;

import dev.holdfast.vrrp.engine.raw.ReceivedDatagram;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.status.EngineListener;
import dev.holdfast.vrrp.engine.status.InstanceStatus.ClockDifference;
import dev.holdfast.vrrp.engine.status.InstanceStatus.RejectedSender;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.RejectReason;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Counts the packets that an instance rejects, remembers their senders, and reports them subject to a rate limit. A
 * packet that is not reported allocates no memory, so that a flood causes no garbage collection.
 */
final class RejectedPackets {
    private final EngineListener listener;
    private final RejectCounter counter = new RejectCounter();
    private final RejectedSenders senders = new RejectedSenders();

    private @Nullable ClockDifference clockDifference;
    private long clockDifferenceAtNanos;

    RejectedPackets(EngineListener listener) {
        this.listener = listener;
    }

    /** Records a packet. For HMAC_STALE, call {@link #recordClockDifference} first, because the report includes it. */
    void record(long now, RejectReason reason, ReceivedDatagram datagram, InstanceSpec spec) {
        senders.remember(now, reason, datagram.sourceHigh(), datagram.sourceLow());
        if (counter.count(reason, now)) {
            listener.rejected(spec.name(), reason, describe(reason, datagram, spec.family()));
        }
    }

    private String describe(RejectReason reason, ReceivedDatagram datagram, IpFamily family) {
        String from = "from " + new IpAddress(family, datagram.sourceHigh(), datagram.sourceLow());
        return switch (reason) {
            case TTL -> from + ", TTL " + datagram.hopLimit();
            case FOREIGN_ROUTER ->
                from + ", which lists none of this instance's VIPs; give each virtual router a unique ID";
            case HMAC_STALE -> String.valueOf(clockDifference);
            default -> from;
        };
    }

    /** Records how far the clock of the packet's sender is ahead of this host's. */
    void recordClockDifference(long now, int secondsAhead, ReceivedDatagram datagram, IpFamily family) {
        long high = datagram.sourceHigh();
        long low = datagram.sourceLow();
        boolean isUnchanged = clockDifference != null
                && clockDifference.secondsAhead() == secondsAhead
                && clockDifference.host().high() == high
                && clockDifference.host().low() == low;
        if (!isUnchanged) {
            clockDifference = new ClockDifference(new IpAddress(family, high, low), secondsAhead);
        }
        clockDifferenceAtNanos = now;
    }

    Map<RejectReason, Long> counts() {
        return counter.counts();
    }

    List<RejectedSender> sendersWithin(long spanNanos, long now, IpFamily family) {
        return senders.within(spanNanos, now, family);
    }

    Optional<ClockDifference> clockDifferenceWithin(long spanNanos, long now) {
        return now - clockDifferenceAtNanos <= spanNanos ? Optional.ofNullable(clockDifference) : Optional.empty();
    }
}
