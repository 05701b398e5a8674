package dev.holdfast.agent.monitoring.history;

import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.vrrp.election.TransitionReason;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * A VRRP instance on this host has entered or left the MASTER state, so its VIPs have moved. {@link HistoryRecorder}
 * batches simultaneous moves and turns them into history events.
 *
 * @param taken true if this host took over the VIPs, false if it released them
 * @param peerAddress the router from which the instance last received an advertisement before the transition
 * @param sinceLastAdvertisement the time since that advertisement
 * @param failingChecks describes this host's failing checks, if any; takes a lock, so it must not be called on the
 *     event loop
 * @param nanos the time of the transition, as {@link System#nanoTime()}
 */
public record AddressMove(
        List<VipAddress> addresses,
        boolean taken,
        TransitionReason reason,
        Optional<IpAddress> peerAddress,
        Duration sinceLastAdvertisement,
        Supplier<List<String>> failingChecks,
        long nanos) {
    /** Moves with the same cause within this time are recorded as one event. */
    private static final Duration BATCH_WINDOW = Duration.ofSeconds(1);

    /** A release is recorded late, so that the more informative event of the new MASTER comes first. */
    private static final Duration RELEASE_DELAY = Duration.ofSeconds(3);

    private static final int MAX_LISTED_ADDRESSES = 3;

    /**
     * The reasons for leaving MASTER which imply that another router has the VIPs now. {@code NOT_HEARD} means that
     * this host could not send its advertisements, and stepped down when it received one from another MASTER.
     */
    private static final Set<TransitionReason> YIELD_REASONS = EnumSet.of(
            TransitionReason.HIGHER_PRIORITY,
            TransitionReason.HIGHER_ADDRESS,
            TransitionReason.HANDED_OVER,
            TransitionReason.NOT_HEARD);

    /** Returns whether this move has been queued for long enough to be recorded. */
    boolean isDue(long nowNanos) {
        Duration delay = taken ? BATCH_WINDOW : RELEASE_DELAY;
        return nowNanos - nanos >= delay.toNanos();
    }

    boolean isInBatchOf(AddressMove first) {
        return taken == first.taken && reason == first.reason && nanos - first.nanos < BATCH_WINDOW.toNanos();
    }

    /**
     * Converts one batch of moves into history events.
     *
     * @param self the name of this host
     * @param names the names of the other hosts, by address
     * @param now the current {@link System#nanoTime()}
     */
    static List<LocalEvent> toEvents(List<AddressMove> moves, String self, Map<InetAddress, String> names, long now) {
        AddressMove first = moves.getFirst();
        List<String> vips = moves.stream()
                .flatMap(move -> move.addresses.stream())
                .map(vip -> vip.address().toString())
                .distinct()
                .sorted()
                .toList();
        if (vips.isEmpty()) {
            return List.of();
        }
        String vipText = vips.size() > MAX_LISTED_ADDRESSES
                ? vips.getFirst() + " and " + (vips.size() - 1) + " more"
                : String.join(", ", vips);
        String key = "address/" + vips.getFirst();
        Duration age = Duration.ofNanos(now - first.nanos);
        Optional<String> peer = findPeerName(moves, names).or(() -> first.peerAddress.map(IpAddress::toString));
        if (first.taken) {
            // There is a gap only if a known MASTER has stopped advertising. A planned handover leaves no gap.
            boolean failover = first.reason == TransitionReason.MASTER_DOWN && peer.isPresent();
            Duration clientWait = failover ? first.sinceLastAdvertisement : Duration.ZERO;
            Description text = first.describeFailover(self, vipText, peer);
            return List.of(new LocalEvent(
                    LocalEvent.Phase.ONE_OFF,
                    Event.Kind.VIP_MOVED,
                    key,
                    Optional.of(text),
                    age,
                    clientWait,
                    Optional.empty()));
        }
        return first.toReleaseEvents(self, peer, vipText, key, age);
    }

    /**
     * Returns the name of the other router. All moves are searched, because an IPv6 instance knows only its peer's
     * link-local address, which has no name.
     */
    private static Optional<String> findPeerName(List<AddressMove> moves, Map<InetAddress, String> names) {
        return moves.stream()
                .flatMap(move -> move.peerAddress.map(ip -> names.get(ip.toInetAddress())).stream())
                .findFirst();
    }

    /** Returns up to two events: why this host gave up the VIPs, and which host has them now. */
    private List<LocalEvent> toReleaseEvents(
            String self, Optional<String> peer, String vipText, String key, Duration age) {
        List<LocalEvent> events = new ArrayList<>();
        describeReleaseCause().ifPresent(cause -> {
            Description text =
                    Description.of(vipText, self + " released " + vipText).because(cause);
            events.add(new LocalEvent(LocalEvent.Phase.ONE_OFF, Event.Kind.VIP_RELEASED, key, text, age));
        });
        if (peer.isPresent() && YIELD_REASONS.contains(reason)) {
            Description text = Description.of(vipText, self + " yielded " + vipText + " to " + peer.get());
            events.add(new LocalEvent(LocalEvent.Phase.YIELD, Event.Kind.VIP_MOVED, key, text, age));
        }
        return List.copyOf(events);
    }

    /** Returns why the VIPs were released, or empty if the release needs no event of its own. */
    private Optional<String> describeReleaseCause() {
        Optional<String> failures = Optional.of(failingChecks.get())
                .filter(checks -> !checks.isEmpty())
                .map(checks -> String.join("; ", checks));
        return switch (reason) {
            case STOPPED -> Optional.empty();
            case HIGHER_PRIORITY, HIGHER_ADDRESS -> failures;
            case HANDED_OVER -> Optional.of(failures.orElse("a handover was requested"));
            default -> Optional.of(failures.orElse(reason.text()));
        };
    }

    private Description describeFailover(String self, String vipText, Optional<String> previousMaster) {
        if (previousMaster.isEmpty()) {
            Description text = Description.of(vipText, self + " became MASTER for " + vipText);
            return reason == TransitionReason.MASTER_DOWN
                    ? text.and("No other host was advertising it.")
                    : text.because(reason.text());
        }
        String previous = previousMaster.get();
        Description takeover = Description.of(vipText, self + " took over " + vipText + " from " + previous);
        return switch (reason) {
            case MASTER_DOWN ->
                Description.of(
                        vipText,
                        vipText + " failed over from " + previous + " to " + self + " in "
                                + TextFormat.preciseSeconds(sinceLastAdvertisement));
            case MASTER_RESIGNED -> Description.of(vipText, previous + " handed " + vipText + " over to " + self);
            case PREEMPTED_LOWER_PRIORITY -> takeover.because(previous + " has a lower priority");
            default -> takeover.because(reason.text());
        };
    }
}
