package dev.holdfast.swarm;

import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.EngineReplies;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.journal.ForceResult;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.peer.NoPeers;
import dev.holdfast.swarm.probe.WitnessProbe;
import dev.holdfast.swarm.services.FakeServices;
import dev.holdfast.swarm.services.ServiceWatcher;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A healer on a virtual clock with a world made of fields: the engine's answers, the living managers, the witness. */
public final class Rig implements HealListener {

    final FakeClock clock;
    /** Where the next healer keeps its state. */
    StateFolder store;

    final List<SwarmGateway.ForceRequest> forced = new ArrayList<>();
    final List<String> heard = new ArrayList<>();
    final Set<Endpoint> answering = ConcurrentHashMap.newKeySet();
    final Set<InetAddress> local = new HashSet<>(Set.of(Swarms.ip("10.0.0.1"), Swarms.ip("10.0.0.70")));
    Supplier<EngineReplies> engine = () -> Swarms.hasLeader(2, 2);
    Function<SwarmGateway.ForceRequest, ApiReply<String>> onForce = request -> {
        engine = () -> Swarms.hasLeader(1, 1);
        return new ApiReply.Ok<>("m1");
    };
    /** Null makes the probe fail. */
    volatile WitnessProbe.@Nullable Outcome witness = WitnessProbe.Outcome.ANSWERED;
    /** Called before each probe of another manager. */
    Runnable onAsk = () -> {};

    /** How many probes of other managers there were. */
    int asked;

    /** The other agents. */
    Peers peers = NoPeers.NONE;

    /** What the agents beside living managers report while there are no {@link #peers}: that they are no MASTER, unless a test says otherwise. */
    Function<Manager, AgentReport> told = manager -> new AgentReport(
            manager.id(), false, SwarmState.NO_LEADER, 0, manager.id(), "at", "", "", StateVersion.NONE, false, null);

    /** The managers, by id, whose agent answers although their engine does not. */
    final Set<String> agentOnly = ConcurrentHashMap.newKeySet();

    /** Whether the node's part of the overlay networks is alive. */
    boolean networkAlive = true;

    boolean diverted;

    ApiReply<String> commandResult = new ApiReply.Ok<>("done");

    /** Called for each command. */
    Runnable onCommand = () -> {};

    /** What was run on this host. */
    final List<List<String>> commands = new ArrayList<>();

    /** The engine's services. */
    ServiceGateway services = new FakeServices();

    /** Called when it is revived. */
    Runnable onRevive = () -> {};

    /** What the copy on the engine's disk ends with; 0 if nobody can tell. */
    long lastIndex;

    /** What is free on the engine's disk. */
    long freeBytes = Long.MAX_VALUE;

    boolean liveRestore;

    /** How often it was revived. */
    int revived;

    int polls;

    /** How long ago the host booted when the next healer is made. */
    Duration uptime = Duration.ofDays(9);

    SwarmHealer healer;

    Rig(Path stateDir) {
        this(stateDir, new FakeClock(), HealMode.GUARDED);
    }

    Rig(Path stateDir, FakeClock clock, HealMode mode) {
        this.clock = clock;
        this.store = StateFolder.in(stateDir);
        FakeServices.seenBefore(store, "m1");
        this.healer = newHealer(mode);
    }

    static SwarmConfig config(HealMode mode) {
        return config(mode, Duration.ZERO, List.of());
    }

    public static SwarmConfig config(HealMode mode, Duration patience, List<Witness> witnesses) {
        HealConfig defaults = HealConfig.defaults();
        return new SwarmConfig(
                true,
                SwarmConfig.DEFAULT_DOCKER_HOST,
                null,
                new HealConfig(
                        mode,
                        defaults.hold(),
                        witnesses,
                        defaults.backoffMin(),
                        defaults.backoffMax(),
                        defaults.maxAttempts(),
                        defaults.cooldown(),
                        defaults.bootGrace(),
                        patience,
                        List.of("/bin/restart")),
                Set.of(Swarms.ip("10.0.0.70")));
    }

