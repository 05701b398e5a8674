package dev.holdfast.swarm.core;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.DaemonInfo;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.Reachability;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.ForceReport;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.PersistentState;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.queries.StorageStatus;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Test fixture that builds the {@link World} (the snapshot of all that one agent knows) step by step, on a fake
 * clock. A test stubs query results and reports of other agents, lets time pass, and inspects the plans of the
 * real rules. No action is executed.
 *
 * <p>Unlike in an ordinary builder, each call is an event that the agent observes at once and may remember. Two
 * calls of {@link #withLeader} are two successive polls of Docker, so their order matters.
 *
 * <p>Host number N has the node ID mN, the host name hostN, the address 10.0.0.N and the agent name aN. The agent under
 * test runs on host 1. Initially it is not the VRRP MASTER, knows no other agent, and has not polled the Swarm's state.
 * Its storage works, and it has no task containers.
 */
public final class WorldBuilder {

    public static final ClusterFacts CLUSTER = new ClusterFacts(
            "cluster",
            /* autolock= */ false,
            /* dataPathPort= */ 4789,
            /* trustRoot= */ Optional.of("ca"),
            /* forceRotate= */ 0);

    private final Map<Query<?>, Object> stubs = new HashMap<>();
    /** The reports that are delivered again whenever the clock advances, by agent name. */
    private final Map<String, Heartbeat> activeReports = new TreeMap<>();
    /** Every agent that has ever reported, including those that have stopped, by name. */
    private final Map<String, KnownPeers.Peer> hosts = new TreeMap<>();

    private final List<Function<Query<?>, Object>> sensors = new ArrayList<>();
    private World world;
    private long lastEntryId;

    public WorldBuilder() {
        this(HealConfig.defaults());
    }

    public WorldBuilder(HealConfig heal) {
        // The monotonic clock overflows after a minute, so that tests also cover the wraparound.
        Timestamp start = new Timestamp(Long.MAX_VALUE - 60_000_000_000L, Instant.parse("2026-01-01T00:00:00Z"));
        world = World.initial(
                start,
                new SwarmConfig(true, SwarmConfig.DEFAULT_DOCKER_HOST, Optional.empty(), heal, Set.of()),
                PersistentState.INITIAL);
        DaemonInfo daemon =
                new DaemonInfo(/* runId= */ Optional.of("first"), List.of(), /* restartObstacle= */ Optional.empty());
        stub(new Query.InspectDaemon(), new ApiReply.Ok<>(daemon));
        stub(new Query.CheckStorage(), StorageStatus.HEALTHY);
        stub(new Query.ListLocalAddresses(), Set.of(InetAddress.ofLiteral("10.0.0.1")));
        stub(new Query.ListTaskContainers(), new ApiReply.Ok<>(List.of()));
    }

    /**
     * Returns manager number {@code n}, either reachable and ready, or unreachable and down. Manager 1 is the
     * leader.
     */
    public static SwarmNode manager(int n, boolean reached) {
        return new NodeBuilder(n)
                .inRaft(reached ? Reachability.REACHABLE : Reachability.UNREACHABLE, n == 1)
                .state(reached ? NodeState.READY : NodeState.DOWN)
                .build();
    }

    public static SwarmNode worker(int n, boolean ready) {
        return ready ? NodeBuilder.worker(n) : NodeBuilder.downWorker(n);
    }

    /** Returns the report of agent number {@code n}, whose Docker daemon is in the given state. */
    public static Heartbeat report(int n, SwarmState state) {
        return report(n, state, null);
    }

    /** Returns the report of agent number {@code n}, which announces the given action to the other agents. */
    public static Heartbeat report(int n, SwarmState state, Action intent) {
        return new Heartbeat(
                "a" + n,
                /* master= */ false,
                new Heartbeat.SwarmStatus(
                        Optional.ofNullable(state),
                        /* stateMillis= */ 0,
                        Optional.of("m" + n),
                        Optional.of("10.0.0." + n),
                        Optional.of(CLUSTER.id()),
                        state == SwarmState.HAS_LEADER ? Optional.of("m1") : Optional.empty(),
                        new StateVersion(/* epoch= */ 0, /* index= */ 10),
                        /* lastLogIndex= */ Optional.empty()),
                Heartbeat.Containers.EMPTY,
                new Heartbeat.Healing(
                        RecoveryPolicy.GUARDED,
                        Optional.ofNullable(intent),
                        /* blocker= */ Optional.empty(),
                        /* foreignForce= */ Optional.empty(),
                        ForceReport.EMPTY,
                        Set.of(),
                        /* needsRestart= */ false,
                        /* activatedWorkers= */ Optional.empty()),
                AddressReport.EMPTY);
    }

    /** Makes Docker report a Swarm with a leader and the given nodes. */
    public WorldBuilder withLeader(SwarmNode... nodes) {
        return withDocker(SnapshotBuilder.withLeader(nodes).build());
    }

    /** Makes Docker report the given state, with the last known managers and no node list. */
    public WorldBuilder withDocker(SwarmState state) {
        return withDocker(new SnapshotBuilder(state)
                .nodeId("m1")
                .nodeAddress("10.0.0.1")
                .managers(world.persistentState().knownManagers().managers())
                .build());
    }

    public WorldBuilder withDocker(SwarmSnapshot snapshot) {
        return stub(
                new Query.PollDocker(),
                new DockerState.PollResult(snapshot, /* dataFolder= */ Optional.empty(), /* liveRestore= */ false));
    }

    /** Delivers a query result now, and again whenever the query is polled. */
    public <T> WorldBuilder stub(Query<T> query, T value) {
        stubs.put(query, value);
        return apply(new Observation.QueryCompleted<>(query, value, world.now(), world.now()));
    }

    /**
     * Adds a function that answers queries without a {@link #stub}. If the function returns null, the previously
     * added sensors are tried.
     */
    public WorldBuilder addSensor(Function<Query<?>, Object> sensor) {
        sensors.addFirst(sensor);
        return this;
    }

    /** Delivers another agent's report now, and again whenever the clock advances. */
    public WorldBuilder receiveReports(Heartbeat report) {
        activeReports.put(report.agent(), report);
        return advanceClock(Duration.ZERO);
    }

    public WorldBuilder stopReports(String agent) {
        activeReports.remove(agent);
        return this;
    }

    /** Delivers another agent's announcement that it is shutting down, and stops its reports. */
    public WorldBuilder receiveShutdown(String agent) {
        hosts.computeIfPresent(agent, (_, peer) -> peer.withShutdown(world.now()));
        return stopReports(agent);
    }

    public WorldBuilder becomeMaster() {
        return apply(new Observation.MastershipChanged(true));
    }

    /** Adds an action with the given result to the journal. */
    public WorldBuilder recordAction(Plan.Act act, Result result) {
        return apply(new Observation.ActionRecorded(
                ActionHistory.Entry.begin(++lastEntryId, act, world.now()).end(result, "", world.now())));
    }

    /** Simulates a restart of the agent, which keeps only its settings, its persistent state and its journal. */
    public WorldBuilder restartAgent() {
        ActionHistory history = world.history();
        world = World.initial(world.now(), world.config(), world.persistentState());
        history.entries().forEach(entry -> apply(new Observation.ActionRecorded(entry)));
        return advanceClock(Duration.ZERO);
    }

    public WorldBuilder apply(Observation observation) {
        world = world.update(observation);
        return this;
    }

    /** Advances the clock and delivers the other agents' reports, without polling any query. */
    public WorldBuilder advanceClock(Duration time) {
        Timestamp now = world.now().plus(time);
        activeReports.forEach((name, report) ->
                hosts.merge(name, KnownPeers.Peer.of(report, now), (old, _) -> old.withReport(report, now)));
        if (hosts.isEmpty()) {
            return apply(new Observation.Tick(now, KnownPeers.DISABLED));
        }
        int agentCount = hosts.size() + 1;
        KnownPeers peers = new KnownPeers(
                /* channelDisabled= */ false,
                agentCount,
                List.copyOf(hosts.values()),
                Set.copyOf(hosts.keySet()),
                /* byAddress= */ Map.of());
        return apply(new Observation.Tick(now, peers));
    }

    /** Runs one reconciliation round now, and one after each of the given seconds. */
    public WorldBuilder runSeconds(int seconds) {
        runRound();
        for (int i = 0; i < seconds; i++) {
            advanceClock(Duration.ofSeconds(1)).runRound();
        }
        return this;
    }

    /** Runs a reconciliation round: evaluates the rules and answers their queries until they request no new ones. */
    public Round runRound() {
        Set<Query<?>> polled = new HashSet<>();
        while (true) {
            Round round = Round.evaluate(world, Gate.ALL);
            for (Plan plan : round.plans().values()) {
                if (plan.reason() == Reason.INTERNAL_ERROR) {
                    throw new AssertionError(plan.explanation());
                }
            }
            List<Query<?>> newQueries = round.pollIntervals().keySet().stream()
                    .<Query<?>>map(Query.Key::query)
                    .filter(polled::add)
                    .toList();
            if (newQueries.isEmpty()) {
                apply(round.toObservation());
                return round;
            }
            newQueries.forEach(this::answer);
        }
    }

    /** Delivers the stub's result, or else the first sensor's. Without either, the query stays unanswered. */
    @SuppressWarnings("unchecked")
    private <T> void answer(Query<T> query) {
        Stream.concat(Stream.ofNullable(stubs.get(query)), sensors.stream().map(sensor -> sensor.apply(query)))
                .filter(Objects::nonNull)
                .findFirst()
                .ifPresent(
                        value -> apply(new Observation.QueryCompleted<>(query, (T) value, world.now(), world.now())));
    }

    /** Runs a reconciliation round and returns the rule's plan, as the gate has decided it. */
    public Plan plan(Rules rule) {
        return runRound().plan(rule);
    }

    /** Reloads the configuration with this {@code swarm.heal.rejoin}. */
    public WorldBuilder withRejoinMode(HealConfig.RejoinMode mode) {
        return reloadHealConfig(world.config().heal().witnesses(), mode);
    }

    /** Reloads the configuration with these {@code swarm.heal.witnesses}. */
    public WorldBuilder withWitnesses(List<Witness> witnesses) {
        return reloadHealConfig(witnesses, world.config().heal().rejoin());
    }

    private WorldBuilder reloadHealConfig(List<Witness> witnesses, HealConfig.RejoinMode rejoinMode) {
        SwarmConfig swarm = world.config();
        HealConfig heal = swarm.heal();
        HealConfig changed = new HealConfig(
                heal.policy(),
                heal.recoveryDelay(),
                witnesses,
                heal.fenceCheck(),
                heal.backoffMin(),
                heal.backoffMax(),
                heal.bootGrace(),
                heal.patience(),
                heal.restartCommand(),
                rejoinMode);
        return apply(new Observation.ConfigReloaded(
                new SwarmConfig(true, swarm.dockerHost(), swarm.advertiseAddress(), changed, swarm.vips())));
    }

    public World world() {
        return world;
    }

    /** Reloads the configuration with the given policy. */
    public WorldBuilder withPolicy(RecoveryPolicy policy) {
        return apply(new Observation.ConfigReloaded(world().config().withPolicy(policy)));
    }
}
