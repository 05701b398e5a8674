package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.EngineFault;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.RestartHarm;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.Findings;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RestartEngineTest {

    private ForcedHost host = new ForcedHost();

    private void given(String circumstance) {
        Scene scene = host.scene;
        switch (circumstance) {
            case "none", "no command" -> {}
            case "unused" -> host.users = Set.of();
            case "made later" -> host.created = host.now();
            case "no gossip" -> {
                host.users = Set.of();
                host.gossip = "";
            }
            case "dead" -> host.listens = false;
            case "split" -> host.peers = Set.of("10.0.0.1");
            case "firewall" -> host.living = Set.of("m2");
            case "stale" -> {
                host.users = Set.of("web");
                host.tasks.set(0, ForcedHost.task("t2", "m2", 1, "running", "running", host.now()));
            }
            case "lacks tasks" -> host.web = ForcedHost.web(2, false, false);
            case "done" -> host.tasks.set(0, ForcedHost.task("t2", "m1", 1, "shutdown", "complete", host.now()));
            case "update" ->
                host.web = new SwarmService(
                        "web",
                        "web",
                        1,
                        Map.of(),
                        host.web.ports(),
                        2,
                        true,
                        false,
                        false,
                        SwarmService.Template.of(List.of()));
            case "clients" ->
                scene.fact(
                        new Question.Clients(),
                        new ApiReply.Ok<>(Stream.of("CONTAINER", "PORT")
                                .map(kind -> CheckResult.ofService(CheckResult.Kind.valueOf(kind), "web", false, ""))
                                .toList()));
            case "joined" -> host.managers(2, 2);
            case "observe" -> host.observe();
            case "unlisted" -> scene.fact(new Question.RestartHarms(), new ApiReply.Refused<>(500, ""));
            case "stuck" ->
                scene.engine(new SwarmSnapshot(
                        SwarmState.BROKEN,
                        "",
                        null,
                        "",
                        "",
                        List.of(),
                        List.of(),
                        null,
                        0,
                        EngineFault.NODE_LOST,
                        SwarmSnapshot.LocalState.OTHER));
            case "other restarts" -> scene.hears(Scene.report(2, SwarmState.HAS_LEADER, Action.RESTART_ENGINE));
            case "other is down" -> scene.hears(Scene.report(2, SwarmState.DOCKER_DOWN, null));
            case "tried" ->
                scene.did(
                                new Plan.Act(
                                        new Call.RestartEngine(false, Set.of(), Map.of()), Reason.NETWORK_DEAD, ""),
                                Result.UNKNOWN)
                        .restart();
            case "autolock", "paused" -> {
                Manager raft = Scene.manager(1, true).manager();
                var self = new SwarmNode(
                        "m1",
                        "host1",
                        "manager",
                        circumstance.equals("paused") ? "pause" : "active",
                        "ready",
                        "",
                        1,
                        Set.of(),
                        raft,
                        SwarmNode.Traits.NONE);
                var cluster = new ClusterFacts("cluster", circumstance.equals("autolock"), 0, null, 0);
                scene.engine(new SwarmSnapshot(
                        SwarmState.HAS_LEADER,
                        "",
                        null,
                        "m1",
                        "",
                        List.of(raft),
                        List.of(self),
                        cluster,
                        0,
                        EngineFault.NONE,
                        SwarmSnapshot.LocalState.OTHER));
            }
            default ->
                host.harms = List.of(RestartHarm.Kind.valueOf(circumstance).of("db"));
        }
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # circumstances,      seconds, plan
            none,                  0, restart-engine stale-load-balancer
            unused,               10, nothing-to-do as-it-should-be
            made later,           10, nothing-to-do as-it-should-be
            joined,                0, nothing-to-do as-it-should-be
            no gossip,             4, wait settling
            no gossip,             5, restart-engine gossip-dead
            observe,               0, would-restart-engine stale-load-balancer
            unlisted,              0, refuse restart-unsafe
            LIVE_RESTORE,          0, refuse restart-unsafe
            STOPS_CONTAINER,       0, refuse restart-unsafe
            SLOW_STOP,             0, refuse restart-unsafe
            JOB,                   0, restart-engine stale-load-balancer
            JOB,                  20, refuse restart-unsafe
            lacks tasks,          20, restart-engine stale-load-balancer
            none,                100, nothing-to-do as-it-should-be
            stuck+SERVICE_UNKNOWN, 0, restart-engine engine-stuck
            stuck+LIVE_RESTORE,    0, refuse restart-unsafe
            stuck,               100, nothing-to-do as-it-should-be
            """)
    void rightAfterTheForce(String circumstances, int seconds, String plan) {
        host.force();
        Stream.of(circumstances.split("\\+")).forEach(this::given);
        host.scene.pass(seconds);
        assertThat(host.plan(Rules.RESTART_ENGINE)).isEqualTo(plan);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # circumstances, seconds, minutes since the force, reached, managers, plan
            clients,             200,    5, 3, 3, nothing-to-do as-it-should-be
            lacks tasks,         200,    5, 2, 3, nothing-to-do as-it-should-be
            dead,                 29,    5, 1, 1, wait settling
            dead+lacks tasks,     30,    5, 1, 1, restart-engine network-dead
            dead,                 30,   60, 1, 1, nothing-to-do as-it-should-be
            no gossip,            30,    5, 1, 1, restart-engine gossip-dead
            stale,                30, 9000, 3, 3, restart-engine stale-load-balancer
            split,                89,    5, 3, 3, wait settling
            split,                90,    5, 3, 3, restart-engine overlay-split
            split+update,        200,    5, 3, 3, wait settling
            split+firewall,       90,    5, 3, 3, refuse no-cure
            split+lacks tasks,    90,    5, 3, 3, refuse restart-unsafe
            split+done,           90,    5, 3, 3, restart-engine overlay-split
            # Two managers never restart at once, also while the leader still lists both as reachable.
            stale+other restarts, 30,    5, 3, 3, wait other-host-acts
            stale+other is down,  30,    5, 3, 3, refuse would-lose-quorum
            dead,                 30,    5, 2, 3, refuse would-lose-quorum
            dead,                 30,    5, 2, 2, refuse would-lose-quorum
            dead+tried,           30,    5, 1, 1, restart-engine network-dead
            dead+tried+tried,     30,    5, 1, 1, refuse no-cure
            dead+no command,      30,    5, 1, 1, refuse network-dead
            dead+observe,         30,    5, 1, 1, would-restart-engine network-dead
            dead+JOB,             30,    5, 1, 1, refuse restart-unsafe
            dead+LIVE_RESTORE,    30,    5, 1, 1, refuse restart-unsafe
            dead+autolock,        30,    5, 1, 1, refuse restart-unsafe
            dead+paused,          30,    5, 1, 1, refuse restart-unsafe
            """)
    void later(String circumstances, int seconds, int minutes, int reached, int managers, String plan) {
        if (circumstances.contains("no command")) {
            host = new ForcedHost(List.of());
        }
        host.forceWithoutBalancer()
                .managers(reached, managers)
                .scene
                .tick(Duration.ofMinutes(minutes))
                .round();
        Stream.of(circumstances.split("\\+")).forEach(this::given);
        host.scene.pass(seconds);
        assertThat(host.plan(Rules.RESTART_ENGINE)).isEqualTo(plan);
    }

    @ParameterizedTest
    @CsvSource({"none, restart-engine", "observe, would-restart-engine", "joined, nothing-to-do"})
    void theLastLookDecidesAgain(String circumstance, String kind) {
        Scene scene = host.force().scene;
        Plan.Act wish = (Plan.Act) scene.plan(Rules.RESTART_ENGINE);
        scene.tick(Duration.ofSeconds(1)).did(wish, Result.RUNNING);
        assertThat(Gate.ALL.decide(Rules.RESTART_ENGINE, scene.world()).reason())
                .isEqualTo(Reason.STALE_EVIDENCE);
        given(circumstance);
        scene.fact(new Question.Report("a2"), Optional.empty());
        assertThat(scene.plan(Rules.RESTART_ENGINE).kind()).isEqualTo(kind);
    }

    @Test
    void oneRestartMakesItWhole() {
        assertThat(host.force().run(1).othersTakeTheTask().done).hasSize(1);
        assertThat(host.health().faults()).isEmpty();
    }

    @Test
    void aFaultThatOutlivesTheRestartGetsOneMore() {
        host.force().helps = false;
        given("no gossip");
        assertThat(host.run(4000).done)
                .extracting(Plan::reason)
                .containsExactly(Reason.GOSSIP_DEAD, Reason.GOSSIP_DEAD);
        assertThat(host.health().text()).contains("has no gossip");
    }

    @Test
    void anUnsafeRestartIsLeftOutAndTheFaultIsToldOnceClientsMeetIt() {
        given("STOPS_CONTAINER");
        assertThat(host.force().run(120).health().faults()).isEmpty();
        host.scene.restart();
        assertThat(host.othersTakeTheTask().done).isEmpty();
        assertThat(host.health().text()).contains("network ingress", "restart of Docker");
        assertThat(host.plan(Rules.RESTART_ENGINE)).isEqualTo("refuse restart-unsafe");
        host.harms = List.of();
        assertThat(host.run(120).done).hasSize(1);
    }

    @Test
    void anElectionAfterACallThatFailedLeavesTheLoadBalancersWhole() {
        host.force().gossip = "first";
        assertThat(host.othersTakeTheTask().done).isEmpty();
    }

    @Test
    void whatNoForceOfThisAgentCausedIsOnlyReported() {
        host.gossip = "forced by hand";
        host.listens = false;
        assertThat(host.othersTakeTheTask().done).isEmpty();
        assertThat(host.health().text()).contains("network ingress", "port 7946", "systemctl restart docker");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # ran before, meant to run, the restart, stops after, came back first, starts
            true,  true,  SUCCESS,  10, false, 1
            true,  true,  UNKNOWN,  10, false, 1
            true,  true,  SUCCESS,  10, true,  0
            false, true,  SUCCESS,  10, false, 0
            true,  true,  SUCCESS, 200, false, 0
            true,  false, SUCCESS,  10, false, 0
            true,  true,  FAILURE,  10, false, 0
            """)
    void aContainerThatTheRestartLeavesStoppedIsStartedOnce(
            boolean ran, boolean meant, Result result, int seconds, boolean cameBack, int starts) {
        host.proxy = new StandaloneContainer("c9", "proxy", ran, meant, Instant.EPOCH);
        host.result = result;
        host.force().run(seconds).observe();
        if (result == Result.UNKNOWN) {
            host.scene.restart();
            host.result = Result.SUCCESS;
        }
        host.proxy = new StandaloneContainer("c9", "proxy", false, meant, cameBack ? host.now() : Instant.EPOCH);
        assertThat(host.run(60).count(Action.START_CONTAINER)).isEqualTo(starts);
    }

    /** The engine may have been on its way down still. */
    @ParameterizedTest
    @CsvSource({"UNKNOWN", "FAILURE"})
    void aStartThatMayNotHaveWorkedIsRepeated(Result result) {
        host.proxy = new StandaloneContainer("c9", "proxy", true, true, Instant.EPOCH);
        host.force().run(10);
        host.result = result;
        host.proxy = new StandaloneContainer("c9", "proxy", false, true, Instant.EPOCH);
        assertThat(host.run(60).count(Action.START_CONTAINER)).isGreaterThan(1);
    }

    /** A Raspberry Pi starts Docker before it knows the time. */
    @Test
    void aLoadBalancerFromABootWithoutAClockIsNotOlderThanTheForce() {
        ForcedHost pi = new ForcedHost().forceWithoutBalancer().othersTakeTheTask();
        long nanos = pi.scene.world().now().nanos();
        pi.scene
                .tell(new Observation.Tick(
                        new Moment(nanos, Instant.ofEpochSecond(60)),
                        pi.scene.world().hosts()))
                .restart();
        pi.created = pi.now();
        pi.users = Set.of("web");
        assertThat(pi.run(90).count(Action.RESTART_ENGINE)).isZero();
    }

    @Test
    void aRestartThatIsLeftToAPersonStaysAWarningUntilItIsDone() {
        Function<ForcedHost, List<Code>> codes = host -> Findings.of(host.scene.round(), "m1").stream()
                .map(Finding::code)
                .toList();
        assertThat(codes.apply(new ForcedHost().force().run(120))).doesNotContain(Code.RESTART_PENDING);

        ForcedHost host = new ForcedHost().forceWithoutBalancer().run(20).othersTakeTheTask();
        host.scene.tick(Duration.ofDays(3));
        assertThat(codes.apply(host.run(60))).contains(Code.RESTART_PENDING);

        host.scene.engine(SwarmState.DOCKER_DOWN).round();
        host.gossip = "restarted";
        host.created = host.now();
        assertThat(codes.apply(host.managers(3, 3).run(30))).doesNotContain(Code.RESTART_PENDING);
    }
}
