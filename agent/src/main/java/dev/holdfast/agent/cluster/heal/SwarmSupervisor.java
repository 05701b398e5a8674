package dev.holdfast.agent.cluster.heal;

import dev.holdfast.agent.failover.vrrp.ArpProbes;
import dev.holdfast.agent.failover.vrrp.MasterStateTracker;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.swarm.SwarmHealer;
import dev.holdfast.swarm.api.HostGateway;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.OverlayOutcome;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.docker.DockerConnection;
import dev.holdfast.swarm.docker.DockerEvents;
import dev.holdfast.swarm.docker.DockerRequestListener;
import dev.holdfast.swarm.docker.DockerServiceGateway;
import dev.holdfast.swarm.docker.DockerSwarmAdministration;
import dev.holdfast.swarm.docker.DockerSwarmGateway;
import dev.holdfast.swarm.docker.StaleLeaderDetector;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.HostUptime;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.host.StateDirectory;
import dev.holdfast.swarm.host.Threads;
import dev.holdfast.swarm.loop.HealListener;
import dev.holdfast.swarm.loop.Reconciler;
import dev.holdfast.swarm.probe.ManagerProbe.TcpManagerProbe;
import dev.holdfast.swarm.probe.WitnessProbe;
import dev.holdfast.swarm.probe.WitnessProbe.NetworkWitnessProbe;
import dev.holdfast.swarm.sense.HealEnvironment;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.netlink.TcpConnections;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the lifecycle of the {@link SwarmHealer}, and wires it to Docker and to this host. A reload reconfigures it,
 * restarts it if the Docker daemon's address has changed, or stops it if Swarm support was disabled.
 *
 * <p>{@link SwarmHealer} is the entry point of self-healing. It runs the {@link Reconciler}, the control loop that
 * observes the Swarm and repairs it.
 */
