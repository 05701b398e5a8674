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

/** The real loop of manager m1 on fake ports and a virtual clock. What would run beside a round runs after it. */
public final class Rig implements HealListener, Threads {

    public final FakeClock clock = new FakeClock();
    public final List<ForceRequest> forced = new ArrayList<>();
    public final List<Call.Tie> watched = new ArrayList<>();
    public final List<String> heard = new ArrayList<>();

    /** The ports of other hosts that accept connections. */
    public final Set<Endpoint> answering = new HashSet<>();

    /** Answers of the gateways, by the name of the method. */
    public final Map<String, Function<Object[], Object>> methods = new HashMap<>();

    public Supplier<EngineReplies> engine = () -> Swarms.hasLeader(2, 2);
    public Function<ForceRequest, ApiReply<String>> onForce = _ -> {
        engine = () -> Swarms.hasLeader(1, 1);
        return new ApiReply.Ok<>("m1");
    };
    public Runnable onProbe = () -> {};
    public Peers peers = NoPeers.NONE;
    public LocalAddresses addresses = () -> Set.of(Swarms.ip("10.0.0.1"));
    public Consumer<String> onBug = bug -> {
        throw new AssertionError(bug);
    };
    public boolean listens = true;
    public StateFolder folder;
    public Reconciler loop;

    private final Queue<Runnable> work = new ArrayDeque<>();
    private final Random random = new Random(1);
    private boolean woken;

    /** Has seen a leader of two managers. */
    public Rig(StateFolder folder) {
        this.folder = folder;
        methods.put("observe", _ -> engine.get());
        methods.put("forceNewCluster", arguments -> {
            forced.add((ForceRequest) arguments[0]);
            return onForce.apply(forced.getLast());
        });
        for (String list : List.of("services", "tasks", "containers", "loadBalancers", "standalone")) {
            methods.put(list, _ -> new ApiReply.Ok<>(List.of()));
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

    /** Starts a new agent on the same folder. */
    public Rig restart() {
        work.clear();

        loop = new Reconciler(
                Settings.of(config(HealMode.GUARDED)), ports(clock, this), Gate.ALL, this, () -> woken = true);
        return this;
    }

    Ports ports(HealClock clock, Threads threads) {
        return new Ports(
                fake(SwarmGateway.class),
                fake(ServiceGateway.class),
                fake(SwarmAdministration.class),
                fake(HostGateway.class),
                endpoint -> (listens && endpoint.host().equals("10.0.0.1")) || answering.contains(endpoint),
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

    public <T> T fake(Class<T> port) {
        Map<Class<?>, Object> nothing = Map.of(
                ApiReply.class,
                new ApiReply.NotAsked<>(),
                List.class,
                List.of(),
                Map.class,
                Map.of(),
                Optional.class,
                Optional.empty(),
                boolean.class,
                false);
        return port.cast(Proxy.newProxyInstance(
                port.getClassLoader(), new Class<?>[] {port}, (proxy, method, arguments) -> {
                    if (methods.containsKey(method.getName())) {
                        return methods.get(method.getName()).apply(arguments);
                    }
                    return method.isDefault()
                            ? InvocationHandler.invokeDefault(proxy, method, arguments)
                            : nothing.get(method.getReturnType());
                }));
    }

    public Rig master(boolean master) {
        loop.tell(new Observation.Mastership(master));
        return this;
    }

    /** The other manager is lost, and this host takes the address. */
    public Rig loseLeader() {
        engine = () -> Swarms.noLeader(2);
        return master(true);
    }

    public Rig run(int seconds) {
        Moment end = clock.moment().plus(Duration.ofSeconds(seconds));
        while (clock.moment().isBefore(end) && !Thread.currentThread().isInterrupted()) {
            woken = false;
            Duration pause = loop.step();
            while (!work.isEmpty()) {
                work.remove().run();
            }
            clock.advance(woken ? Duration.ofMillis(1) : pause);
        }
        return this;
    }

    /** Runs a round whose questions are never answered. */
    void hang() {
        var _ = loop.step();
        work.clear();
    }

    public Plan plan() {
        return loop.round().plan(Rules.FORCE);
    }

    /** {@return how the forces on record have ended} */
    public List<Result> results() {
        return loop.world().history().of(Action.FORCE).stream()
                .map(History.Entry::result)
                .toList();
    }

    @Override
    public void start(Runnable task) {
        work.add(task);
    }

    @Override
    public <T, R> List<R> map(List<T> items, Function<T, R> each) {
        return items.stream().map(each).toList();
    }

    @Override
    public void failed(RuntimeException bug) {
        onBug.accept(Plan.failed(bug).detail());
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
