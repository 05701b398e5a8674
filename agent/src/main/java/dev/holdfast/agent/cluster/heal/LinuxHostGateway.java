package dev.holdfast.agent.cluster.heal;

import dev.holdfast.agent.runtime.script.ScriptResult;
import dev.holdfast.agent.runtime.script.ScriptRunner;
import dev.holdfast.config.script.Command;
import dev.holdfast.config.script.UnsafeScriptPath.ScriptWritePolicy;
import dev.holdfast.swarm.api.HostGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.OverlayOutcome;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import dev.holdfast.swarm.docker.DockerConnection;
import dev.holdfast.swarm.docker.HostCommand;
import dev.holdfast.swarm.docker.OwnContainer;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.probe.HalfOpenSocket;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.netlink.NetlinkClient;
import dev.holdfast.vrrp.engine.netlink.TcpConnections;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs the self-healing operations that go to the operating system instead of Docker's API: restarting the Docker
 * daemon, resetting stalled TCP connections, removing network links, blocking old managers, and starting the {@link DataWatchdogProcess}.
 * It also answers the queries that Docker cannot: about stalled connections, links that are down, and whether published
 * ports and the overlay network work, and it runs the fence check.
 */
public final class LinuxHostGateway implements HostGateway {

    private static final Logger LOG = LoggerFactory.getLogger(LinuxHostGateway.class);

    /** The timeout for restarting Docker, which waits up to 10 s for its containers to stop. */
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(2);

    /** Longer than the 20 s after which the agents of the fence-agents package give up by themselves. */
    private static final Duration FENCE_CHECK_TIMEOUT = Duration.ofSeconds(30);

    /** The timeout for connecting to a port on this host. */
    private static final Duration LOCAL_TIMEOUT = Duration.ofMillis(100);

    private final URI dockerHost;
    private final PortBlocker portBlocker = new PortBlocker(LocalAddresses.ofThisHost());
    private final BiFunction<String, String, OverlayOutcome> overlayProbe;
    private @Nullable DataWatchdogProcess watchdog;

    LinuxHostGateway(URI dockerHost, BiFunction<String, String, OverlayOutcome> overlayProbe) {
        this.overlayProbe = overlayProbe;
        this.dockerHost = dockerHost;
    }

    @Override
    public Watchdog startDataWatchdog() throws IOException {
        // The watchdog of an earlier, failed attempt may still be running.
        if (watchdog != null) {
            watchdog.kill();
        }
        watchdog = DataWatchdogProcess.start(dockerHost);
        return watchdog;
    }

    @Override
    public ApiReply<String> restartDocker(List<String> command) {
        // An agent in a container cannot run the host's commands directly.
        if (OwnContainer.exists()) {
            return HostCommand.restartDocker(new DockerConnection(dockerHost), command, COMMAND_TIMEOUT);
        }
        ScriptResult outcome = run(command, COMMAND_TIMEOUT);
        String commandLine = String.join(" ", command);
        if (outcome.isSuccess()) {
            return new ApiReply.Ok<>(commandLine + " succeeded");
        }
        LOG.warn("Swarm: {} failed: {}", commandLine, outcome.describeWithStderr());
        return new ApiReply.Failed<>(ConnectionFault.COMMAND_FAILED, commandLine + ": " + outcome.describe());
    }

    @Override
    public Optional<String> runFenceCheck(List<String> command, String name, String address) {
        return runFenceCheck(command, name, address, FENCE_CHECK_TIMEOUT);
    }

    static Optional<String> runFenceCheck(List<String> command, String name, String address, Duration timeout) {
        List<String> arguments = new ArrayList<>(command);
        arguments.addAll(List.of(name, address));
        ScriptResult outcome = run(arguments, timeout);
        if (outcome.isSuccess()) {
            return Optional.empty();
        }
        LOG.warn(
                "Swarm: the fence check did not confirm that {} is powered off: {}",
                name,
                outcome.describeWithStderr());
        return Optional.of(outcome.describe());
    }

