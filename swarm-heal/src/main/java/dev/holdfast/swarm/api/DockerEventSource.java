package dev.holdfast.swarm.api;

import dev.holdfast.swarm.core.world.queries.Query;
import java.util.function.Consumer;

/** Docker's event stream, which lets the agent poll right after a change instead of waiting for the next interval. */
public interface DockerEventSource {

    /**
     * Passes each change to the listener, and blocks until the thread is interrupted. A disconnect or reconnect is
     * also reported as a change, because events may have been missed.
     */
    void follow(Consumer<Query.EventType> listener);
}
