package dev.holdfast.agent.heal;

import dev.holdfast.agent.status.AgentStatus;
import dev.holdfast.agent.vrrp.ArpProbes;
import dev.holdfast.agent.vrrp.MasterStateTracker;
import dev.holdfast.swarm.SwarmHealer;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Settings;
import dev.holdfast.swarm.docker.DockerEvents;
import dev.holdfast.swarm.docker.DockerServiceGateway;
import dev.holdfast.swarm.docker.DockerSwarmAdministration;
import dev.holdfast.swarm.docker.DockerSwarmGateway;
import dev.holdfast.swarm.docker.EngineClient;
import dev.holdfast.swarm.docker.StaleLeaderDetector;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.HostUptime;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.host.Threads;
import dev.holdfast.swarm.loop.HealListener;
import dev.holdfast.swarm.loop.Reconciler;
import dev.holdfast.swarm.probe.ManagerProbe.TcpManagerProbe;
import dev.holdfast.swarm.probe.WitnessProbe;
import dev.holdfast.swarm.probe.WitnessProbe.NetworkWitnessProbe;
import dev.holdfast.swarm.sense.Ports;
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
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the healer. Replaces it when a reload names another Docker engine, and stops it when it disables the Swarm. */
public final class SwarmSupervisor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SwarmSupervisor.class);

    private final Path stateDir;
    private final MasterStateTracker mastership;
    private final HealListener listener;
    private final Supplier<Peers> peers;
    private final Supplier<List<InetAddress>> rivals;
    private volatile @Nullable Running running;

    private record Running(URI dockerHost, SwarmHealer healer) {}

    /**
     * Watches nothing until the first {@link #apply}.
     *
     * @param listener hears what the loop finds and does
     * @param peers the other agents; called each time the healer starts
     * @param rivals the routers that advertise although this host is MASTER
     */
    public SwarmSupervisor(
            Path stateDir,
            MasterStateTracker mastership,
            HealListener listener,
            Supplier<Peers> peers,
            Supplier<List<InetAddress>> rivals) {
        this.rivals = rivals;
        this.stateDir = stateDir;
        this.mastership = mastership;
        this.listener = listener;
        this.peers = peers;
    }

    /** Starts, reconfigures or stops the healer to match the configuration. */
    public synchronized void apply(SwarmConfig wanted) {
        Running now = running;
        if (now != null && now.dockerHost().equals(wanted.dockerHost()) && wanted.enabled()) {
            now.healer().loop().tell(new Observation.Configured(wanted));
            return;
        }
        close();
        if (wanted.enabled()) {
            start(Settings.of(wanted));
        }
    }

    private void start(Settings settings) {
        EngineClient docker = new EngineClient(settings.swarm().dockerHost());
        StaleLeaderDetector heartbeats =
                new StaleLeaderDetector(SwarmSupervisor::connectionIdleTimes, System::nanoTime);
        SwarmHealer healer = new SwarmHealer(settings, threads -> ports(docker, heartbeats, threads), listener);
        Reconciler loop = healer.loop();
        running = new Running(settings.swarm().dockerHost(), healer);
        mastership.setListener(master -> loop.tell(new Observation.Mastership(master)));
        healer.follow(new DockerEvents(docker));
    }

    private Ports ports(EngineClient docker, StaleLeaderDetector heartbeats, Threads threads) {
        StateFolder folder = StateFolder.in(stateDir);
        LocalAddresses addresses = LocalAddresses.ofThisHost();
        DockerSwarmGateway engine = new DockerSwarmGateway(docker, heartbeats);
        return new Ports(
                engine,
                new DockerServiceGateway(docker),
                new DockerSwarmAdministration(docker, engine),
                new ThisHost(docker.dockerHost()),
                new TcpManagerProbe(hostAnswers(), rivals),
                new NetworkWitnessProbe(addresses, ArpProbes::witnessAnswers),
                addresses,
                HostUptime.ofThisHost(),
                peers.get(),
                folder,
                HealClock.system(),
                new Random(),
                threads);
    }

    /** {@return a test whether a manager's host answers ARP or ping} */
    private static Predicate<InetAddress> hostAnswers() {
        WitnessProbe hosts = new NetworkWitnessProbe(LocalAddresses.ofThisHost(), ArpProbes::managerAnswers);
        return host -> hosts.ask(new Witness.Host(host), null).outcome() == Witness.Outcome.ANSWERED;
    }

    /** The loop of healing; empty if the Swarm is not watched. */
    public Optional<Reconciler> healer() {
        return Optional.ofNullable(running).map(now -> now.healer().loop());
    }

    /** The state and plan of healing; empty if the Swarm is not watched. */
    public Optional<AgentStatus.Healing> status() {
        return Optional.ofNullable(running).map(now -> {
            Reconciler loop = now.healer().loop();
            return new AgentStatus.Healing(loop.round(), loop.journal().counts(), loop.refusals());
        });
    }

    /** Whether nothing suggests that this host has Docker: no socket, no other engine configured, and never a Swarm. */
    public boolean isWithoutDocker() {
        return healer().map(Reconciler::world)
                        .filter(world -> !world.memory().everInSwarm()
                                && world.settings().swarm().dockerHost().equals(SwarmConfig.DEFAULT_DOCKER_HOST))
                        .isPresent()
                && Files.notExists(Path.of(SwarmConfig.DEFAULT_DOCKER_HOST.getPath()));
    }

    /** Answers another agent's request about the Swarm. */
    public PeerReply answer(String from, PeerRequest request) {
        Running now = running;
        if (now == null) {
            return PeerReply.refused(Reason.DISABLED, "the Swarm is not watched");
        }
        return now.healer().loop().answer(from, request);
    }

    @Override
    public synchronized void close() {
        mastership.removeListener();
        Running now = running;
        running = null;
        if (now != null) {
            now.healer().close();
        }
    }

    private static Collection<Duration> connectionIdleTimes(int port) {
        try {
            return TcpConnections.silencesTo(port).values();
        } catch (SystemCallException e) {
            LOG.debug("Swarm: {}", e.getMessage());
            return List.of();
        }
    }
}
