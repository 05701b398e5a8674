package dev.holdfast.swarm.api;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.OverlayOutcome;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The operations on this host that self-healing needs besides the Docker API: processes, TCP connections and network
 * interfaces. Methods may block, but always time out.
 */
public interface HostGateway {

    /** Runs the command that restarts the Docker daemon, with a timeout of two minutes. */
    @Mutating
    ApiReply<String> restartDocker(List<String> command);

    /**
     * Runs the fence check with a manager's host name and IP address as its last arguments, with a timeout of 30 seconds.
     * Returns empty if it confirms that the host is powered off, and otherwise how the command ended.
     */
    Optional<String> runFenceCheck(List<String> command, String name, String address);

    /** Returns whether a TCP connection to the manager is stalled, meaning that it has retransmitted several times. */
    boolean hasStalledConnection(Endpoint manager);

    /** Resets the stalled connections to the manager, and no others. */
    @Mutating
    ApiReply<String> resetStalledConnections(Endpoint manager);

    /**
     * Returns whether connections to a published port of this host end up at the <em>placeholder</em>, the socket that
     * Docker opens only to reserve the port. That happens when Docker's firewall rules are missing.
     *
     * @param inMesh true for a port of the ingress routing mesh, and false for a port that is published in host mode
     */
    boolean endsAtPlaceholder(Endpoint local, boolean inMesh);

    /** Tests the overlay network by exchanging packets with another agent at its node's Swarm address. */
    OverlayOutcome probeOverlay(String agent, String address);

    /** Returns the names of the network interfaces that are down, by interface index. */
    Map<Integer, String> listDownLinks();

    /** Deletes the network interface with this index. */
    @Mutating
    ApiReply<String> removeLink(int index);

    /**
     * Blocks an address from a TCP port of this host with a routing rule, unless it is blocked already. Returns why the rule
     * has not taken effect, if it has not.
     */
    @Mutating
    Optional<String> block(Quarantine.Block block);

    /** Removes every rule of a {@link #block}. Returns why that has failed, if it has. */
    @Mutating
    Optional<String> unblock(Quarantine.Block block);

    /** Tries {@link #block} on an address that no host has, and returns why it does not work, if it does not. */
    Optional<String> findBlockingObstacle();

    /** Starts a {@link Watchdog} without waiting for it to become ready. */
    @Mutating
    Watchdog startDataWatchdog() throws IOException;

    /** A separate process that pins services and pauses absent nodes if the agent dies while it forces a new cluster. */
    interface Watchdog extends AutoCloseable {
        /** Waits until the process is ready. Throws if it fails to start or takes over a minute. */
        void awaitReady() throws IOException;

        /** Hands the pins to the process, immediately before the agent forces. Throws if the process has exited. */
        void arm(List<Operation.ServicePin> pins);

        /** Stops the process unless it is armed. An armed process exits by itself. */
        @Override
        void close();
    }
}
