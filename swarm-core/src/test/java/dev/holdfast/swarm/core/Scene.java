package dev.holdfast.swarm.core;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.Daemon;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.ForceNews;
import dev.holdfast.swarm.core.peer.Serving;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Engine;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Memory;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Settings;
import dev.holdfast.swarm.core.world.Storage;
import dev.holdfast.swarm.core.world.World;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Test fixture that builds the {@link World} (the snapshot of all that one agent knows) step by step, on a fake
 * clock. A test stubs query results and reports of other agents, lets time pass, and inspects the plans of the
 * real rules. No action is executed.
 *
 * <p>Host number N has the node id mN, the host name hostN, the address 10.0.0.N and the agent name aN. The
 * agent under test runs on host 1.
 */
public final class Scene {

    public static final ClusterFacts CLUSTER = new ClusterFacts("cluster", false, 4789, "ca", 0);

    private final Map<Question<?>, Object> stubs = new HashMap<>();
    private final Map<String, AgentReport> activeReports = new TreeMap<>();
    private final Map<String, Hosts.Host> hosts = new TreeMap<>();
    private final List<Function<Question<?>, Object>> sensors = new ArrayList<>();
    private World world;
    private long lastEntryId;

    public Scene() {
        this(HealConfig.defaults());
    }

    public Scene(HealConfig heal) {
        // The monotonic clock overflows after a minute, so that tests also cover the wraparound.
        Moment start = new Moment(Long.MAX_VALUE - 60_000_000_000L, Instant.parse("2026-01-01T00:00:00Z"));
        world = World.start(
                start,
                Settings.of(new SwarmConfig(true, SwarmConfig.DEFAULT_DOCKER_HOST, null, heal, Set.of())),
                Memory.EMPTY);
        fact(new Question.DaemonStatus(), new ApiReply.Ok<>(new Daemon("first", null)));
        fact(new Question.Disk(), Storage.WELL);
        fact(new Question.Addresses(), Set.of(InetAddress.ofLiteral("10.0.0.1")));
        fact(new Question.Containers(), new ApiReply.Ok<>(List.of()));
    }

    /**
     * Returns manager number {@code n}, either reachable and ready, or unreachable and down. Manager 1 is the
     * leader.
     */
    public static SwarmNode manager(int n, boolean reached) {
        return new NodeBuilder(n)
                .inRaft(reached ? "reachable" : "unreachable", n == 1)
                .state(reached ? "ready" : "down")
                .build();
    }

    public static SwarmNode worker(int n, boolean ready) {
        return ready ? NodeBuilder.worker(n) : NodeBuilder.downWorker(n);
    }

    /** Returns the report of agent number {@code n}, whose Docker daemon is in the given state. */
    public static AgentReport report(int n, SwarmState state) {
        return report(n, state, null);
    }

    /** Returns the report of agent number {@code n}, which announces the given action to the other agents. */
    public static AgentReport report(int n, SwarmState state, Action intent) {
        return new AgentReport(
                "a" + n,
                false,
                state,
                0,
                "m" + n,
                "10.0.0." + n,
                CLUSTER.id(),
                state == SwarmState.HAS_LEADER ? "m1" : "",
                new StateVersion(0, 10),
                false,
                null,
                intent,
                Serving.NONE,
                null,
                null,
                null,
                ForceNews.NONE,
                0);
    }

    /** Makes Docker report a Swarm with a leader and the given nodes. */
    public Scene leader(SwarmNode... nodes) {
        return engine(SnapshotBuilder.withLeader(nodes).build());
    }

    /** Makes Docker report the given state, with the last known managers and no node list. */
    public Scene engine(SwarmState state) {
        return engine(new SnapshotBuilder(state)
                .nodeId("m1")
                .nodeAddress("10.0.0.1")
                .managers(world.memory().known().managers())
                .build());
    }

    public Scene engine(SwarmSnapshot snapshot) {
        return fact(new Question.Poll(), new Engine.Reading(snapshot, "", false));
    }

    /** Delivers a query result now, and again whenever the query is polled. */
    public <T> Scene fact(Question<T> query, T value) {
        stubs.put(query, value);
        return tell(new Observation.Answered<>(query, value, world.now(), world.now()));
    }

