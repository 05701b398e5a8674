package dev.holdfast.agent;

import dev.holdfast.agent.config.Command;
import dev.holdfast.agent.config.UnsafeScriptPath.ScriptWritePolicy;
import dev.holdfast.agent.script.ScriptResult;
import dev.holdfast.agent.script.ScriptRunner;
import dev.holdfast.swarm.HealDependencies;
import dev.holdfast.swarm.HealListener;
import dev.holdfast.swarm.HealStatus;
import dev.holdfast.swarm.SwarmHealer;
import dev.holdfast.swarm.api.PeerRequestHandler;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.config.ManagersConfig;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.docker.DockerOnceEngine;
import dev.holdfast.swarm.docker.DockerServiceGateway;
import dev.holdfast.swarm.docker.DockerSwarmAdministration;
import dev.holdfast.swarm.docker.DockerSwarmGateway;
import dev.holdfast.swarm.docker.EngineClient;
import dev.holdfast.swarm.docker.StaleLeaderDetector;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.HostUptime;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.managers.KeeperDependencies;
import dev.holdfast.swarm.managers.Keepers;
import dev.holdfast.swarm.managers.ManagersStatus;
import dev.holdfast.swarm.once.OnceKeeper;
import dev.holdfast.swarm.once.PartitionTieBreaker;
import dev.holdfast.swarm.probe.ManagerProbe.TcpManagerProbe;
import dev.holdfast.swarm.probe.OneWayCutDetector;
import dev.holdfast.swarm.probe.WitnessProbe;
import dev.holdfast.swarm.probe.WitnessProbe.NetworkWitnessProbe;
import dev.holdfast.swarm.repair.StaleVxlanCleaner;
import dev.holdfast.swarm.repair.StalledConnectionResetter;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.netlink.NetlinkClient;
import dev.holdfast.vrrp.engine.netlink.TcpConnections;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the healer and the keepers. Replaces them when a reload names another Docker engine, and stops them when it disables the Swarm. */
final class SwarmSupervisor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SwarmSupervisor.class);

    /** A restarting Docker engine waits up to 10 s for each container, in parallel. */
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(2);

    private final Path stateDir;
    private final MasterStateTracker mastership;
    private final HealListener listener;
    private final Supplier<Peers> peers;
    private final Supplier<List<InetAddress>> rivals;
    private @Nullable EngineClient client;
    private @Nullable SwarmHealer healer;
    private @Nullable Keepers keepers;
    private @Nullable OnceKeeper onceKeeper;
    private @Nullable SwarmConfig runningConfig;
    private boolean watchClosely;

    /**
     * Watches nothing until the first {@link #apply}.
     *
     * @param listener receives each poll result
     * @param peers the other agents; called each time the healer starts
     * @param rivals the routers that advertise although this host is MASTER
     */
    SwarmSupervisor(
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
    synchronized void apply(SwarmConfig wanted, ManagersConfig managers) {
        if (healer != null
                && runningConfig != null
                && runningConfig.dockerHost().equals(wanted.dockerHost())
                && wanted.enabled()) {
            runningConfig = wanted;
            healer.reconfigure(wanted);
            if (keepers != null) {
                keepers.reconfigure(managers, wanted);
            }
            return;
        }
        close();
        if (wanted.enabled()) {
            EngineClient docker = new EngineClient(wanted.dockerHost());
            client = docker;
            AtomicReference<SwarmHealer> healerRef = new AtomicReference<>();
            Journal journal = new Journal(StateFolder.in(stateDir), HealClock.system());
            Supplier<Optional<SwarmHealer>> healerIfCreated = () -> Optional.ofNullable(healerRef.get());
            StaleLeaderDetector heartbeats =
                    new StaleLeaderDetector(SwarmSupervisor::connectionIdleTimes, System::nanoTime);
            PartitionTieBreaker tieBreaker = new PartitionTieBreaker(
                    () -> healerIfCreated.get().map(SwarmHealer::onceView).orElse(null),
                    new NetworkWitnessProbe(LocalAddresses.ofThisHost(), ArpProbes::witnessAnswers),
                    new TcpManagerProbe(hostAnswers()),
                    journal.folder(),
                    HealClock.system());
            OnceKeeper newOnceKeeper = new OnceKeeper(
                    new DockerOnceEngine(
                            docker,
                            () -> healerIfCreated
                                    .get()
                                    .map(SwarmHealer::lastNodeId)
                                    .orElse(""),
                            heartbeats),
                    () -> healerIfCreated
                            .get()
                            .map(one -> one.status().nodeId())
                            .orElse(""),
                    peers.get(),
                    tieBreaker,
                    journal.folder());
            onceKeeper = newOnceKeeper;
            DockerSwarmGateway engine = new DockerSwarmGateway(docker, heartbeats);
            Keepers newKeepers = new Keepers(
                    managers,
                    wanted,
                    new KeeperDependencies(
                            new DockerSwarmAdministration(docker, engine, journal.folder()),
                            peers.get(),
                            () -> healerIfCreated
                                    .get()
                                    .map(SwarmHealer::stateVersion)
                                    .orElse(StateVersion.NONE),
                            new TcpManagerProbe(),
                            LocalAddresses.ofThisHost(),
                            HealClock.system(),
                            tieBreaker::hasRival),
                    journal);
            SwarmHealer newHealer = new SwarmHealer(
                    wanted,
                    dependencies(engine, new DockerServiceGateway(docker, newOnceKeeper::isFrozen)),
                    journal,
                    listener,
                    newKeepers,
                    Executors.newVirtualThreadPerTaskExecutor());
            healerRef.set(newHealer);
            keepers = newKeepers;
            newHealer.watchClosely(watchClosely);
            healer = newHealer;
            runningConfig = wanted;
            mastership.setListener(since -> since.ifPresentOrElse(newHealer::masterSince, newHealer::notMaster));
            newHealer.start();
            newHealer.startNetworkRepairs(new KernelConnections(), new KernelLinks());
            newOnceKeeper.start();
        }
    }

    /** {@return a test whether a manager's host answers ARP or ping} */
    private static Predicate<InetAddress> hostAnswers() {
        WitnessProbe hosts = new NetworkWitnessProbe(LocalAddresses.ofThisHost(), ArpProbes::managerAnswers);
        return host -> hosts.ask(new Witness.Host(host), null).outcome() == WitnessProbe.Outcome.ANSWERED;
    }

    private HealDependencies dependencies(DockerSwarmGateway engine, DockerServiceGateway services) {
        LocalAddresses addresses = LocalAddresses.ofThisHost();
        Predicate<InetAddress> answers = hostAnswers();
        var oneWayCut = new OneWayCutDetector(rivals, answers, StateFolder.in(stateDir), HealClock.system());
        return new HealDependencies(
                engine,
                services,
                new TcpManagerProbe(answers.or(_ -> oneWayCut.isCut())),
                new NetworkWitnessProbe(addresses, ArpProbes::witnessAnswers),
                addresses,
                HealClock.system(),
                RandomGenerator.getDefault(),
                peers.get(),
                HostUptime.ofThisHost(),
                SwarmSupervisor::runCommand);
    }

    /** Sets whether a tracker needs fresh Swarm state even while this host is not MASTER. */
    synchronized void watchClosely(boolean wanted) {
        watchClosely = wanted;
        if (healer != null) {
            healer.watchClosely(wanted);
        }
    }

    /** The running healer; empty if the Swarm is not watched. */
    synchronized Optional<SwarmHealer> healer() {
        return Optional.ofNullable(healer);
    }

    /** The state and plan of healing; empty if the Swarm is not watched. */
    synchronized Optional<HealStatus> status() {
        return Optional.ofNullable(healer).map(SwarmHealer::status);
    }

    /** Whether nothing suggests that this host has Docker: no socket, no other engine configured, and never a Swarm. */
    synchronized boolean isWithoutDocker() {
        SwarmHealer.Poll poll = healer == null ? null : healer.latest();
        return poll != null
                && !poll.everInSwarm()
                && runningConfig != null
                && runningConfig.dockerHost().equals(SwarmConfig.DEFAULT_DOCKER_HOST)
                && Files.notExists(Path.of(SwarmConfig.DEFAULT_DOCKER_HOST.getPath()));
    }

    /** The maintenance of the managers; empty if the Swarm is not watched. */
    synchronized Optional<ManagersStatus> managers() {
        OnceKeeper keeper = onceKeeper;
        return Optional.ofNullable(keepers)
                .map(Keepers::status)
                .map(status -> keeper == null
                        ? status
                        : new ManagersStatus(
                                status.mode(),
                                status.wanted(),
                                Stream.concat(status.tasks().stream(), keeper.status().stream())
                                        .toList(),
                                status.repairs()));
    }

    /** Answers another agent's request about the managers. */
    PeerReply answer(String from, PeerRequest request) {
        PeerRequestHandler handler;
        synchronized (this) {
            handler = request instanceof PeerRequest.Word ? onceKeeper : keepers;
        }
        return handler == null
                ? new PeerReply.Refused(Reason.NO_LEADER.label(), "the Swarm is not watched")
                : handler.answer(from, request);
    }

    /** {@return the client of the engine; empty if the Swarm is not watched} */
    synchronized Optional<EngineClient> client() {
        return Optional.ofNullable(client);
    }

    @Override
    public synchronized void close() {
        mastership.removeListener();
        if (healer != null) {
            healer.notMaster();
            healer.close();
            healer = null;
            runningConfig = null;
        }
        keepers = null;
        client = null;
        if (onceKeeper != null) {
            onceKeeper.close();
            onceKeeper = null;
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

    private static ApiReply<String> runCommand(List<String> command) {
        AtomicReference<ScriptResult> result =
                new AtomicReference<>(new ScriptResult.TimedOut(COMMAND_TIMEOUT, List.of("interrupted")));
        try {
            ScriptRunner.run(
                    new Command(command),
                    Optional.empty(),
                    ScriptWritePolicy.GROUP,
                    false,
                    COMMAND_TIMEOUT,
                    result::set);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        ScriptResult outcome = result.get();
        boolean ran = !(outcome instanceof ScriptResult.NotStarted || outcome instanceof ScriptResult.Unsafe);
        return outcome.success()
                ? new ApiReply.Ok<>(command + " succeeded")
                : new ApiReply.Failed<>(
                        ran ? ConnectionFault.NO_ANSWER : ConnectionFault.NOT_RUNNING,
                        command + ": " + outcome.explain());
    }

    private static final class KernelConnections implements StalledConnectionResetter.Connections {

        @Override
        public boolean isStalled(Endpoint manager) {
            InetAddress address = manager.address();
            try {
                return address != null && TcpConnections.stalledTo(new InetSocketAddress(address, manager.port()));
            } catch (SystemCallException e) {
                LOG.debug("Swarm: {}", e.getMessage());
                return false;
            }
        }

        @Override
        public ApiReply<String> reset(Endpoint manager) {
            try {
                return new ApiReply.Ok<>("connections reset: "
                        + TcpConnections.resetStalledTo(new InetSocketAddress(manager.host(), manager.port())));
            } catch (SystemCallException e) {
                return new ApiReply.Failed<>(
                        ConnectionFault.NO_ANSWER, e.getMessage() + "; TCP tries again within two minutes");
            }
        }
    }

    private static final class KernelLinks implements StaleVxlanCleaner.Links {
        @Override
        public Map<Integer, String> down() {
            Map<Integer, String> down = new HashMap<>();
            NetlinkClient.once(kernel -> kernel.links(link -> {
                if (!link.isUp()) {
                    down.put(link.index(), link.name());
                }
            }));
            return down;
        }

        @Override
        public ApiReply<String> remove(int index) {
            return NetlinkClient.once(kernel -> {
                int result = kernel.removeLink(index);
                return result == 0
                        ? new ApiReply.Ok<>("deleted")
                        : new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, kernel.describe(result));
            });
        }
    }
}
