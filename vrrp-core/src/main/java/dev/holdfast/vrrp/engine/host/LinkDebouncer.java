package dev.holdfast.vrrp.engine.host;

import dev.holdfast.vrrp.engine.spec.LinkDelay;
import dev.holdfast.vrrp.engine.status.LinkState;
import java.util.HashMap;
import java.util.Map;

/** Delays each change of a link's state until it has lasted for its {@link LinkDelay}. All times are in nanoseconds. */
public final class LinkDebouncer {
    /** A link's state is reported as {@code shown} before {@code untilNanos}, and as {@code actual} from then on. */
    private record Change(LinkState actual, LinkState shown, long untilNanos) {
        static Change settled(LinkState state) {
            return new Change(state, state, Long.MAX_VALUE);
        }
    }

    private final Map<String, Change> links = new HashMap<>();
    private Map<String, LinkDelay> delays = Map.of();
    private long deadlineNanos = Long.MAX_VALUE;

    /** Sets the delays. They only apply to later changes, so a link that is up at startup is usable immediately. */
    public void configure(Map<String, LinkDelay> byName) {
        delays = byName;
    }

    /** Updates the actual states of all links. Call this after each change, and at {@link #deadlineNanos}. */
    void update(long now, Map<String, LinkState> actual) {
        links.keySet().retainAll(actual.keySet());
        actual.forEach((name, state) -> {
            Change change = links.getOrDefault(name, Change.settled(LinkState.ABSENT));
            if (change.actual() != state) {
                change = beginChange(now, change.shown(), state, delays.getOrDefault(name, LinkDelay.NONE));
            }
            links.put(name, change.untilNanos() <= now ? Change.settled(state) : change);
        });
        deadlineNanos =
                links.values().stream().mapToLong(Change::untilNanos).min().orElse(Long.MAX_VALUE);
    }

    private static Change beginChange(long now, LinkState from, LinkState to, LinkDelay delay) {
        if (from != LinkState.UP && to == LinkState.UP) {
            return new Change(to, LinkState.COMING_UP, now + delay.up().toNanos());
        }
        // A link that is administratively down has lost its routes, so that change is never delayed.
        return from == LinkState.UP && to == LinkState.NO_CARRIER
                ? new Change(to, from, now + delay.down().toNanos())
                : Change.settled(to);
    }

    /** Returns a link's effective state, given its actual state. */
    LinkState state(String name, LinkState actual) {
        Change change = links.get(name);
        return change != null && change.actual() == actual ? change.shown() : actual;
    }

    /** Returns when the next delay ends, or {@link Long#MAX_VALUE} for never. */
    public long deadlineNanos() {
        return deadlineNanos;
    }
}