    private static ScriptResult run(List<String> command, Duration timeout) {
        // The initial value remains only if the thread is interrupted before the command has a result.
        AtomicReference<ScriptResult> result =
                new AtomicReference<>(new ScriptResult.TimedOut(timeout, List.of("interrupted")));
        try {
            ScriptRunner.run(
                    new Command(command),
                    Optional.empty(),
                    ScriptWritePolicy.GROUP,
                    /* mayForce= */ false,
                    timeout,
                    result::set);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return result.get();
    }

    @Override
    public boolean hasStalledConnection(Endpoint manager) {
        Optional<InetAddress> address = manager.address();
        try {
            return address.isPresent()
                    && TcpConnections.stalledTo(new InetSocketAddress(address.get(), manager.port()));
        } catch (SystemCallException e) {
            LOG.debug("Swarm: {}", e.getMessage());
            return false;
        }
    }

    @Override
    public ApiReply<String> resetStalledConnections(Endpoint manager) {
        try {
            return new ApiReply.Ok<>("connections reset: "
                    + TcpConnections.resetStalledTo(new InetSocketAddress(manager.host(), manager.port())));
        } catch (SystemCallException e) {
            return new ApiReply.Failed<>(
                    ConnectionFault.NO_ANSWER, e.getMessage() + "; TCP will retry within two minutes");
        }
    }

    /**
     * Detects that Docker's firewall rules for a published port are missing. Docker reserves each ingress port with a
     * placeholder socket that never accepts a connection ({@code plumbIngressPortsProxy} in Moby), and relies on
     * firewall rules to divert the traffic. Without those rules, the kernel still completes the handshake, so the port
     * looks open although clients hang.
     *
     * <p>This method connects to the port and checks whether the server end of the connection is in this network
     * namespace. For an ingress port, that is enough, because a working one always leads into another namespace. A
     * host-mode port may legitimately end here, at docker-proxy. But docker-proxy accepts its connections, so such a
     * port only counts while connections are waiting in its backlog.
     */
    @Override
    public boolean endsAtPlaceholder(Endpoint local, boolean inMesh) {
        InetSocketAddress server = new InetSocketAddress(local.host(), local.port());
        try {
            boolean mayBePlaceholder =
                    server.getAddress() instanceof Inet4Address && (inMesh || TcpConnections.hasBacklog(server));
            if (!mayBePlaceholder) {
                return false;
            }
            try (Socket socket = HalfOpenSocket.connect(server, LOCAL_TIMEOUT)) {
                return TcpConnections.hasServerEnd(server, (InetSocketAddress) socket.getLocalSocketAddress());
            }
        } catch (IOException | SystemCallException e) {
            // A timeout is no evidence of the placeholder: its backlog may have been full for days, and a connection
            // that the routing mesh forwards to a failed host times out too.
            LOG.debug("Swarm: {}", e.getMessage());
            return false;
        }
    }

    @Override
    public OverlayOutcome probeOverlay(String agent, String address) {
        return overlayProbe.apply(agent, address);
    }

    @Override
    public Map<Integer, String> listDownLinks() {
        Map<Integer, String> down = new HashMap<>();
        NetlinkClient.once(kernel -> kernel.links(link -> {
            if (!link.isUp()) {
                down.put(link.index(), link.name());
            }
        }));
        return down;
    }

    @Override
    public ApiReply<String> removeLink(int index) {
        return NetlinkClient.once(kernel -> {
            int result = kernel.removeLink(index);
            return result == 0
                    ? new ApiReply.Ok<>("deleted")
                    : new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, kernel.describe(result));
        });
    }

    @Override
    public Optional<String> block(Quarantine.Block block) {
        return portBlocker.block(block);
    }

    @Override
    public Optional<String> unblock(Quarantine.Block block) {
        return portBlocker.unblock(block);
    }

    @Override
    public Optional<String> findBlockingObstacle() {
        return portBlocker.findObstacle();
    }
}
