package dev.holdfast.agent.track;

import dev.holdfast.agent.config.TrackerKind;
import dev.holdfast.vrrp.engine.status.LinkState;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Checks whether an interface is up and has a carrier. Each check blocks until the state changes. */
final class InterfaceProbe implements Probe {
    private final String name;
    private final Links interfaces;
    private @Nullable LinkState last;

    InterfaceProbe(String name, Links interfaces) {
        this.name = name;
        this.interfaces = interfaces;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public TrackerKind kind() {
        return TrackerKind.INTERFACE;
    }

    @Override
    public Duration interval() {
        return Duration.ZERO;
    }

    @Override
    public void check(Consumer<ProbeResult> outcome) throws InterruptedException {
        LinkState now = interfaces.awaitChange(name, last);
        last = now;
        outcome.accept(ProbeResult.of(now == LinkState.UP, now.text()));
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof InterfaceProbe probe && name.equals(probe.name);
    }

    @Override
    public int hashCode() {
        return name.hashCode();
    }

    /** The states of this host's interfaces, from the engine's netlink events, so that no tracker has to poll. */
    static final class Links {
        private final Map<String, LinkState> states = new HashMap<>();

        /** Records the new state of an interface. Never blocks for long. */
        synchronized void changed(String name, LinkState state) {
            // Each container start brings new names, so the ones that are gone must not stay.
            states.compute(name, (_, _) -> state == LinkState.ABSENT ? null : state);
            notifyAll();
        }

        /** Waits until the state of an interface differs from the given one. */
        synchronized LinkState awaitChange(String name, @Nullable LinkState previous) throws InterruptedException {
            LinkState now = state(name);
            while (now == previous) {
                wait();
                now = state(name);
            }
            return now;
        }

        private LinkState state(String name) {
            return states.getOrDefault(name, LinkState.ABSENT);
        }
    }
}
