package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Attachment;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.EngineFault;
import dev.holdfast.swarm.core.cluster.NodeAddresses;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.SwarmObjects;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.config.HealConfig.RejoinMode;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.finding.Findings;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerReply.NodeStatus;
import dev.holdfast.swarm.core.peer.PeerReply.NodeStatus.Kind;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Storage;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Which node leaves and joins again, and which is left alone. This node is m1, and a2 sees a leader. */
class RejoinTest {
    private static final SwarmObjects NOTHING = new SwarmObjects(List.of());
    private static final SwarmObjects WEB =
            new SwarmObjects(List.of(new SwarmObjects.Item("service", "s1", "web", "")));

    private final List<Question.WayBack> asked = new ArrayList<>();
    private Optional<Plan> wayBack = Optional.empty();
    private final Scene scene = Nodes.scene()
            .fact(new Question.Setup(), new ApiReply.Ok<>(NodeSetup.DEFAULTS))
            .fact(new Question.NewAddress("10.0.0.1"), Optional.empty())
            .fact(new Question.Inventory(), new ApiReply.Ok<>(NOTHING))
            .fact(new Question.Ask("a2", new PeerRequest.Inventory()), new PeerReply.Inventory("cluster", NOTHING))
            .sensor(question -> question instanceof Question.WayBack way && asked.add(way) ? wayBack : null);

    private void given(SwarmState state, Kind kind, long mine, long theirs) {
        scene.hears(Nodes.sees("a2", 2, "m2", mine)).leader(Nodes.of("M1 L2")).pass(2);
        assertThat(scene.world().memory().roles().own().epoch()).isEqualTo(mine);
        scene.hears(Nodes.sees("a2", 2, "m2", theirs));
        says("a2", kind, false);
        if (state == SwarmState.HAS_LEADER) {
            scene.leader(Nodes.of("L1"));
        } else {
            scene.engine(state);
        }
    }

    private void says(String agent, Kind kind, boolean demoted) {
        scene.fact(
                new Question.Ask(agent, new PeerRequest.Standing("m1")),
                kind == null
                        ? new PeerReply.NoAnswer("")
                        : new PeerReply.Standing("cluster", new NodeStatus(kind, demoted)));
    }

    private void engine(SwarmState state, String nodeId) {
        scene.engine(new SwarmSnapshot(
                state,
                "",
                null,
                nodeId,
                "",
                List.of(),
                List.of(),
                null,
                0,
                EngineFault.NONE,
                SwarmSnapshot.LocalState.OTHER));
    }

    private void engineWith(String component, Object value) {
        scene.engine(Nodes.with(scene.world().engine().snapshot(), component, value));
    }

    private String after(int seconds) {
        return Nodes.words(scene.pass(seconds).plan(Rules.REJOIN));
    }

    private Call does(String plan, Result result) {
        assertThat(after(0)).isEqualTo(plan);
        Plan.Act act = (Plan.Act) scene.plan(Rules.REJOIN);
        scene.did(act, result);
        return act.call();
    }

