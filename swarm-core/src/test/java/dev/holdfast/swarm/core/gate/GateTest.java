package dev.holdfast.swarm.core.gate;

import static dev.holdfast.swarm.core.Scene.manager;
import static dev.holdfast.swarm.core.Scene.report;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.config.HealConfig.RejoinMode;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.gate.Gate.Check;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rule;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Storage;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Each row is stopped by one check, and passes without it. */
class GateTest {

    private static final Plan.Act RESTART = wish(new Call.RestartEngine(Set.of(), List.of()));
    private static final Plan.Act DEMOTE = wish(new Call.Demote("m3"));
    private static final Plan.Act REMOVE = wish(new Call.Remove("m9"));
    private static final Plan.Act PATIENT = wish(new Call.Remove("after a minute"));

    private static final Plan.Act ASKS = wish(new Call.Remove("with consent"));

    record Row(String name, Check check, Plan.Act wish, String expected, UnaryOperator<Scene> story) {
        @Override
        public String toString() {
            return check + ": " + name;
        }
    }

    private record Wants(Plan.Act wish) implements Rule {
        @Override
        public Optional<Question<Optional<Plan>>> consent(Plan.Act act, World world) {
            return act.equals(ASKS) ? Optional.of(new Question.WayBack(null, List.of(), List.of())) : Optional.empty();
        }

        @Override
        public Plan decide(World world) {
            return wish;
        }

        @Override
        public Duration grace(Plan.Act act, World world) {
            return act.equals(PATIENT) ? Duration.ofMinutes(1) : Duration.ZERO;
        }
    }

    private static Plan.Act wish(Call call) {
        return new Plan.Act(call, Reason.OVERLAY_SPLIT, "");
    }

    private static Scene healthy() {
        return new Scene()
                .leader(manager(1, true), manager(2, true), manager(3, true))
                .fact(new Question.Services(), new ApiReply.Ok<>(new Workload(List.of(), List.of(), true)))
                .hears(report(2, SwarmState.HAS_LEADER, null))
                .hears(report(3, SwarmState.HAS_LEADER, null))
                .pass(1);
    }

    /** The restart is in the journal, and the agent on m3 was just asked. */
    private static Scene atLastLook(Scene scene, AgentReport third) {
        return scene.did(RESTART, Result.RUNNING)
                .fact(new Question.Report("a2"), Optional.of(report(2, SwarmState.HAS_LEADER, null)))
                .fact(new Question.Report("a3"), Optional.ofNullable(third));
    }

