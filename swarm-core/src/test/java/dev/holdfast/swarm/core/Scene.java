package dev.holdfast.swarm.core;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.Daemon;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.EngineFault;
import dev.holdfast.swarm.core.cluster.Manager;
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
 * Builds the world of a row in a table: manager m1 (host1, 10.0.0.1) in a Swarm of m1, m2 and so on, with the agents a2, a3 and so on.
 * It answers what the rules ask, as the sensors would.
 */
public final class Scene {

    public static final ClusterFacts CLUSTER = new ClusterFacts("cluster", false, 4789, "ca", 0);

    private final Map<Question<?>, Object> facts = new HashMap<>();
    private final Map<String, AgentReport> speaking = new TreeMap<>();
    private final Map<String, Hosts.Host> hosts = new TreeMap<>();
    private final List<Function<Question<?>, Object>> sensors = new ArrayList<>();
    private World world;
    private long ids;

    public Scene() {
        this(HealConfig.defaults());
    }

    public Scene(HealConfig heal) {
        // The monotonic clock overflows after a minute.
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

    public static SwarmNode manager(int n, boolean reached) {
        Manager raft = new Manager(
                "m" + n, "host" + n, new Endpoint("10.0.0." + n, 2377), reached ? "reachable" : "unreachable", n == 1);
        return new SwarmNode(
                "m" + n,
                "host" + n,
                "manager",
                "active",
                reached ? "ready" : "down",
                "10.0.0." + n,
                10,
                Set.of(),
                raft,
                SwarmNode.Traits.NONE);
    }

    public static SwarmNode worker(int n, boolean ready) {
        return new SwarmNode(
                "m" + n,
                "host" + n,
                "worker",
                "active",
                ready ? "ready" : "down",
                "10.0.0." + n,
                10,
                Set.of(),
                null,
                SwarmNode.Traits.NONE);
    }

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

    /** The engine has a leader, which lists these nodes. */
    public Scene leader(SwarmNode... nodes) {
        List<Manager> managers = Stream.of(nodes)
                .map(SwarmNode::manager)
                .filter(Objects::nonNull)
                .toList();
        return engine(new SwarmSnapshot(
                SwarmState.HAS_LEADER,
                "",
                null,
                "m1",
                "10.0.0.1",
                managers,
                List.of(nodes),
                CLUSTER,
                0,
                EngineFault.NONE,
                SwarmSnapshot.LocalState.OTHER));
    }

    /** The engine has no leader. */
    public Scene engine(SwarmState state) {
        return engine(new SwarmSnapshot(
                state,
                "",
                null,
                "m1",
                "10.0.0.1",
                world.memory().known().managers(),
                List.of(),
                null,
                0,
                EngineFault.NONE,
                SwarmSnapshot.LocalState.OTHER));
    }

    public Scene engine(SwarmSnapshot snapshot) {
        return fact(new Question.Poll(), new Engine.Reading(snapshot, "", false));
    }

    /** This is the answer from now on. */
    public <T> Scene fact(Question<T> question, T value) {
        facts.put(question, value);
        return tell(new Observation.Answered<>(question, value, world.now(), world.now()));
    }

    /** Answers the questions without a {@link #fact}; null leaves one to the sensors before. */
    public Scene sensor(Function<Question<?>, Object> sensor) {
        sensors.addFirst(sensor);
        return this;
    }

    /** That agent says this each second from now on. */
    public Scene hears(AgentReport report) {
        speaking.put(report.agent(), report);
        return tick(Duration.ZERO);
    }

    public Scene silent(String agent) {
        speaking.remove(agent);
        return this;
    }

    public Scene master() {
        return tell(new Observation.Mastership(true));
    }

    /** The executor has got so far with it. */
    public Scene did(Plan.Act act, Result result) {
        return tell(new Observation.Recorded(
                History.Entry.begin(++ids, act, world.now()).end(result, "", world.now())));
    }

    /** The agent starts anew, with its memory and its journal. */
    public Scene restart() {
        History history = world.history();
        world = World.start(world.now(), world.settings(), world.memory());
        history.entries().forEach(entry -> tell(new Observation.Recorded(entry)));
        return tick(Duration.ZERO);
    }

    public Scene tell(Observation seen) {
        world = world.after(seen);
        return this;
    }

    /** Time passes, and no sensor answers. */
    public Scene tick(Duration time) {
        Moment now = world.now().plus(time);
        speaking.forEach(
                (name, report) -> hosts.merge(name, Hosts.Host.of(report, now), (old, _) -> old.reports(report, now)));
        return tell(new Observation.Tick(
                now,
                hosts.isEmpty()
                        ? Hosts.NONE
                        : new Hosts(
                                false,
                                hosts.size() + 1,
                                List.copyOf(hosts.values()),
                                Set.copyOf(hosts.keySet()),
                                Map.of())));
    }

    /** Time passes, with a round each second. */
    public Scene pass(int seconds) {
        round();
        for (int i = 0; i < seconds; i++) {
            tick(Duration.ofSeconds(1)).round();
        }
        return this;
    }

    /** {@return the round in which all questions are answered} */
    public Round round() {
        Set<Question<?>> asked = new HashSet<>();
        while (true) {
            Round round = Round.of(world, Gate.ALL);
            for (Plan plan : round.plans().values()) {
                if (plan.reason() == Reason.INTERNAL_ERROR) {
                    throw new AssertionError(plan.detail());
                }
            }
            List<Question<?>> open = round.needs().keySet().stream()
                    .<Question<?>>map(Question.Key::question)
                    .filter(asked::add)
                    .toList();
            if (open.isEmpty()) {
                tell(round.planned());
                return round;
            }
            open.forEach(this::answer);
        }
    }

    @SuppressWarnings("unchecked")
    private <T> void answer(Question<T> question) {
        Stream.concat(Stream.ofNullable(facts.get(question)), sensors.stream().map(sensor -> sensor.apply(question)))
                .filter(Objects::nonNull)
                .findFirst()
                .ifPresent(value -> tell(new Observation.Answered<>(question, (T) value, world.now(), world.now())));
    }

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

    /** Changes only the policy. */
    public Scene policy(HealMode mode) {
        return tell(new Observation.Configured(world().settings().swarm().withMode(mode)));
    }
}
