package dev.holdfast.vrrp.engine.host;

import dev.holdfast.vrrp.engine.spec.LinkDelay;
import dev.holdfast.vrrp.engine.status.LinkState;
import java.util.HashMap;
import java.util.Map;

/** Holds back changes of links until they have lasted for their {@link LinkDelay}. Pure; times in nanoseconds. */
public final class LinkDebouncer {
    /** A link counts as {@code shown} until then, and as {@code actual} afterwards. */
    private record Change(LinkState actual, LinkState shown, long untilNanos) {
        static Change settled(LinkState state) {
            return new Change(state, state, Long.MAX_VALUE);
        }
    }

    private final Map<String, Change> links = new HashMap<>();
    private Map<String, LinkDelay> delays = Map.of();
    private long deadlineNanos = Long.MAX_VALUE;

    /** Sets the delays for changes from now on. So a link that is up at the start counts at once. */
    public void configure(Map<String, LinkDelay> byName) {
        delays = byName;
    }

    /** Takes the kernel's states of all links. Call it after each change, and at {@link #deadlineNanos}. */
    void update(long now, Map<String, LinkState> actual) {
        links.keySet().retainAll(actual.keySet());
        actual.forEach((name, state) -> {
            Change change = links.getOrDefault(name, Change.settled(LinkState.ABSENT));
            if (change.actual() != state) {
                change = begin(now, change.shown(), state, delays.getOrDefault(name, LinkDelay.NONE));
            }
            links.put(name, change.untilNanos() <= now ? Change.settled(state) : change);
        });
        deadlineNanos =
                links.values().stream().mapToLong(Change::untilNanos).min().orElse(Long.MAX_VALUE);
    }

    private static Change begin(long now, LinkState from, LinkState to, LinkDelay delay) {
        if (from != LinkState.UP && to == LinkState.UP) {
            return new Change(to, LinkState.COMING_UP, now + delay.up().toNanos());
        }
        // A link that was set down has lost its routes, so that counts at once.
        return from == LinkState.UP && to == LinkState.NO_CARRIER
                ? new Change(to, from, now + delay.down().toNanos())
                : Change.settled(to);
    }

    /** The state that counts for a link in that actual state. */
    LinkState state(String name, LinkState actual) {
        Change change = links.get(name);
        return change != null && change.actual() == actual ? change.shown() : actual;
    }

    /** When the next delay ends; {@link Long#MAX_VALUE}: none is running. */
    public long deadlineNanos() {
        return deadlineNanos;
    }
}
