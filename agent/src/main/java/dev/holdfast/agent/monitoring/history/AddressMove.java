package dev.holdfast.agent.monitoring.history;

import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.fsm.TransitionReason;
import dev.holdfast.vrrp.net.IpAddress;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * A VRRP instance on this host has entered or left the MASTER state, so its virtual addresses have moved.
 * {@link HistoryRecorder} batches simultaneous moves and turns them into history events.
 *
 * @param taken true if this host took the addresses, false if it released them
 * @param peerAddress the router from which the instance last received an advertisement before the transition
 * @param sinceLastAdvert the time since that advertisement
 * @param failingChecks describes this host's failing checks, if any; takes a lock, so it must not be called on the
 *     event loop
 * @param nanos the time of the transition, as {@link System#nanoTime()}
 */
public record AddressMove(
        List<VipAddress> addresses,
        boolean taken,
        TransitionReason reason,
        Optional<IpAddress> peerAddress,
        Duration sinceLastAdvert,
        Supplier<List<String>> failingChecks,
        long nanos) {
    /** Moves with the same cause within this time are recorded as one event. */
    private static final Duration BATCH_WINDOW = Duration.ofSeconds(1);

    /** A release is recorded late, so that the more informative event of the new MASTER comes first. */
    private static final Duration RELEASE_DELAY = Duration.ofSeconds(3);

    private static final int MAX_LISTED_ADDRESSES = 3;

    /** The reasons for leaving MASTER which imply that another router has the addresses now. */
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
            // There is a gap only if a known MASTER has stopped advertising. A planned hand-over leaves no gap.
            boolean failover = first.reason == TransitionReason.MASTER_DOWN && peer.isPresent();
            Duration clientWait = failover ? first.sinceLastAdvert : Duration.ZERO;
            Description text = first.describeTakeOver(self, vipText, peer);
            return List.of(new LocalEvent(
                    LocalEvent.Phase.ONE_OFF,
                    Event.Kind.ADDRESS_MOVED,
                    key,
                    Optional.of(text),
                    age,
                    clientWait,
                    Optional.empty()));
        }
        return first.toReleaseEvents(self, peer, vipText, key, age);
    }

    /** Searches all moves, because an IPv6 instance knows only its peer's link-local address, which has no name. */
    private static Optional<String> findPeerName(List<AddressMove> moves, Map<InetAddress, String> names) {
        return moves.stream()
                .flatMap(move -> move.peerAddress.map(ip -> names.get(ip.toInetAddress())).stream())
                .findFirst();
    }

    /** Returns up to two events: why this host gave up the addresses, and which host has them now. */
    private List<LocalEvent> toReleaseEvents(
            String self, Optional<String> peer, String vipText, String key, Duration age) {
        List<LocalEvent> events = new ArrayList<>();
        describeReleaseCause().ifPresent(cause -> {
            Description text =
                    Description.of(vipText, self + " gives up " + vipText).because(cause);
            events.add(new LocalEvent(LocalEvent.Phase.ONE_OFF, Event.Kind.ADDRESS_RELEASED, key, text, age));
        });
        if (peer.isPresent() && YIELD_REASONS.contains(reason)) {
            Description text = Description.of(vipText, self + " leaves " + vipText + " to " + peer.get());
            events.add(new LocalEvent(LocalEvent.Phase.YIELD, Event.Kind.ADDRESS_MOVED, key, text, age));
        }
        return List.copyOf(events);
    }

    /** Returns why the addresses were released, or empty if the release needs no event of its own. */
    private Optional<String> describeReleaseCause() {
        Optional<String> failures = Optional.of(failingChecks.get())
                .filter(checks -> !checks.isEmpty())
                .map(checks -> String.join("; ", checks));
        return switch (reason) {
            case STOPPED -> Optional.empty();
            case HIGHER_PRIORITY, HIGHER_ADDRESS -> failures;
            case HANDED_OVER -> Optional.of("a hand-over");
            default -> Optional.of(failures.orElse(reason.text()));
        };
    }

    private Description describeTakeOver(String self, String vipText, Optional<String> previousMaster) {
        String title = self + " takes " + vipText + TextFormat.prefixIfPresent(" from ", previousMaster);
        Description text = Description.of(vipText, title);
        if (previousMaster.isEmpty()) {
            return reason == TransitionReason.MASTER_DOWN
                    ? text.and("It hears no other holder.")
                    : text.because(reason.text());
        }
        return switch (reason) {
            case MASTER_DOWN ->
                Description.of(vipText, title + ", which fell silent")
                        .and(String.format(
                                Locale.ROOT, "The address moved in %.1f s.", sinceLastAdvert.toMillis() / 1e3));
            case MASTER_RESIGNED -> Description.of(vipText, title + ", which hands over");
            case PREEMPTED_LOWER_PRIORITY -> Description.of(vipText, title + ", which has a lower priority");
            default -> text.because(reason.text());
        };
    }
}