public final class SwarmSupervisor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SwarmSupervisor.class);

    private final Path stateDir;
    private final MasterStateTracker mastership;
    private final CurrentReconciler published;
    private final HealListener listener;
    private final DockerRequestListener requestListener;
    private final Peers peers;
    private final Supplier<List<InetAddress>> competingMasters;
    private final BiFunction<String, String, OverlayOutcome> overlayProbe;

    /** The running {@link SwarmHealer}, or null if there is none. Guarded by this object's lock. */
    private @Nullable Running running;

    private record Running(URI dockerHost, SwarmHealer healer) {}

    /**
     * Creates a supervisor that is idle until the first {@link #apply}.
     *
     * @param published receives each reconciler that is started
     * @param listener receives the results of each reconciliation round
     * @param requestListener receives the duration of each request to Docker
     * @param competingMasters supplies the addresses of other routers that send VRRP advertisements while this host is
     *     MASTER
     * @param overlayProbe implements {@link HostGateway#probeOverlay}
     */
    public SwarmSupervisor(
            Path stateDir,
            MasterStateTracker mastership,
            CurrentReconciler published,
            HealListener listener,
            DockerRequestListener requestListener,
            Peers peers,
            Supplier<List<InetAddress>> competingMasters,
            BiFunction<String, String, OverlayOutcome> overlayProbe) {
        this.overlayProbe = overlayProbe;
        this.competingMasters = competingMasters;
        this.stateDir = stateDir;
        this.mastership = mastership;
        this.published = published;
        this.listener = listener;
        this.requestListener = requestListener;
        this.peers = peers;
    }

    /** Starts, reconfigures or stops self-healing to match the configuration. */
    public synchronized void apply(SwarmConfig config) {
        Running current = running;
        if (current != null && current.dockerHost().equals(config.dockerHost()) && config.enabled()) {
            current.healer().reconciler().submit(new Observation.ConfigReloaded(config));
            return;
        }
        close();
        if (config.enabled()) {
            start(config);
        }
    }

    private void start(SwarmConfig config) {
        DockerConnection docker = new DockerConnection(config.dockerHost(), requestListener);
        StaleLeaderDetector staleLeaderDetector =
                new StaleLeaderDetector(SwarmSupervisor::connectionIdleTimes, System::nanoTime);
        SwarmHealer healer =
                new SwarmHealer(config, threads -> createEnvironment(docker, staleLeaderDetector, threads), listener);
        Reconciler reconciler = healer.reconciler();
        running = new Running(config.dockerHost(), healer);
        published.set(Optional.of(reconciler));
        mastership.setListener(master -> reconciler.submit(new Observation.MastershipChanged(master)));
        healer.subscribeTo(new DockerEvents(docker));
    }

    private HealEnvironment createEnvironment(
            DockerConnection docker, StaleLeaderDetector staleLeaderDetector, Threads threads) {
        StateDirectory stateDirectory = StateDirectory.in(stateDir);
        LocalAddresses addresses = LocalAddresses.ofThisHost();
        DockerSwarmGateway swarmGateway = new DockerSwarmGateway(docker, staleLeaderDetector);
        return new HealEnvironment(
                swarmGateway,
                new DockerServiceGateway(docker),
                new DockerSwarmAdministration(docker, swarmGateway),
                new LinuxHostGateway(docker.dockerHost(), overlayProbe),
                new TcpManagerProbe(hostReachability(), competingMasters),
                new NetworkWitnessProbe(addresses, ArpProbes::isWitnessReachable),
                addresses,
                HostUptime.ofThisHost(),
                peers,
                stateDirectory,
                HealClock.system(),
                new Random(),
                threads);
    }

    /** Returns a predicate that tests whether a manager's host responds to ARP or ping. */
    private static Predicate<InetAddress> hostReachability() {
        WitnessProbe probe = new NetworkWitnessProbe(LocalAddresses.ofThisHost(), ArpProbes::isManagerReachable);
        return host -> probe.probe(new Witness.Host(host), Optional.empty()).outcome() == Witness.Outcome.ANSWERED;
    }

    /** Returns the running reconciler, or empty if Swarm support is disabled. */
    public Optional<Reconciler> reconciler() {
        return published.get();
    }

    /** Returns the running reconciler, or fails the calling command if Swarm support is disabled. */
    public Reconciler requireReconciler() throws ControlException {
        return reconciler()
                .orElseThrow(() -> new ControlException("Swarm monitoring is disabled (swarm.enabled is false)"));
    }

    /**
     * Evaluates the self-healing rules now, without acting, and returns the result with the reconciler's counters.
     * Returns empty if Swarm support is disabled.
     */
    public Optional<HealerStatus> status() {
        return reconciler()
                .map(reconciler -> new HealerStatus(
                        reconciler.currentRound(), reconciler.journal().counts(), reconciler.refusalCounts()));
    }

    /**
     * Returns whether Docker seems not to be installed: the default socket is configured but missing, and this host
     * has never been in a Swarm.
     */
    public boolean isWithoutDocker() {
        boolean hasUnusedDefaultSocket = reconciler()
                .map(Reconciler::world)
                .filter(world -> !world.persistentState().everInSwarm()
                        && world.config().dockerHost().equals(SwarmConfig.DEFAULT_DOCKER_HOST))
                .isPresent();
        return hasUnusedDefaultSocket && Files.notExists(Path.of(SwarmConfig.DEFAULT_DOCKER_HOST.getPath()));
    }

    @Override
    public synchronized void close() {
        mastership.removeListener();
        Running current = running;
        running = null;
        published.set(Optional.empty());
        if (current != null) {
            current.healer().close();
        }
    }

    /**
     * Returns, for each host that has a TCP connection from this one to the given port, the time since it last sent
     * data.
     */
    private static Collection<Duration> connectionIdleTimes(int port) {
        try {
            return TcpConnections.silencesTo(port).values();
        } catch (SystemCallException e) {
            LOG.debug("Swarm: {}", e.getMessage());
            return List.of();
        }
    }
}
