package dev.holdfast.agent.failover.track;

import dev.holdfast.config.TrackerKind;
import dev.holdfast.vrrp.engine.status.LinkState;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Checks whether an interface is up and has a carrier. Each check blocks until the state changes. */
final class InterfaceProbe implements Probe {
    private final String name;
    private final LinkStates linkStates;
    private @Nullable LinkState lastState;

    InterfaceProbe(String name, LinkStates linkStates) {
        this.name = name;
        this.linkStates = linkStates;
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
    public void check(Consumer<ProbeResult> onResult) throws InterruptedException {
        LinkState current = linkStates.awaitChange(name, Optional.ofNullable(lastState));
        lastState = current;
        onResult.accept(ProbeResult.of(current == LinkState.UP, current.text()));
    }

    /**
     * Compares only the interface name, so that {@link Trackers} finds the running tracker with a newly built probe.
     */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof InterfaceProbe probe && name.equals(probe.name);
    }

    @Override
    public int hashCode() {
        return name.hashCode();
    }

    /** The current link states, fed by the VRRP engine's netlink events so that no probe has to poll. */
    static final class LinkStates {
        private final Map<String, LinkState> states = new HashMap<>();

        /** Records the new state of an interface. Never blocks for long. */
        synchronized void update(String name, LinkState state) {
            // Remove deleted interfaces, because each container start creates new names and the map would grow
            // forever.
            states.compute(name, (_, _) -> state == LinkState.ABSENT ? null : state);
            notifyAll();
        }

        /**
         * Waits until an interface's state differs from {@code previous}, and returns the new state. If
         * {@code previous} is empty, as on the first check, returns the current state immediately.
         */
        synchronized LinkState awaitChange(String name, Optional<LinkState> previous) throws InterruptedException {
            LinkState current = state(name);
            while (previous.isPresent() && previous.get().equals(current)) {
                wait();
                current = state(name);
            }
            return current;
        }

        private LinkState state(String name) {
            return states.getOrDefault(name, LinkState.ABSENT);
        }
    }
}