    /** A new process on the same state directory. */
    SwarmHealer newHealer(HealMode mode) {
        SwarmGateway gateway = new SwarmGateway() {
            @Override
            public EngineReplies observe() {
                return engine.get();
            }

            @Override
            public long freeBytes() {
                return freeBytes;
            }

            @Override
            public boolean hasLiveRestore() {
                return liveRestore;
            }

            @Override
            public long lastIndex() {
                return lastIndex;
            }

            @Override
            public ApiReply<String> forceNewCluster(ForceRequest request) {
                forced.add(request);
                return onForce.apply(request);
            }

            @Override
            public ApiReply<String> reviveNetwork(ForceRequest request) {
                revived++;
                onRevive.run();
                networkAlive = true;
                return new ApiReply.Ok<>("m1");
            }
        };
        healer = new SwarmHealer(
                config(mode),
                new HealDependencies(
                        gateway,
                        services,
                        this::answers,
                        (w, _) -> new WitnessProbe.Answer(w, Objects.requireNonNull(witness), w + " asked"),
                        new LocalAddresses() {
                            @Override
                            public Set<InetAddress> current() {
                                return Set.copyOf(local);
                            }

                            @Override
                            public boolean lacksRouteVia(InetAddress other, InetAddress own) {
                                return diverted;
                            }

                            @Override
                            public Source sourceFor(InetAddress other) {
                                return new Source("eth0", Swarms.ip("10.0.0.99"));
                            }
                        },
                        clock,
                        new Random(1),
                        new Others(),
                        () -> uptime,
                        words -> {
                            commands.add(words);
                            onCommand.run();
                            return commandResult;
                        }),
                new Journal(store, clock),
                this,
                _ -> {},
                new DirectExecutor(Runnable::run));
        return healer;
    }

    private synchronized boolean answers(Endpoint manager) {
        if (manager.port() == ServiceWatcher.NETWORK_PORT) {
            return networkAlive;
        }
        asked++;
        onAsk.run();
        return answering.contains(manager);
    }

    /** Whoever the others are at the moment. */
    private final class Others implements Peers {
        @Override
        public int configured() {
            return peers.configured();
        }

        @Override
        public List<Heard> heard() {
            return !peers.equals(NoPeers.NONE)
                    ? peers.heard()
                    : neighbours()
                            .map(manager -> new Heard(told.apply(manager), clock.nanos()))
                            .toList();
        }

        private Stream<Manager> neighbours() {
            return Swarms.managers(7, 0).stream()
                    .filter(m -> answering.contains(m.endpoint()) || agentOnly.contains(m.id()));
        }

        @Override
        public String agentAt(Endpoint manager) {
            return !peers.equals(NoPeers.NONE)
                    ? peers.agentAt(manager)
                    : "m" + manager.host().substring("10.0.0.".length());
        }

        @Override
        public PeerReply ask(String agent, PeerRequest request, Duration within) {
            return peers.ask(agent, request, within);
        }
    }

    void master() {
        healer.masterSince(clock.nanos());
    }

    /** Lets the healer work for that long. */
    void run(Duration howLong) {
        long end = clock.nanos() + howLong.toNanos();
        while (end - clock.nanos() > 0) {
            long pause = healer.step();
            clock.advance(Duration.ofNanos(Math.clamp(end - clock.nanos(), 0, pause)));
        }
    }

    void runSeconds(long seconds) {
        run(Duration.ofSeconds(seconds));
    }

    @Override
    public void polled(SwarmHealer.Poll poll) {
        polls++;
    }

    @Override
    public void stateChanged(SwarmSnapshot snapshot) {
        heard.add("state " + snapshot.state());
    }

    @Override
    public void decided(Plan plan) {
        heard.add(plan.kind() + " " + plan.reasonLabel());
    }

    @Override
    public void forced(ForceResult result, String detail) {
        heard.add("forced " + result.label());
    }
}
