package dev.holdfast.swarm.core.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.DataFindings;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.Question;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DataCheckTest {
    private static final Plan.Act RESTART =
            new Plan.Act(new Call.RestartEngine(Set.of(), List.of()), Reason.RECOVERING, "");
    private final Shop shop = new Shop();

    private String refusal() {
        return Shop.text(DataCheck.ofForce(shop.scene.world()));
    }

    private Plan admit(Plan.Act wish) {
        return new Gate(List.of(Gate.Check.DATA, Gate.Check.OBSERVE)).admit(wish, _ -> wish, shop.scene.world());
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
        # db ran on, replicas, constraint, who answers, drained, pin, refusal
        m3,    1,  node.id!=none, '', 0, db on host3, ^$
        m3,    1,  node.id!=none, m2, 0, db on host3, ^$
        m3,    1,  node.id==m3,   m2, 0, '',          ^$
        m3,    1,  node.id!=m1,   '', 0, db on host3, ^$
        m3,    1,  node.id!=m1,   m2, 0, db on host3, ^$
        m3,    1,  node.id!=none, m3, 0, db on host3, ^$
        m3,    1,  node.id!=none, '', 1, db on host3, ^$
        m1,    1,  node.id!=none, '', 0, db on host1, ^$
        m1,    1,  node.id!=none, m2, 0, db on host1, ^$
        m1,    1,  node.id!=none, m2, 2, db on host1, ^$
        m1,    1,  node.id==m1,   m2, 0, '',          ^$
        m3 m3, 2,  node.id!=none, '', 0, db on host3, ^$
        m1 m3, 2,  node.id!=none, '', 0, '',          make db global
        m1 m3, -1, node.id!=none, m2, 0, '',          ^$
        '',    0,  node.id!=none, '', 0, '',          ^$
        '',    1,  node.id!=none, '', 0, '',          ^$
        '',    1,  node.id==m1,   '', 0, '',          ^$
        """)
    void aForceIsRefusedWhereNoPinHelps(
            String ranOn, int replicas, String constraint, String answering, int drained, String pin, String refusal) {
        shop.replicas = replicas;
        shop.constraints.add(constraint);
        if (drained > 0) {
            shop.availability(drained, "drain");
        }
        shop.runsOn(ranOn).look().lose(answering);
        assertThat(refusal()).containsPattern(refusal);
        assertThat(Call.Tie.text(DataCheck.pinsForForce(shop.scene.world()))).isEqualTo(pin);
    }

    @ParameterizedTest
    @CsvSource({"ready, ready, ^$", "shutdown, shutdown, ^$", "running, starting, just being moved"})
    void homeIsWhereATaskLastRan(String desired, String state, String refusal) {
        shop.look()
                .down(3)
                .runsOn("")
                .task(1, "m3", "shutdown", "running")
                .task(1, "m2", desired, state)
                .look()
                .lose("");
        assertThat(refusal()).containsPattern(refusal);
        assertThat(Call.Tie.text(DataCheck.pinsForForce(shop.scene.world()))).isEqualTo("db on host3");
    }

    @Test
    void aServiceThatHasMovedUnseenIsNotPulledBack() {
        shop.look().lose("m2").hears(2, "m2", Set.of("db"), null);
        assertThat(refusal()).contains("just being moved");
    }

    @Test
    void aPausedUpdateIsPinnedLikeAnyOtherService() {
        shop.updating = true;
        shop.look().lose("");
        assertThat(refusal()).isEmpty();
        assertThat(pins()).isEqualTo("db on host3");
    }

    @ParameterizedTest
    @ValueSource(strings = {"HOST2", "a;reboot"})
    void aPinNeedsAName(String name) {
        shop.node(3, "m3", name, "worker", "active", "ready").look().lose("");
        assertThat(refusal()).contains("not unique", "node.id==m3");
    }

    private String pins() {
        return Call.Tie.text(DataCheck.pinsForForce(shop.scene.world()));
    }

    private void assertSilentAndHealedWithoutPins() {
        assertThat(DataFindings.of(shop.scene.world())).isEmpty();
        shop.lose("m2");
        assertThat(refusal()).isEmpty();
        assertThat(pins()).isEmpty();
    }

    @Test
    void anUnnamedVolumeIsNoData() {
        shop.data = false;
        shop.unnamedVolume = true;
        shop.runsOn("m1").look();
        assertSilentAndHealedWithoutPins();
    }

    @ParameterizedTest
    @CsvSource({"running, pending", "shutdown, rejected", "shutdown, complete"})
    void aServiceThatNeverRanOrHasFinishedIsLeftAlone(String desired, String state) {
        shop.runsOn("").task(1, "m3", desired, state).look();
        assertSilentAndHealedWithoutPins();
    }

    @Test
    void oneReplicaOnEveryHostHasNowhereToMove() {
        shop.replicas = 3;
        shop.onePerNode = true;
        shop.runsOn("m1 m2 m3").look();
        assertSilentAndHealedWithoutPins();
    }

    @Test
    void oneReplicaPerNodeCanMoveToASpareHost() {
        shop.replicas = 2;
        shop.onePerNode = true;
        shop.runsOn("m1 m3").look().lose("");
        assertThat(refusal()).contains("replicas with their own data");
    }

    @Test
    void drainedHostsAreNoReasonToWarn() {
        assertThat(shop.availability(1, "drain").availability(2, "drain").look().finding(Code.DATA_NOT_PINNED))
                .isEmpty();
    }

    @Test
    void aServiceOnSharedStorageMayMove() {
        shop.data = false;
        shop.shared = true;
        shop.look().runsOn("m2").look();
        assertSilentAndHealedWithoutPins();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # seen from here, seen by its host, constraint, pin
            SHARED, SHARED, node.id!=none, ''
            SHARED, LOCAL,  node.id!=none, db on host3
            LOCAL,  SHARED, node.id!=none, db on host3
            LOCAL,  SHARED, node.id!=m1,   ''
            NONE,   LOCAL,  node.id!=none, ''
            """)
    void hostsMayDifferInWhatTheyMount(DataLocation here, DataLocation there, String constraint, String pin) {
        shop.data = here == DataLocation.LOCAL;
        shop.shared = here == DataLocation.SHARED;
        shop.constraints.add(constraint);
        shop.look()
                .hears(3, "m3", null, Map.of("db", there))
                .look()
                .scene
                .silent("a3")
                .pass(20);
        shop.look().lose("");
        assertThat(pins()).isEqualTo(pin);
    }

    @ParameterizedTest
    @CsvSource({"0, node.hostname==host3", "20, node.hostname==host3", "600, node.id==m3"})
    void twoEntriesWithOneNameAreOneHostUnlessBothStayReady(int seconds, String advice) {
        shop.look().pass(100).nodes.add(Scene.worker(4, true));
        shop.node(4, "new", "host3", "worker", "active", "ready").look().pass(seconds);
        assertThat(shop.down(3).look().pass(100).look().finding(Code.DATA_NOT_PINNED))
                .contains(advice);
    }

    @Test
    void aNewAgentIgnoresTheDeadEntryOfAHostWithANewAddress() {
        shop.nodes.add(Scene.worker(4, true));
        shop.down(3)
                .node(4, "new", "host3", "worker", "active", "ready")
                .runsOn("new")
                .look()
                .lose("");
        assertThat(pins()).isEqualTo("db on host3");
    }

    @Test
    void aReplicaThatMovesInWithAnotherIsReported() {
        shop.replicas = 3;
        shop.runsOn("m1 m2 m3").look().down(3).runsOn("m1 m2 m1").look();
        assertThat(shop.finding(Code.DATA_LEFT_BEHIND)).contains("A replica of service db", "old volume is on host3");
    }

    @Test
    void scalingDownLeavesNothingBehind() {
        shop.replicas = 3;
        shop.runsOn("m1 m2 m3").look();
        shop.replicas = 2;
        assertThat(shop.look().runsOn("m1 m2").look().finding(Code.DATA_LEFT_BEHIND))
                .isEmpty();
    }

    @Test
    void aRestartBeginsWithThePinsOfThisHost() {
        shop.look();
        assertThat(admit(RESTART)).isEqualTo(RESTART);
        shop.runsOn("m1").look();
        assertThat(Shop.text(admit(RESTART))).isEqualTo("pin db on host1");
        shop.pinnedTo("host1").look();
        assertThat(admit(RESTART)).isEqualTo(RESTART);
        shop.unnamedVolume = true;
        shop.look();
        assertThat(admit(RESTART)).isEqualTo(RESTART);
        shop.scene.fact(new Question.Services(), new ApiReply.NotAsked<>());
        assertThat(admit(RESTART).reason()).isEqualTo(Reason.DATA_UNKNOWN);
    }

    @Test
    void theOnlyManagerPinsTheServicesOfItsWorkersToo() {
        shop.down(2).nodes.set(2, Scene.worker(3, true));
        shop.look();
        assertThat(Shop.text(admit(RESTART))).isEqualTo("pin db on host3");
    }

    @Test
    void whoObservesPinsNothing() {
        shop.runsOn("m1").look().scene.policy(HealMode.OBSERVE);
        Plan.Act forAnotherHost = new Plan.Act(RESTART.call(), Reason.OVERLAY_SPLIT, "");
        assertThat(admit(forAnotherHost)).isEqualTo(new Plan.Would(forAnotherHost));
    }

    @Test
    void aStoppedServiceIsStartedOnlyWithItsData() {
        shop.oneShot = true;
        shop.runsOn("m1").look().scene.fact(new Question.Containers(), new ApiReply.Ok<>(List.of()));
        shop.runsOn("").look();
        assertThat(Shop.text(admit(new Plan.Act(new Call.StartService("db"), Reason.STOPPED_BY_FORCE, ""))))
                .isEqualTo("pin db on host1");
    }

    @ParameterizedTest
    @CsvSource({"true, OLD_TASK_RUNS", "false, REJOINING"})
    void noNodeJoinsBesideAWriterOfAnEarlierNode(boolean data, Reason reason) {
        shop.data = data;
        shop.runsOn("m1").look().scene.engine(SwarmState.INACTIVE);
        OwnNode later = new OwnNode("m9", Scene.CLUSTER, "10.0.0.1", 2377, true, 0, "active");
        shop.scene
                .hears(Scene.report(2, SwarmState.HAS_LEADER, null))
                .fact(new Question.NewAddress("10.0.0.1"), Optional.empty())
                .did(new Plan.Act(new Call.Leave(later, NodeSetup.DEFAULTS, 0), Reason.LIMBO, ""), Result.SUCCESS);
        assertThat(Rules.REJOIN.decide(shop.scene.pass(1).world()).reason()).isEqualTo(reason);
    }
}
