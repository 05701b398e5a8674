package dev.holdfast.swarm.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.FakeClock;
import dev.holdfast.swarm.SwarmFixtures;
import dev.holdfast.swarm.api.HostGateway;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DockerReplies;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.OverlayOutcome;
import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.host.FakeAddresses;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.host.StateDirectory;
import dev.holdfast.swarm.host.Threads;
import dev.holdfast.swarm.peer.NoPeers;
import dev.holdfast.swarm.probe.FakeManagerProbe;
import dev.holdfast.swarm.probe.ManagerProbe;
import dev.holdfast.swarm.sense.HealEnvironment;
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
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs the real {@link Reconciler} of manager m1 against stubbed gateways and a fake clock. Tests change the
 * public fields, advance time with {@link #runSeconds}, and inspect what was recorded. Everything is
 * single-threaded: background tasks are queued, and run after each round.
 *
 * <p>Initially the Swarm has two managers and no services, and m2 is the leader. This host booted days ago, has no peer
 * agents, and is not the VRRP MASTER. Probes reach only this host and the witness (the outside host that shows that
 * this host is connected). So after {@link #loseLeader}, the agent waits for the default recovery delay of 30 s and
 * then forces.
 */
public final class ReconcilerFixture implements IgnoringHealListener, Threads {

    private static final Set<String> STUBBABLE_METHODS = Stream.of(
                    SwarmGateway.class, ServiceGateway.class, SwarmAdministration.class, HostGateway.class, Peers.class)
            .flatMap(type -> Stream.of(type.getMethods()))
            .map(method -> method.getName())
            .collect(Collectors.toSet());

    public final FakeClock clock = new FakeClock();
    /** The {@code --force-new-cluster} requests that Docker has received. */
    public final List<ForceRequest> forceRequests = new ArrayList<>();
    /** The placement constraints that were handed to the {@link DataWatchdog}. */
    public final List<Operation.ServicePin> watchdogPins = new ArrayList<>();
    /** Each new plan of the force rule, as its kind and reason, for example "wait recovery-delay". */
    public final List<String> forceDecisions = new ArrayList<>();

    /** The ports of other hosts that accept connections. */
    public final Set<Endpoint> reachableEndpoints = new HashSet<>();

    /** The implementations of gateway methods, by method name. Each receives the call's arguments. */
    public final Map<String, Function<Object[], Object>> stubs = new HashMap<>();

    /** Supplies Docker's replies to each poll. */
    public Supplier<DockerReplies> dockerReplies = () -> SwarmFixtures.hasLeader(/* count= */ 2, /* leader= */ 2);
    /** Handles the request to force a new cluster. By default it succeeds, and m1 becomes the only manager. */
    public Function<ForceRequest, ApiReply<String>> onForce = _ -> {
        dockerReplies = () -> SwarmFixtures.soleManager();
        return new ApiReply.Ok<>("m1");
    };

    /** Runs during each probe of the witness. Tests use it to inject delays or events between other queries. */
    public Runnable onWitnessProbe = () -> {};

    /** How the other managers' Swarm ports respond to the probes of a quarantine. */
    public PortOutcome swarmPorts = PortOutcome.REFUSED;

    public LocalAddresses addresses = FakeAddresses.withoutRoutes(Set.of(SwarmFixtures.ip("10.0.0.1")));
    /** Receives the exceptions that the loop catches. By default, they fail the test. */
    public Consumer<String> onError = error -> {
        throw new AssertionError(error);
    };

    public StateDirectory stateDirectory;
    public Reconciler reconciler;

    private final Queue<Runnable> backgroundTasks = new ArrayDeque<>();
    private final Random random = new Random(1);
    private boolean roundRequested;

    /** Starts the agent and runs it for one second, so that it has observed the healthy Swarm. */
    public ReconcilerFixture(StateDirectory stateDirectory) {
        this.stateDirectory = stateDirectory;
        stubs.put("observe", _ -> dockerReplies.get());
        stubs.put("forceNewCluster", arguments -> {
            forceRequests.add((ForceRequest) arguments[0]);
            return onForce.apply(forceRequests.getLast());
        });
        for (String listMethod : List.of(
                "listServices",
                "listTasks",
                "listTaskContainers",
                "listLoadBalancers",
                "listStandaloneContainers",
                "listClaimants",
                "listOverlayNetworks")) {
            stubs.put(listMethod, _ -> new ApiReply.Ok<>(List.of()));
        }
        stubs.put("listsEndedTasks", _ -> true);
        stubs.put("probeOverlay", _ -> OverlayOutcome.UNTESTED);
        stubs.put("listGossipPeers", _ -> new ApiReply.Ok<>(Set.of()));
        stubs.put("readNodeSetup", _ -> new ApiReply.Ok<>(NodeSetup.DEFAULTS));
        stubs.put("startDataWatchdog", _ -> new FakeWatchdog(watchdogPins::addAll));
        for (String method : List.of("readLogEnd", "block", "unblock", "findBlockingObstacle")) {
            stubs.put(method, _ -> Optional.empty());
        }
        restart().runSeconds(1);
    }

    public static SwarmConfig config(RecoveryPolicy policy) {
        return new SwarmConfig(true, SwarmConfig.DEFAULT_DOCKER_HOST, Optional.empty(), HealConfig.defaults(), Set.of())
                .withPolicy(policy);
    }

    /** Simulates a restart of the agent, which keeps only its state directory. */
    public ReconcilerFixture restart() {
        backgroundTasks.clear();
        reconciler = new Reconciler(
                config(RecoveryPolicy.GUARDED), environment(clock, this), Gate.ALL, this, () -> roundRequested = true);
        return this;
    }

    /** Returns the stubbed dependencies, for tests that use a sensor without the reconciler. */
    public HealEnvironment environment() {
        return environment(clock, this);
    }

    public HealEnvironment environment(FakeManagerProbe managerProbe, Peers peers) {
        return environment(clock, this, managerProbe, peers);
    }

    HealEnvironment environment(HealClock clock, Threads threads) {
        ManagerProbe probe = new FakeManagerProbe() {
            @Override
            public boolean isPortOpen(Endpoint endpoint) {
                return endpoint.host().equals("10.0.0.1") || reachableEndpoints.contains(endpoint);
            }

            @Override
            public PortOutcome probeSwarmPort(Endpoint manager) {
                return isPortOpen(manager) ? PortOutcome.OPEN : swarmPorts;
            }
        };
        return environment(clock, threads, probe, NoPeers.INSTANCE);
    }

    private HealEnvironment environment(HealClock clock, Threads threads, ManagerProbe managerProbe, Peers peers) {
        return new HealEnvironment(
                fake(SwarmGateway.class),
                fake(ServiceGateway.class),
                fake(SwarmAdministration.class),
                fake(HostGateway.class),
                managerProbe,
                (witness, _) -> {
                    onWitnessProbe.run();
                    return new Witness.ProbeResult(witness, Witness.Outcome.ANSWERED, "asked");
                },
                addresses,
                () -> Duration.ofDays(9),
                peers,
                stateDirectory,
                clock,
                random,
                threads);
    }

    /** Returns a proxy that uses the {@link #stubs}. Other methods return an empty value. */
    public <T> T fake(Class<T> type) {
        Map<Class<?>, Object> emptyValues = Map.ofEntries(
                Map.entry(ApiReply.class, new ApiReply.NotSent<>()),
                Map.entry(List.class, List.of()),
                Map.entry(Map.class, Map.of()),
                Map.entry(Optional.class, Optional.empty()),
                Map.entry(boolean.class, false));
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (_, method, arguments) -> {
                    if (stubs.containsKey(method.getName())) {
                        return stubs.get(method.getName()).apply(arguments);
                    }
                    return emptyValues.get(method.getReturnType());
                }));
    }

    /** Sets whether this host is the VRRP MASTER. */
    public ReconcilerFixture master(boolean master) {
        reconciler.submit(new Observation.MastershipChanged(master));
        return this;
    }

    /** Simulates the failure of m2: the Swarm loses its leader, and this host becomes the VRRP MASTER. */
    public ReconcilerFixture loseLeader() {
        dockerReplies = () -> SwarmFixtures.noLeader(/* count= */ 2);
        return master(true);
    }

    /** Runs rounds and their background tasks until the fake clock has advanced by at least this time. */
    public ReconcilerFixture runSeconds(int seconds) {
        // A stub for a method that has been renamed would otherwise be ignored silently.
        assertThat(stubs.keySet()).isSubsetOf(STUBBABLE_METHODS);
        Timestamp end = clock.timestamp().plus(Duration.ofSeconds(seconds));
        while (clock.timestamp().isBefore(end) && !Thread.currentThread().isInterrupted()) {
            roundRequested = false;
            Duration pause = reconciler.runRound();
            while (!backgroundTasks.isEmpty()) {
                backgroundTasks.remove().run();
            }
            clock.advance(roundRequested ? Duration.ofMillis(1) : pause);
        }
        return this;
    }

    /** Runs a round whose queries never complete. */
    void runRoundWithHangingQueries() {
        var _ = reconciler.runRound();
        backgroundTasks.clear();
    }

    public Plan forcePlan() {
        return reconciler.currentRound().plan(Rules.FORCE);
    }

    /** Returns the results of the forced recoveries in the journal, oldest first. */
    public List<Result> forceResults() {
        return reconciler.world().history().executed(Action.FORCE).stream()
                .map(ActionHistory.Entry::result)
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
    public void onInternalError(RuntimeException error) {
        onError.accept(Plan.internalError(error).detail().orElseThrow());
    }

    @Override
    public void onPlanChanged(Rules rule, Plan plan) {
        if (plan.reason() == Reason.INTERNAL_ERROR) {
            onError.accept(plan.detail().orElseThrow());
        }
        if (rule == Rules.FORCE) {
            forceDecisions.add(plan.kind() + " " + plan.reasonLabel());
        }
    }
}
