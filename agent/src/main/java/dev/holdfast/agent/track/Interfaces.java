package dev.holdfast.agent.track;

import dev.holdfast.vrrp.engine.status.LinkState;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The states of this host's interfaces, from the engine's netlink events, so that no tracker has to poll. */
public final class Interfaces {
    private final Map<String, LinkState> states = new HashMap<>();

    /** Records the new state of an interface. Never blocks for long. */
    public synchronized void changed(String name, LinkState state) {
        states.put(name, state);
        notifyAll();
    }

    /** Waits until the state of an interface differs from the given one. */
    synchronized LinkState awaitOther(String name, @Nullable LinkState than) throws InterruptedException {
        LinkState now = state(name);
        while (now == than) {
            wait();
            now = state(name);
        }
        return now;
    }

    private LinkState state(String name) {
        return states.getOrDefault(name, LinkState.ABSENT);
    }
}
