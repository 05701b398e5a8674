package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.FakeClock;
import dev.holdfast.swarm.Swarms;
import dev.holdfast.swarm.api.HostGateway;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.EngineReplies;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Settings;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.host.Threads;
import dev.holdfast.swarm.peer.NoPeers;
import dev.holdfast.swarm.probe.ManagerProbe;
import dev.holdfast.swarm.sense.Ports;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Runs the real {@link Reconciler} of manager m1 against stubbed gateways and a fake clock. Initially the Swarm
 * has two managers, and m2 is the leader. Tests change the public fields, advance time with {@link #run}, and
 * inspect what was recorded. Everything is single-threaded: background tasks are queued, and run after each
 * round.
 */
public final class Rig implements HealListener, Threads {

    public final FakeClock clock = new FakeClock();
    /** The {@code --force-new-cluster} requests that Docker has received. */
    public final List<ForceRequest> forced = new ArrayList<>();
    /** The placement constraints that were handed to the {@link PinWatchdog}. */
    public final List<Call.Tie> watched = new ArrayList<>();
    /** Each new plan of the force rule, as its kind and reason, for example "wait hold". */
    public final List<String> heard = new ArrayList<>();

    /** The ports of other hosts that accept connections. */
    public final Set<Endpoint> answering = new HashSet<>();

    /** The implementations of gateway methods, by method name. Each receives the call's arguments. */
    public final Map<String, Function<Object[], Object>> methods = new HashMap<>();

    /** Supplies Docker's replies to each poll. */
    public Supplier<EngineReplies> engine = () -> Swarms.hasLeader(2, 2);
    /** Handles a force. By default it succeeds, and m1 becomes the only manager. */
    public Function<ForceRequest, ApiReply<String>> onForce = _ -> {
        engine = () -> Swarms.hasLeader(1, 1);
        return new ApiReply.Ok<>("m1");
    };

    public Runnable onProbe = () -> {};
    public Peers peers = NoPeers.NONE;
    public LocalAddresses addresses = () -> Set.of(Swarms.ip("10.0.0.1"));
    public Consumer<String> onBug = error -> {
        throw new AssertionError(error);
    };
    public boolean listens = true;

    public StateFolder folder;
    public Reconciler loop;

    private final Queue<Runnable> backgroundTasks = new ArrayDeque<>();
    private final Random random = new Random(1);
    private boolean roundRequested;

    /** Starts the agent and runs it for one second, so that it has observed the healthy Swarm. */
    public Rig(StateFolder folder) {
        this.folder = folder;
        methods.put("observe", _ -> engine.get());
        methods.put("forceNewCluster", arguments -> {
            forced.add((ForceRequest) arguments[0]);
            return onForce.apply(forced.getLast());
        });
        for (String listMethod : List.of("services", "tasks", "containers", "loadBalancers", "standalone")) {
            methods.put(listMethod, _ -> new ApiReply.Ok<>(List.of()));
        }
        methods.put("gossipPeers", _ -> new ApiReply.Ok<>(Set.of()));
        methods.put("readSpecs", _ -> new ApiReply.Ok<>(Set.of()));
        methods.put("setup", _ -> new ApiReply.Ok<>(NodeSetup.DEFAULTS));
        methods.put("startPinWatchdog", _ -> (HostGateway.Watchdog) watched::addAll);
        methods.put("lastIndex", _ -> 0L);
        restart().run(1);
    }

    public static SwarmConfig config(HealMode policy) {
        return new SwarmConfig(true, SwarmConfig.DEFAULT_DOCKER_HOST, null, HealConfig.defaults(), Set.of())
                .withMode(policy);
    }

    /** Simulates a restart of the agent, which keeps only its state folder. */
    public Rig restart() {
        backgroundTasks.clear();

        loop = new Reconciler(
                Settings.of(config(HealMode.GUARDED)), ports(clock, this), Gate.ALL, this, () -> roundRequested = true);
        return this;
    }

    /** Returns the stubbed dependencies, for tests that use a sensor without the reconciler. */
    public Ports ports() {
        return ports(clock, this);
    }

    public Ports ports(ManagerProbe managerProbe, Peers peers) {
        return ports(clock, this, managerProbe, peers);
    }

    Ports ports(HealClock clock, Threads threads) {
        ManagerProbe probe =
                endpoint -> (listens && endpoint.host().equals("10.0.0.1")) || answering.contains(endpoint);
        return ports(clock, threads, probe, peers);
    }

    private Ports ports(HealClock clock, Threads threads, ManagerProbe managerProbe, Peers peers) {
        return new Ports(
                fake(SwarmGateway.class),
                fake(ServiceGateway.class),
                fake(SwarmAdministration.class),
                fake(HostGateway.class),
                managerProbe,
                (witness, _) -> {
                    onProbe.run();
                    return new Witness.Answer(witness, Witness.Outcome.ANSWERED, "asked");
                },
                addresses,
                () -> Duration.ofDays(9),
                peers,
                folder,
                clock,
                random,
                threads);
    }

    /** Returns a proxy that uses the {@link #methods}. Other methods use their default or return an empty value. */
    public <T> T fake(Class<T> type) {
        Map<Class<?>, Object> emptyValues = Map.ofEntries(
                Map.entry(ApiReply.class, new ApiReply.NotAsked<>()),
                Map.entry(List.class, List.of()),
                Map.entry(Map.class, Map.of()),
                Map.entry(Optional.class, Optional.empty()),
                Map.entry(boolean.class, false));
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    if (methods.containsKey(method.getName())) {
                        return methods.get(method.getName()).apply(arguments);
                    }
                    return method.isDefault()
                            ? InvocationHandler.invokeDefault(proxy, method, arguments)
                            : emptyValues.get(method.getReturnType());
                }));
    }

    /** Sets whether this host is the VRRP MASTER. */
    public Rig master(boolean master) {
        loop.tell(new Observation.Mastership(master));
        return this;
    }

    /** Simulates the failure of m2: the Swarm loses its leader, and this host becomes the VRRP MASTER. */
    public Rig loseLeader() {
        engine = () -> Swarms.noLeader(2);
        return master(true);
    }

    public Rig run(int seconds) {
        Moment end = clock.moment().plus(Duration.ofSeconds(seconds));
        while (clock.moment().isBefore(end) && !Thread.currentThread().isInterrupted()) {
            roundRequested = false;
            Duration pause = loop.step();
            while (!backgroundTasks.isEmpty()) {
                backgroundTasks.remove().run();
            }
            clock.advance(roundRequested ? Duration.ofMillis(1) : pause);
        }
        return this;
    }

    /** Runs a round whose queries never complete. */
    void hang() {
        var _ = loop.step();
        backgroundTasks.clear();
    }

    public Plan plan() {
        return loop.round().plan(Rules.FORCE);
    }

    /** Returns the results of the executed forces in the journal, oldest first. */
    public List<Result> results() {
        return loop.world().history().of(Action.FORCE).stream()
                .map(History.Entry::result)
                .toList();
    }

    @Override
    public void start(Runnable task) {
        backgroundTasks.add(task);
    }

    @Override
    public <T, R> List<R> map(List<T> items, Function<T, R> mapper) {
        return items.stream().map(mapper).toList();
    }

    @Override
    public void failed(RuntimeException error) {
        onBug.accept(Plan.failed(error).detail());
    }

    @Override
    public void decided(Rules rule, Plan plan) {
        if (plan.reason() == Reason.INTERNAL_ERROR) {
            onBug.accept(plan.detail());
        }
        if (rule == Rules.FORCE) {
            heard.add(plan.kind() + " " + plan.reasonLabel());
        }
    }
}