    private void leaves(Result result) {
        given(SwarmState.WORKER, Kind.LIMBO, 0, 1);
        scene.pass(120);
        does("leave limbo", result);
        engine(SwarmState.INACTIVE, "");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            WORKER,      LIMBO,       0, 0, leave limbo
            WORKER,      ABSENT,      0, 0, nothing-to-do on-purpose
            WORKER,      ABSENT,      0, 1, leave evicted
            WORKER,      WORKER,      0, 0, nothing-to-do never-a-manager
            WORKER,      REACHABLE,   0, 0, nothing-to-do leader-reaches-it
            WORKER,      UNREACHABLE, 0, 0, wait grace
            WORKER,      ,            0, 0, refuse no-survivor
            BROKEN,      UNREACHABLE, 0, 0, leave error
            BROKEN,      LIMBO,       0, 0, leave error
            BROKEN,      ABSENT,      0, 0, nothing-to-do on-purpose
            BROKEN,      REACHABLE,   0, 0, nothing-to-do leader-reaches-it
            BROKEN,      WORKER,      0, 0, nothing-to-do on-purpose
            BROKEN,      ,            0, 0, refuse no-survivor
            NO_LEADER,   ABSENT,      0, 0, nothing-to-do engine-not-ready
            NO_LEADER,   LIMBO,       0, 0, nothing-to-do engine-not-ready
            NO_LEADER,   UNREACHABLE, 0, 0, nothing-to-do engine-not-ready
            NO_LEADER,   ,            0, 0, nothing-to-do engine-not-ready
            NO_LEADER,   UNREACHABLE, 2, 1, nothing-to-do engine-not-ready
            HAS_LEADER,  ,            0, 0, nothing-to-do as-it-should-be
            HAS_LEADER,  UNREACHABLE, 0, 0, refuse forks-of-equal-age
            HAS_LEADER,  UNREACHABLE, 0, 1, leave stale-fork
            HAS_LEADER,  UNREACHABLE, 1, 0, nothing-to-do as-it-should-be
            HAS_LEADER,  ABSENT,      1, 1, refuse forks-of-equal-age
            HAS_LEADER,  REACHABLE,   0, 1, nothing-to-do as-it-should-be
            INACTIVE,    ABSENT,      0, 0, nothing-to-do on-purpose
            LOCKED,      ABSENT,      0, 0, nothing-to-do engine-not-ready
            DOCKER_DOWN, ABSENT,      0, 0, nothing-to-do engine-not-ready
            STARTING,    ABSENT,      0, 0, nothing-to-do engine-not-ready
            """)
    void afterTwoMinutesAndNotBefore(SwarmState state, Kind kind, long mine, long theirs, String plan) {
        given(state, kind, mine, theirs);
        assertThat(after(119)).isEqualTo(plan.startsWith("leave") ? "wait grace" : plan);
        assertThat(asked).isEmpty();
        assertThat(after(1)).isEqualTo(plan);
    }

    @ParameterizedTest
    @EnumSource(SwarmState.class)
    void oneThatWasDemotedNeverLeaves(SwarmState state) {
        given(SwarmState.WORKER, Kind.WORKER, 0, 0);
        scene.pass(1).restart().engine(state);
        for (Kind kind : Kind.values()) {
            says("a2", kind, false);
            assertThat(after(121)).doesNotStartWith("leave");
        }
    }

    @ParameterizedTest
    @CsvSource({"WORKER, 1", "BROKEN, 1", "NO_LEADER, 0"})
    void oneThatWasDemotedAndRemovedStaysOut(SwarmState state, long theirs) {
        given(state, null, 0, theirs);
        says("a2", Kind.ABSENT, true);
        assertThat(after(121)).startsWith("nothing-to-do");
    }

    @Test
    void withoutAChannelOrAnotherAgentNobodyLeaves() {
        scene.leader(Nodes.of("M1 L2")).engine(SwarmState.WORKER);
        assertThat(after(121)).isEqualTo("refuse peer-channel-missing");
        given(SwarmState.WORKER, Kind.LIMBO, 0, 0);
        scene.silent("a2");
        assertThat(after(121)).isEqualTo("refuse no-survivor");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            UNREACHABLE, NONE,                120, leave error
            LIMBO,       NONE,                120, leave error
            REACHABLE,   NONE,                120, nothing-to-do leader-reaches-it
            WORKER,      NONE,                120, nothing-to-do on-purpose
            ,            NONE,                120, refuse zombie
            UNREACHABLE, COPY_DAMAGED,         29, wait grace
            UNREACHABLE, COPY_DAMAGED,         30, leave error
            UNREACHABLE, CERTIFICATE_EXPIRED,  30, leave error
            UNREACHABLE, CLOCK_WRONG,         120, refuse clock-wrong
            """)
    void anEngineInErrorWithoutAnId(Kind kind, EngineFault fault, int seconds, String plan) {
        given(SwarmState.BROKEN, kind, 0, 0);
        engine(SwarmState.BROKEN, "");
        engineWith("engineFault", fault);
        assertThat(after(seconds)).isEqualTo(plan);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            NO_LEADER, 0, 0, UNREACHABLE, 299, wait grace
            NO_LEADER, 0, 0, UNREACHABLE, 300, leave address-changed
            NO_LEADER, 0, 0, LIMBO,       300, leave address-changed
            NO_LEADER, 0, 0, REACHABLE,   300, nothing-to-do as-it-should-be
            NO_LEADER, 0, 0, WORKER,      300, nothing-to-do engine-not-ready
            NO_LEADER, 1, 0, UNREACHABLE, 300, nothing-to-do engine-not-ready
            NO_LEADER, 0, 1, UNREACHABLE, 300, refuse inventory-unknown
            BROKEN,    0, 0, UNREACHABLE, 120, leave error
            """)
    void aHostWithANewAddressComesBackWithIt(
            SwarmState state, long mine, long theirs, Kind kind, int seconds, String plan) {
        InetAddress moved = InetAddress.ofLiteral("10.0.0.98");
        given(state, kind, mine, theirs);
        scene.fact(new Question.Addresses(), Set.of(moved))
                .fact(new Question.NewAddress("10.0.0.1"), Optional.of(moved));
        assertThat(after(seconds)).isEqualTo(plan);
        if (plan.startsWith("leave")) {
            assertThat(asked.getFirst().reachFirst()).containsExactly(new Endpoint("10.0.0.2", 2377));
            does(plan, Result.SUCCESS);
            engine(SwarmState.INACTIVE, "");
            assertThat(((Call.Join) does("join rejoining", Result.SUCCESS)).advertise())
                    .isEqualTo(moved);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "HAS_LEADER, UNREACHABLE, would-be-lost",
        "NO_LEADER, UNREACHABLE, inventory-unknown",
        "ELECTING, ABSENT, inventory-unknown"
    })
    void aForkThatMayHoldSomethingIsKeptUnlessToldOtherwise(SwarmState state, Kind kind, String reason) {
        given(state, kind, 0, 1);
        scene.fact(new Question.Inventory(), new ApiReply.Ok<>(WEB));
        assertThat(after(120)).isEqualTo("refuse " + reason);
        scene.fact(new Question.Inventory(), new ApiReply.Refused<>(503, ""));
        assertThat(after(120)).isEqualTo("refuse inventory-unknown");
        scene.rejoin(RejoinMode.FORCE);
        assertThat(after(120)).isEqualTo("leave stale-fork");
    }

    @Test
    void aForkThatLosesItsLeaderWaitsAnew() {
        given(SwarmState.HAS_LEADER, Kind.LIMBO, 0, 1);
        scene.rejoin(RejoinMode.FORCE);
        scene.pass(200).engine(SwarmState.ELECTING);
        assertThat(after(119)).isEqualTo("wait grace");
    }

    @ParameterizedTest
    @CsvSource({
        "1, m0, false, LIMBO, true",
        "1, m0, false, ABSENT, true",
        "1, m2, true, LIMBO, true",
        "1, m2, false, LIMBO, false",
        "1, m0, true, UNREACHABLE, false",
        "0, m0, true, LIMBO, false"
    })
    void ofTwoForksOfEqualAgeOneYields(long epoch, String leader, boolean shared, Kind kind, boolean yields) {
        given(SwarmState.HAS_LEADER, kind, epoch, epoch);
        scene.hears(Nodes.sees("a2", 2, leader, epoch));
        if (shared) {
            scene.hears(Nodes.sees("a4", 4, leader, epoch));
        }
        assertThat(after(120)).isEqualTo(yields ? "leave second-fork" : "refuse forks-of-equal-age");
        scene.rejoin(RejoinMode.FORCE);
        scene.fact(new Question.Inventory(), new ApiReply.Ok<>(WEB));
        assertThat(after(120)).isEqualTo("refuse forks-of-equal-age");
        scene.fact(new Question.Inventory(), new ApiReply.Ok<>(NOTHING)).leader(Nodes.of("L1 M3"));
        assertThat(after(120)).isEqualTo("refuse forks-of-equal-age");
    }

    @Test
    void aQuorumIsKeptAlsoWhenItsOtherManagersHaveJustGone() {
        given(SwarmState.HAS_LEADER, Kind.LIMBO, 0, 9);
        for (String nodes : List.of("L1 M3 M4", "L1 g3 g4")) {
            scene.leader(Nodes.of(nodes));
            assertThat(after(200)).isEqualTo("refuse fork-is-a-quorum");
        }
        scene.leader(Nodes.of("L1"));
        assertThat(after(119)).isEqualTo("wait grace");
    }

    @ParameterizedTest
    @EnumSource(
            names = {
                "LIMBO",
                "REJOIN_OFF",
                "LIMIT_REACHED",
                "STATE_NOT_SAVED",
                "ADVERTISE_ADDRESS_UNKNOWN",
                "LIVE_RESTORE",
                "AUTHORITY_UNKNOWN",
                "CALL_FAILED"
            })
    void aHostThatWouldNotLeaveAsksForNoTokenAndSoCausesNoDemotion(Reason reason) {
        given(SwarmState.WORKER, Kind.LIMBO, 0, 0);
        switch (reason) {
            case LIMBO -> scene.policy(HealMode.OBSERVE);
            case REJOIN_OFF -> scene.rejoin(RejoinMode.OFF);
            case LIMIT_REACHED -> {
                for (int i = 0; i < 3; i++) {
                    scene.did(
                            new Plan.Act(new Call.Leave(OwnNode.NONE, NodeSetup.DEFAULTS, 0), Reason.LIMBO, ""),
                            Result.SUCCESS);
                }
                scene.did(new Plan.Act(new Call.EndRejoin(), Reason.REJOINING, ""), Result.SUCCESS)
                        .restart();
            }
            case STATE_NOT_SAVED -> scene.fact(new Question.Disk(), new Storage(Storage.State.UNUSABLE, ""));
            case ADVERTISE_ADDRESS_UNKNOWN -> scene.fact(new Question.Addresses(), Set.of());
            case LIVE_RESTORE ->
                scene.fact(
                        new Question.Poll(),
                        Nodes.with(scene.world().engine().poll().value(), "liveRestore", true));
            case AUTHORITY_UNKNOWN -> {
                scene.leader(Nodes.of("M1 L2"));
                engineWith("cluster", Nodes.with(Scene.CLUSTER, "trustRoot", null));
                scene.engine(SwarmState.WORKER);
            }
            default -> scene.fact(new Question.Setup(), new ApiReply.Refused<>(500, ""));
        }
        assertThat(after(200)).isEqualTo((reason == Reason.LIMBO ? "would-leave " : "refuse ") + reason.label());
        assertThat(asked).isEmpty();
    }

    @Test
    void withoutTheTokenNobodyLeavesAndItsOwnDemotionCostsNoSecondGrace() {
        given(SwarmState.BROKEN, Kind.UNREACHABLE, 0, 0);
        wayBack = Optional.of(new Plan.Refuse(Reason.NOT_READMITTED, ""));
        assertThat(after(200)).isEqualTo("refuse not-readmitted");
        wayBack = Optional.empty();
        says("a2", Kind.LIMBO, false);
        scene.engine(SwarmState.WORKER);
        assertThat(after(1)).isEqualTo("leave limbo");
    }

    @Test
    void aRotatedJoinTokenBecomesAFindingWithTheCommands() {
        given(SwarmState.BROKEN, Kind.UNREACHABLE, 0, 0);
        wayBack = Optional.of(new Plan.Refuse(Reason.JOIN_TOKEN_ROTATED, ""));
        assertThat(after(200)).isEqualTo("refuse join-token-rotated");
        assertThat(Findings.of(scene.round(), "a1"))
                .filteredOn(finding -> finding.text().contains("rotated"))
                .singleElement()
                .asString()
                .contains("docker swarm join-token manager");
    }

    @Test
    void oneThatRejoinsByItselfIsLeftAlone() {
        given(SwarmState.WORKER, Kind.LIMBO, 0, 0);
        scene.pass(100).leader(Nodes.of("M1 L2")).pass(1).engine(SwarmState.WORKER);
        assertThat(after(100)).isEqualTo("wait grace");
    }

    @Test
    void observeStopsALeaveAtTheLastLookAndNothingFollows() {
        given(SwarmState.WORKER, Kind.LIMBO, 0, 0);
        scene.pass(120).fact(new Question.Report("a2"), Optional.empty());
        does("leave limbo", Result.RUNNING);
        scene.policy(HealMode.OBSERVE);
        assertThat(after(0)).isEqualTo("would-leave limbo");
        scene.tell(new Observation.Recorded(scene.world()
                .history()
                .running()
                .orElseThrow()
                .end(Result.CANCELLED, "", scene.world().now())));
        engine(SwarmState.INACTIVE, "");
        assertThat(after(20)).isEqualTo("nothing-to-do on-purpose");
    }

    @ParameterizedTest
    @EnumSource(names = {"SUCCESS", "FAILURE", "UNKNOWN"})
    void itIsFinishedWithACrashAfterEachStepAndUnderObserve(Result result) {
        scene.fact(
                new Question.Setup(),
                new ApiReply.Ok<>(new NodeSetup(
                        new NodeAddresses("", "", "10.9.0.1"),
                        List.of(
                                new Attachment("gone", "web", List.of()),
                                new Attachment("proxy", "web", List.of("front"))))));
        leaves(result);
        scene.policy(HealMode.OBSERVE).restart();
        assertThat(((Call.Join) does("join rejoining", result)).addresses().dataPath())
                .isEqualTo("10.9.0.1");
        engine(SwarmState.ELECTING, "m9");
        assertThat(after(200)).isEqualTo("wait rejoining");
        engine(SwarmState.HAS_LEADER, "m9");
        scene.restart();
        assertThat(does("label m9 rejoining", Result.UNKNOWN)).isEqualTo(new Call.Label("m9", "m1"));
        for (String step : List.of("label m9", "attach web gone", "attach web proxy", "end-rejoin")) {
            scene.restart();
            does(step + " rejoining", step.contains("gone") ? Result.FAILURE : Result.SUCCESS);
        }
        scene.restart();
        engine(SwarmState.INACTIVE, "");
        assertThat(after(200)).isEqualTo("nothing-to-do on-purpose");
    }

    @Test
    void theLabelsWaitForALeaderAndAreTriedForHalfAMinute() {
        leaves(Result.SUCCESS);
        engine(SwarmState.ELECTING, "m9");
        assertThat(after(119)).isEqualTo("wait grace");
        engine(SwarmState.HAS_LEADER, "m9");
        does("label m9 rejoining", Result.FAILURE);
        for (int seconds : List.of(2, 4, 8, 16)) {
            scene.pass(seconds);
            does("label m9 rejoining", Result.FAILURE);
        }
        assertThat(after(0)).isEqualTo("end-rejoin rejoining");
    }

    @ParameterizedTest
    @CsvSource({"WORKER, m1", "BROKEN, ''"})
    void aLeaveThatWasNeverMadeIsNotMadeUpForUnchecked(SwarmState state, String id) {
        leaves(Result.UNKNOWN);
        engine(state, id);
        assertThat(after(120)).isEqualTo("end-rejoin rejoining");
    }

    @Test
    void anEngineThatGetsStuckWhileItJoinsBeginsAnew() {
        leaves(Result.SUCCESS);
        does("join rejoining", Result.FAILURE);
        engine(SwarmState.STARTING, "");
        assertThat(after(119)).isEqualTo("wait grace");
        engine(SwarmState.BROKEN, "");
        scene.pass(1);
        does("abort-join rejoining", Result.SUCCESS);
        engine(SwarmState.INACTIVE, "");
        assertThat(after(0)).isEqualTo("join rejoining");
        scene.rejoin(RejoinMode.OFF);
        assertThat(after(0)).isEqualTo("refuse rejoin-off");
    }

    @Test
    void itDoesNotJoinBesideItsOldTasks() {
        leaves(Result.SUCCESS);
        scene.fact(
                new Question.Containers(),
                new ApiReply.Ok<>(List.of(new TaskContainer("c", "t", "s", "db", "m1", false))));
        assertThat(after(1)).isEqualTo("refuse old-task-runs");
    }

    @Test
    void thePauseBetweenJoinsGrowsUpToTenMinutes() {
        leaves(Result.SUCCESS);
        for (int pause : List.of(30, 60, 120, 240, 480, 600, 600, 600)) {
            does("join rejoining", Result.FAILURE);
            assertThat(after(pause - 1)).isEqualTo("wait backoff");
            scene.pass(1);
        }
    }

    @Test
    void aLiarNeitherLeadsANodeAwayNorKeepsItOut() {
        given(SwarmState.WORKER, Kind.UNREACHABLE, 0, 0);
        // It says that it is beside the leader, as a2 truly is.
        scene.hears(Nodes.sees("liar", 2, "m2", 9));
        says("liar", Kind.LIMBO, false);
        assertThat(after(600)).isEqualTo("wait grace");
        says("a2", Kind.LIMBO, false);
        scene.pass(120);
        does("leave limbo", Result.SUCCESS);
        engine(SwarmState.INACTIVE, "");
        assertThat(((Call.Join) does("join rejoining", Result.FAILURE)).agents())
                .containsExactly("liar");
        scene.pass(600);
        assertThat(((Call.Join) does("join rejoining", Result.FAILURE)).agents())
                .containsExactly("a2", "liar");
        scene.silent("liar").pass(100);
        assertThat(asked.getLast().agents())
                .as("never an older copy with one manager")
                .isEmpty();
    }
}
