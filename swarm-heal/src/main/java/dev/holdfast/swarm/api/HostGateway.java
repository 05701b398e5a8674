package dev.holdfast.swarm.api;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.plan.Call;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** What healing needs of this host besides Docker's API. Methods may block, but never for ever. */
public interface HostGateway {

    /** Runs the command that restarts the engine, for two minutes at most. */
    @Changes
    ApiReply<String> restartEngine(List<String> command);

    /** {@return whether a connection to the manager has sent the same data several times} */
    boolean isStalled(Endpoint manager);

    /** Resets the stalled connections to the manager, and no others. */
    @Changes
    ApiReply<String> reset(Endpoint manager);

    /** {@return the names of the links that are down, by index} */
    Map<Integer, String> linksDown();

    @Changes
    ApiReply<String> removeLink(int index);

    /**
     * Starts the process that makes a force's pins if the agent does not, without waiting for it.
     */
    @Changes
    Watchdog startPinWatchdog() throws IOException;

    /** A process that outlives the agent. */
    interface Watchdog extends AutoCloseable {
        /** Waits until it has loaded its code. Throws if that fails, or takes over a minute. */
        default void awaitReady() throws IOException {}

        /** Says that the force is sent now. Throws if the process has ended. */
        void arm(List<Call.Tie> pins);

        /** Ends it, unless it is armed. Then it ends by itself. */
        @Override
        default void close() {}
    }
}