    static Stream<Row> rows() {
        return Stream.of(
                new Row("a new wish", Check.GRACE, PATIENT, "wait grace", scene -> scene),
                new Row(
                        "rejoin off",
                        Check.SWITCH,
                        wish(new Call.AbortJoin()),
                        "refuse rejoin-off",
                        scene -> scene.rejoin(RejoinMode.OFF)),
                new Row(
                        "used up before a restart",
                        Check.LIMIT,
                        REMOVE,
                        "refuse limit-reached",
                        scene -> scene.did(REMOVE, Result.SUCCESS)
                                .did(REMOVE, Result.UNKNOWN)
                                .did(REMOVE, Result.FAILURE)
                                .restart()
                                .pass(3500)),
                new Row(
                        "the second failure",
                        Check.LIMIT,
                        REMOVE,
                        "wait backoff",
                        scene -> scene.did(REMOVE, Result.FAILURE)
                                .did(REMOVE, Result.FAILURE)
                                .pass(59)),
                new Row(
                        "just cancelled",
                        Check.LIMIT,
                        REMOVE,
                        "wait backoff",
                        scene -> scene.did(REMOVE, Result.CANCELLED).pass(9)),
                new Row(
                        "a read-only folder",
                        Check.JOURNAL,
                        REMOVE,
                        "refuse state-not-saved",
                        scene -> scene.fact(new Question.Disk(), new Storage(Storage.State.UNUSABLE, ""))),
                new Row(
                        "the engine hangs",
                        Check.FRESH,
                        REMOVE,
                        "wait stale-evidence",
                        scene -> scene.tick(Duration.ofSeconds(30))),
                new Row(
                        "older than the last action",
                        Check.FRESH,
                        REMOVE,
                        "wait stale-evidence",
                        scene -> scene.tick(Duration.ofMillis(1)).did(DEMOTE, Result.SUCCESS)),
                new Row(
                        "a slow last look",
                        Check.FRESH,
                        REMOVE,
                        "wait stale-evidence",
                        scene -> scene.did(REMOVE, Result.RUNNING).tick(Duration.ofSeconds(7))),
                new Row("a suspended host", Check.FRESH, REMOVE, "wait stale-evidence", scene -> {
                    Moment now = scene.world().now();
                    return scene.tell(new Observation.Tick(
                            new Moment(now.nanos(), now.wall().plusSeconds(60)),
                            scene.world().hosts()));
                }),
                new Row(
                        "one of three is lost",
                        Check.QUORUM,
                        RESTART,
                        "refuse would-lose-quorum",
                        scene -> scene.leader(manager(1, true), manager(2, true), manager(3, false))),
                new Row(
                        "one of two",
                        Check.QUORUM,
                        RESTART,
                        "refuse would-lose-quorum",
                        scene -> scene.leader(manager(1, true), manager(2, true))),
                new Row(
                        "the leader has not noticed a loss",
                        Check.QUORUM,
                        RESTART,
                        "refuse would-lose-quorum",
                        scene -> scene.hears(report(3, SwarmState.DOCKER_DOWN, null))),
                new Row(
                        "an agent is silent",
                        Check.QUORUM,
                        RESTART,
                        "refuse would-lose-quorum",
                        scene -> scene.silent("a3").pass(6)),
                new Row(
                        "it is silent at the last look",
                        Check.QUORUM,
                        RESTART,
                        "refuse would-lose-quorum",
                        scene -> atLastLook(scene, null)),
                new Row(
                        "a demotion takes a needed vote",
                        Check.QUORUM,
                        DEMOTE,
                        "refuse would-lose-quorum",
                        scene -> scene.leader(manager(1, true), manager(2, false), manager(3, true))),
                new Row(
                        "an election",
                        Check.QUORUM,
                        DEMOTE,
                        "refuse no-leader",
                        scene -> scene.engine(SwarmState.ELECTING)),
                new Row(
                        "what runs here is unknown",
                        Check.DATA,
                        RESTART,
                        "refuse data-unknown",
                        _ -> new Scene()
                                .leader(manager(1, true), Scene.worker(2, true))
                                .fact(new Question.Services(), new ApiReply.Refused<>(500, ""))
                                .pass(1)),
                new Row(
                        "another manager restarts",
                        Check.TURN,
                        RESTART,
                        "wait other-host-acts",
                        scene -> scene.hears(report(3, SwarmState.HAS_LEADER, Action.RESTART_ENGINE))),
                new Row(
                        "it began in the same second",
                        Check.TURN,
                        RESTART,
                        "wait other-host-acts",
                        scene -> atLastLook(scene, report(3, SwarmState.HAS_LEADER, Action.RESTART_ENGINE))),
                new Row(
                        "policy observe",
                        Check.OBSERVE,
                        REMOVE,
                        "would-remove overlay-split",
                        scene -> scene.policy(HealMode.OBSERVE)),
                new Row(
                        "no token",
                        Check.CONSENT,
                        ASKS,
                        "refuse not-readmitted",
                        scene -> scene.fact(
                                new Question.WayBack(null, List.of(), List.of()),
                                Optional.of(new Plan.Refuse(Reason.NOT_READMITTED, "")))));
    }

    @ParameterizedTest
    @MethodSource("rows")
    void onlyItsCheckStopsIt(Row row) {
        World world = row.story().apply(healthy()).world();
        Plan plan = Gate.ALL.decide(new Wants(row.wish()), world);
        assertThat(plan.kind() + " " + plan.reasonLabel()).isEqualTo(row.expected());

        Gate without = new Gate(
                Stream.of(Check.values()).filter(check -> check != row.check()).toList());
        assertThat(without.decide(new Wants(row.wish()), world)).isEqualTo(row.wish());
    }

    @Test
    void everyCheckHasARow() {
        assertThat(rows().map(Row::check)).contains(Check.values());
    }

    @Test
    void aLimitEndsAfterAnHourAndCountsEachSubject() {
        Scene scene = healthy()
                .did(REMOVE, Result.SUCCESS)
                .did(REMOVE, Result.SUCCESS)
                .did(REMOVE, Result.SUCCESS);
        assertThat(Gate.ALL.decide(new Wants(wish(new Call.Remove("m8"))), scene.world()))
                .isInstanceOf(Plan.Act.class);
        assertThat(Gate.ALL.decide(new Wants(REMOVE), scene.pass(3600).world())).isEqualTo(REMOVE);
    }

    @Test
    void anActionIsAnnouncedFromItsJournalLineUntilTheClusterHasSettled() {
        assertThat(OwnReport.of(
                                "a1",
                                healthy().did(RESTART, Result.RUNNING).pass(90).world())
                        .intent())
                .isEqualTo(Action.RESTART_ENGINE);
        assertThat(OwnReport.of("a1", healthy().did(RESTART, Result.CANCELLED).world())
                        .intent())
                .isNull();
        Scene crashed = healthy().did(RESTART, Result.UNKNOWN).restart();
        assertThat(OwnReport.of("a1", crashed.pass(29).world()).intent()).isEqualTo(Action.RESTART_ENGINE);
        assertThat(OwnReport.of("a1", crashed.pass(1).world()).intent()).isNull();
    }
}
