package dev.holdfast.swarm.api;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.OverlayOutcome;
import dev.holdfast.swarm.core.plan.Operation;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * The operations on this host that healing needs besides the Docker API: processes, TCP connections and network
 * interfaces. Methods may block, but always time out.
 */
public interface HostGateway {

    /** Runs the command that restarts the Docker daemon, with a timeout of two minutes. */
    @Mutating
    ApiReply<String> restartDocker(List<String> command);

    /** Returns whether a TCP connection to the manager is stalled, meaning that it has retransmitted several times. */
    boolean hasStalledConnection(Endpoint manager);

    /** Resets the stalled connections to the manager, and no others. */
    @Mutating
    ApiReply<String> resetStalledConnections(Endpoint manager);

    /**
     * Returns whether connections to a published port of this host end at the socket with which Docker reserves it.
     *
     * @param inMesh whether the port is in the ingress mesh, and not in host mode
     */
    default boolean endsAtPlaceholder(Endpoint local, boolean inMesh) {
        return false;
    }

    /** Exchanges test packets of the overlay networks with another agent, at its address in the Swarm. */
    default OverlayOutcome probeOverlay(String agent, String address) {
        return OverlayOutcome.UNTESTED;
    }

    /** Returns the names of the network interfaces that are down, by interface index. */
    Map<Integer, String> listDownLinks();

    /** Deletes the network interface with this index. */
    @Mutating
    ApiReply<String> removeLink(int index);

    /** Starts a {@link Watchdog} without waiting for it to become ready. */
    @Mutating
    Watchdog startPinWatchdog() throws IOException;

    /** A separate process that pins services if the agent dies while it forces a new cluster. */
    interface Watchdog extends AutoCloseable {
        /** Waits until the process is ready. Throws if it fails to start or takes over a minute. */
        default void awaitReady() throws IOException {}

        /** Hands the pins to the process, immediately before the force is sent. Throws if the process has exited. */
        void arm(List<Operation.ServicePin> pins);

        /** Stops the process unless it is armed. An armed process exits by itself. */
        @Override
        default void close() {}
    }
}