    /**
     * Adds a function that answers queries without a {@link #fact}. If the function returns null, the previously
     * added sensors are tried.
     */
    public Scene sensor(Function<Question<?>, Object> sensor) {
        sensors.addFirst(sensor);
        return this;
    }

    /** Delivers another agent's report now, and again whenever the clock advances. */
    public Scene hears(AgentReport report) {
        activeReports.put(report.agent(), report);
        return tick(Duration.ZERO);
    }

    public Scene silent(String agent) {
        activeReports.remove(agent);
        return this;
    }

    public Scene master() {
        return tell(new Observation.Mastership(true));
    }

    /** Adds an action with the given result to the journal. */
    public Scene did(Plan.Act act, Result result) {
        return tell(new Observation.Recorded(
                History.Entry.begin(++lastEntryId, act, world.now()).end(result, "", world.now())));
    }

    /** Simulates a restart of the agent, which keeps only its settings, its persistent state and its journal. */
    public Scene restart() {
        History history = world.history();
        world = World.start(world.now(), world.settings(), world.memory());
        history.entries().forEach(entry -> tell(new Observation.Recorded(entry)));
        return tick(Duration.ZERO);
    }

    public Scene tell(Observation observation) {
        world = world.after(observation);
        return this;
    }

    /** Advances the clock and delivers the other agents' reports, without polling any query. */
    public Scene tick(Duration time) {
        Moment now = world.now().plus(time);
        activeReports.forEach(
                (name, report) -> hosts.merge(name, Hosts.Host.of(report, now), (old, _) -> old.reports(report, now)));
        if (hosts.isEmpty()) {
            return tell(new Observation.Tick(now, Hosts.NONE));
        }
        int agentCount = hosts.size() + 1;
        Hosts peers = new Hosts(false, agentCount, List.copyOf(hosts.values()), Set.copyOf(hosts.keySet()), Map.of());
        return tell(new Observation.Tick(now, peers));
    }

    /** Runs one reconciliation round now, and one after each of the given seconds. */
    public Scene pass(int seconds) {
        round();
        for (int i = 0; i < seconds; i++) {
            tick(Duration.ofSeconds(1)).round();
        }
        return this;
    }

    /** Runs a reconciliation round: evaluates the rules and answers their queries until they request no new ones. */
    public Round round() {
        Set<Question<?>> polled = new HashSet<>();
        while (true) {
            Round round = Round.of(world, Gate.ALL);
            for (Plan plan : round.plans().values()) {
                if (plan.reason() == Reason.INTERNAL_ERROR) {
                    throw new AssertionError(plan.detail());
                }
            }
            List<Question<?>> newQueries = round.needs().keySet().stream()
                    .<Question<?>>map(Question.Key::question)
                    .filter(polled::add)
                    .toList();
            if (newQueries.isEmpty()) {
                tell(round.planned());
                return round;
            }
            newQueries.forEach(this::answer);
        }
    }

    @SuppressWarnings("unchecked")
    private <T> void answer(Question<T> query) {
        Stream.concat(Stream.ofNullable(stubs.get(query)), sensors.stream().map(sensor -> sensor.apply(query)))
                .filter(Objects::nonNull)
                .findFirst()
                .ifPresent(value -> tell(new Observation.Answered<>(query, (T) value, world.now(), world.now())));
    }

    /** Runs a reconciliation round and returns the rule's plan, as the gate has decided it. */
    public Plan plan(Rules rule) {
        return round().plan(rule);
    }

    /** Reloads the configuration with this {@code swarm.heal.rejoin}. */
    public Scene rejoin(HealConfig.RejoinMode mode) {
        SwarmConfig swarm = world.settings().swarm();
        HealConfig heal = swarm.heal();
        HealConfig changed = new HealConfig(
                heal.mode(),
                heal.hold(),
                heal.witnesses(),
                heal.backoffMin(),
                heal.backoffMax(),
                heal.bootGrace(),
                heal.patience(),
                heal.restartEngine(),
                mode);
        return tell(new Observation.Configured(
                new SwarmConfig(true, swarm.dockerHost(), swarm.advertiseAddress(), changed, swarm.vips())));
    }

    public World world() {
        return world;
    }

    /** Reloads the configuration with the given heal mode. */
    public Scene policy(HealMode mode) {
        return tell(new Observation.Configured(world().settings().swarm().withMode(mode)));
    }
}
