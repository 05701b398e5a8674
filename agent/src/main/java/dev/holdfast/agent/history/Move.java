package dev.holdfast.agent.history;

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
import java.util.function.Supplier;

/**
 * An instance has become MASTER, or has ceased to be.
 *
 * @param other the router that it heard last in its former state
 * @param silence for how long that one had not been heard
 * @param failing what is wrong with this host; may be empty. It takes a lock, so it is not asked on the event loop
 * @param nanos when, as {@link System#nanoTime()}
 */
public record Move(
        List<VipAddress> addresses,
        boolean taken,
        TransitionReason reason,
        Optional<IpAddress> other,
        Duration silence,
        Supplier<String> failing,
        long nanos) {
    /** What one cause does to many instances within this time is one event. */
    private static final Duration TOGETHER = Duration.ofSeconds(1);

    private static final int MAX_NAMED = 3;

    /** {@return whether it is time to write it down} The host that took an address knows more, so it gets a head start. */
    boolean isDue(long now) {
        return now - nanos >= TOGETHER.multipliedBy(taken ? 1 : 3).toNanos();
    }

    boolean goesWith(Move first) {
        return taken == first.taken && reason == first.reason && nanos - first.nanos < TOGETHER.toNanos();
    }

    /** {@return the facts of moves that go together} */
    static List<Fact> facts(List<Move> moves, String self, Map<InetAddress, String> names, long now) {
        Move move = moves.getFirst();
        List<String> all = moves.stream()
                .flatMap(each -> each.addresses.stream())
                .map(vip -> vip.address().toString())
                .distinct()
                .sorted()
                .toList();
        if (all.isEmpty()) {
            return List.of();
        }
        String what =
                all.size() > MAX_NAMED ? all.getFirst() + " and " + (all.size() - 1) + " more" : String.join(", ", all);
        String key = "address/" + all.getFirst();
        Duration age = Duration.ofNanos(now - move.nanos);
        // IPv6 routers are heard from link-local addresses, so another instance may know the name.
        String other = moves.stream()
                .flatMap(each -> each.other.map(ip -> names.get(ip.toInetAddress())).stream())
                .findFirst()
                .or(() -> move.other.map(IpAddress::toString))
                .orElse("");
        if (move.taken) {
            boolean failover = move.reason == TransitionReason.MASTER_DOWN && !other.isEmpty();
            return List.of(new Fact(
                    Fact.Step.HAPPENS,
                    Event.Kind.ADDRESS_MOVED,
                    key,
                    self + " takes " + what + move.from(other),
                    age,
                    failover ? move.silence : Duration.ZERO,
                    null));
        }
        List<Fact> facts = new ArrayList<>();
        String failing = move.failing.get();
        String why = switch (move.reason) {
            case STOPPED -> "";
            case HIGHER_PRIORITY, HIGHER_ADDRESS -> failing;
            case HANDED_OVER -> "a hand-over";
            default -> failing.isEmpty() ? move.reason.text() : failing;
        };
        if (!why.isEmpty()) {
            facts.add(new Fact(
                    Fact.Step.HAPPENS, Event.Kind.ADDRESS_RELEASED, key, self + " gives up " + what + ": " + why, age));
        }
        if (!other.isEmpty()
                && EnumSet.of(
                                TransitionReason.HIGHER_PRIORITY,
                                TransitionReason.HIGHER_ADDRESS,
                                TransitionReason.HANDED_OVER,
                                TransitionReason.NOT_HEARD)
                        .contains(move.reason)) {
            facts.add(new Fact(
                    Fact.Step.YIELDS, Event.Kind.ADDRESS_MOVED, key, self + " leaves " + what + " to " + other, age));
        }
        return List.copyOf(facts);
    }

    private String from(String host) {
        if (host.isEmpty()) {
            return reason == TransitionReason.MASTER_DOWN ? ": it hears no other holder" : ": " + reason.text();
        }
        return " from " + host
                + switch (reason) {
                    case MASTER_DOWN ->
                        String.format(
                                Locale.ROOT,
                                ", which fell silent; clients waited up to %.1f s",
                                silence.toMillis() / 1e3);
                    case MASTER_RESIGNED -> ", which hands over";
                    case PREEMPTED_LOWER_PRIORITY -> ", which has a lower priority";
                    default -> ": " + reason.text();
                };
    }
}
