package dev.holdfast.swarm.core.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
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
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests which actions are refused, and which need pins (temporary placement constraints), to keep a service with
 * its data. In the {@link Shop}, the agent runs on host1 (node m1), and the service db has its volume on host3
 * (node m3). A force is {@code docker swarm init --force-new-cluster}.
 */
class DataCheckTest {
    private static final Plan.Act RESTART =
            new Plan.Act(new Call.RestartEngine(Set.of(), List.of()), Reason.RECOVERING, "");
    private final Shop swarm = new Shop();

    /** Returns why a force would be refused, or an empty text if the force is allowed. */
    private String forceRefusal() {
        return Shop.text(DataCheck.ofForce(swarm.scene.world()));
    }

    private Plan admit(Plan.Act proposal) {
        return new Gate(List.of(Gate.Check.DATA, Gate.Check.OBSERVE))
                .admit(proposal, _ -> proposal, swarm.scene.world());
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # db runs on, constraint of db, reachable node, expected pins
            m3,           node.id!=none,    ,               db on host3
            m3,           node.id!=none,    m2,             db on host3
            m3,           node.id==m3,      m2,             ''
            m3,           node.id!=m1,      ,               db on host3
            m3,           node.id!=m1,      m2,             db on host3
            m3,           node.id!=none,    m3,             db on host3
            m1,           node.id!=none,    ,               db on host1
            m1,           node.id!=none,    m2,             db on host1
            m1,           node.id==m1,      m2,             ''
            """)
    void pinsServiceUnlessItIsConstrainedToItsNode(
            String nodeId, String constraint, String reachableNode, String expectedPins) {
        swarm.constraints.add(constraint);
        swarm.runsOn(nodeId).look().loseLeaderButReach(reachableNode);
        assertForceAllowedWithPins(expectedPins);
    }

    @ParameterizedTest
    @CsvSource({"m3, 1, , db on host3", "m1, 2, m2, db on host1"})
    void pinsServiceEvenIfSurvivorIsDrained(String nodeId, int drainedHost, String reachableNode, String expectedPins) {
        swarm.availability(drainedHost, "drain").runsOn(nodeId).look().loseLeaderButReach(reachableNode);
        assertForceAllowedWithPins(expectedPins);
    }

    @Test
    void pinsReplicasThatShareOneHost() {
        swarm.replicas = 2;
        swarm.runsOn("m3", "m3").look().lose();
        assertForceAllowedWithPins("db on host3");
    }

    @Test
    void refusesForceIfReplicasHaveDataOnSeveralHosts() {
        swarm.replicas = 2;
        swarm.runsOn("m1", "m3").look().lose();
        assertThat(forceRefusal()).contains("make db global");
        assertThat(pinsAfterForce()).isEmpty();
    }

    @Test
    void doesNotPinGlobalService() {
        swarm.replicas = SwarmService.GLOBAL;
        swarm.runsOn("m1", "m3").look().loseLeaderButReach("m2");
        assertForceAllowedWithoutPins();
    }

    @ParameterizedTest
    @CsvSource({"0, node.id!=none", "1, node.id!=none", "1, node.id==m1"})
    void doesNotPinServiceWithoutTasks(int replicas, String constraint) {
        swarm.replicas = replicas;
        swarm.constraints.add(constraint);
        swarm.removeTasks().look().lose();
        assertForceAllowedWithoutPins();
    }

    @ParameterizedTest
    @CsvSource({"ready, ready, ^$", "shutdown, shutdown, ^$", "running, starting, just being moved"})
    void pinsToHostWhereTaskLastRan(String desired, String state, String refusalPattern) {
        swarm.look()
                .down(3)
                .removeTasks()
                .task(1, "m3", "shutdown", "running")
                .task(1, "m2", desired, state)
                .look()
                .lose();
        assertThat(forceRefusal()).containsPattern(refusalPattern);
        assertThat(pinsAfterForce()).isEqualTo("db on host3");
    }

    @Test
    void refusesForceIfServiceMovedSinceLastPoll() {
        swarm.look().loseLeaderButReach("m2").agentReportsRunning(2, "m2", "db");
        assertThat(forceRefusal()).contains("just being moved");
    }

    @Test
    void pinsServiceDuringPausedUpdate() {
        swarm.updating = true;
        swarm.look().lose();
        assertForceAllowedWithPins("db on host3");
    }

    @ParameterizedTest
    @ValueSource(strings = {"HOST2", "a;reboot"})
    void refusesForceIfHostNameIsAmbiguousOrUnsafe(String hostName) {
        swarm.readyWorker(3, "m3", hostName).look().lose();
        assertThat(forceRefusal()).contains("not unique", "node.id==m3");
    }

    private String pinsAfterForce() {
        return Call.Tie.text(DataCheck.pinsForForce(swarm.scene.world()));
    }

    private void assertNoWarningAndNoPinsNeeded() {
        assertThat(DataFindings.of(swarm.scene.world())).isEmpty();
        swarm.loseLeaderButReach("m2");
        assertForceAllowedWithoutPins();
    }

    private void assertForceAllowedWithPins(String expectedPins) {
        assertThat(forceRefusal()).isEmpty();
        assertThat(pinsAfterForce()).isEqualTo(expectedPins);
    }

    private void assertForceAllowedWithoutPins() {
        assertThat(forceRefusal()).isEmpty();
        assertThat(pinsAfterForce()).isEmpty();
    }

    @Test
    void ignoresAnonymousVolume() {
        swarm.data = false;
        swarm.unnamedVolume = true;
        swarm.runsOn("m1").look();
        assertNoWarningAndNoPinsNeeded();
    }

    @ParameterizedTest
    @CsvSource({"running, pending", "shutdown, rejected", "shutdown, complete"})
    void ignoresServiceThatNeverRanOrHasCompleted(String desired, String state) {
        swarm.removeTasks().task(1, "m3", desired, state).look();
        assertNoWarningAndNoPinsNeeded();
    }

    @Test
    void ignoresServiceWithOneReplicaOnEveryNode() {
        swarm.replicas = 3;
        swarm.onePerNode = true;
        swarm.runsOn("m1", "m2", "m3").look();
        assertNoWarningAndNoPinsNeeded();
    }

    @Test
    void refusesForceIfReplicaCouldMoveToSpareNode() {
        swarm.replicas = 2;
        swarm.onePerNode = true;
        swarm.runsOn("m1", "m3").look().lose();
        assertThat(forceRefusal()).contains("replicas with their own data");
    }

    @Test
    void doesNotWarnIfAllOtherNodesAreDrained() {
        assertThat(swarm.availability(1, "drain")
                        .availability(2, "drain")
                        .look()
                        .finding(Code.DATA_NOT_PINNED))
                .isEmpty();
    }

    @Test
    void ignoresServiceOnSharedStorage() {
        swarm.data = false;
        swarm.shared = true;
        swarm.look().runsOn("m2").look();
        assertNoWarningAndNoPinsNeeded();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # storage on host1, storage on host3, constraint of db, expected pins
            SHARED, SHARED, node.id!=none, ''
            SHARED, LOCAL,  node.id!=none, db on host3
            LOCAL,  SHARED, node.id!=none, db on host3
            LOCAL,  SHARED, node.id!=m1,   ''
            NONE,   LOCAL,  node.id!=none, ''
            """)
    void pinsUnlessStorageIsSharedOnAllEligibleHosts(
            DataLocation onHost1, DataLocation onHost3, String constraint, String expectedPins) {
        swarm.data = onHost1 == DataLocation.LOCAL;
        swarm.shared = onHost1 == DataLocation.SHARED;
        swarm.constraints.add(constraint);
        swarm.look().agentReportsData(3, onHost3).look();
        swarm.scene.silent("a3").pass(20);
        swarm.look().lose();
        assertThat(pinsAfterForce()).isEqualTo(expectedPins);
    }

    @ParameterizedTest
    @CsvSource({"0, node.hostname==host3", "20, node.hostname==host3", "600, node.id==m3"})
    void treatsNodesWithSameNameAsOneHostUnlessBothStayReady(int secondsBothReady, String suggestedConstraint) {
        swarm.look().pass(100);
        swarm.nodes.add(Scene.worker(4, true));
        swarm.readyWorker(4, "new", "host3").look().pass(secondsBothReady);
        swarm.down(3).look().pass(100).look();
        assertThat(swarm.finding(Code.DATA_NOT_PINNED)).contains(suggestedConstraint);
    }

    @Test
    void ignoresStaleEntryOfHostThatRejoinedAtNewAddress() {
        swarm.nodes.add(Scene.worker(4, true));
        swarm.down(3).readyWorker(4, "new", "host3").runsOn("new").look().lose();
        assertThat(pinsAfterForce()).isEqualTo("db on host3");
    }

    @Test
    void reportsReplicaThatMovedToHostOfAnotherReplica() {
        swarm.replicas = 3;
        swarm.runsOn("m1", "m2", "m3").look().down(3).runsOn("m1", "m2", "m1").look();
        assertThat(swarm.finding(Code.DATA_LEFT_BEHIND)).contains("A replica of service db", "old volume is on host3");
    }

    @Test
    void doesNotReportDataLeftBehindAfterScalingDown() {
        swarm.replicas = 3;
        swarm.runsOn("m1", "m2", "m3").look();
        swarm.replicas = 2;
        assertThat(swarm.look().runsOn("m1", "m2").look().finding(Code.DATA_LEFT_BEHIND))
                .isEmpty();
    }

    @Test
    void pinsLocalServicesBeforeRestartingDocker() {
        swarm.look();
        assertThat(admit(RESTART)).isEqualTo(RESTART);

        swarm.runsOn("m1").look();
        assertThat(Shop.text(admit(RESTART))).isEqualTo("pin db on host1");

        swarm.pinnedTo("host1").look();
        assertThat(admit(RESTART)).isEqualTo(RESTART);

        swarm.unnamedVolume = true;
        swarm.look();
        assertThat(admit(RESTART)).isEqualTo(RESTART);

        swarm.scene.fact(new Question.Services(), new ApiReply.NotAsked<>());
        assertThat(admit(RESTART).reason()).isEqualTo(Reason.DATA_UNKNOWN);
    }

    @Test
    void pinsServicesOnWorkersBeforeRestartingOnlyManager() {
        swarm.down(2);
        swarm.nodes.set(2, Scene.worker(3, true));
        swarm.look();
        assertThat(Shop.text(admit(RESTART))).isEqualTo("pin db on host3");
    }

    @Test
    void doesNotPinInObserveMode() {
        swarm.runsOn("m1").look();
        swarm.scene.policy(HealMode.OBSERVE);
        Plan.Act restart = new Plan.Act(RESTART.call(), Reason.OVERLAY_SPLIT, "");
        assertThat(admit(restart)).isEqualTo(new Plan.Would(restart));
    }

    @Test
    void pinsStoppedServiceBeforeStartingIt() {
        swarm.oneShot = true;
        swarm.runsOn("m1").look();
        swarm.scene.fact(new Question.Containers(), new ApiReply.Ok<>(List.of()));
        swarm.removeTasks().look();
        Plan.Act start = new Plan.Act(new Call.StartService("db"), Reason.STOPPED_BY_FORCE, "");
        assertThat(Shop.text(admit(start))).isEqualTo("pin db on host1");
    }

    @ParameterizedTest
    @CsvSource({"true, OLD_TASK_RUNS", "false, REJOINING"})
    void delaysRejoinWhileOldTaskStillUsesVolume(boolean hasVolume, Reason reason) {
        swarm.data = hasVolume;
        swarm.runsOn("m1").look();
        swarm.scene.engine(SwarmState.INACTIVE);
        OwnNode formerNode = new OwnNode("m9", Scene.CLUSTER, "10.0.0.1", 2377, true, 0, "active");
        swarm.scene
                .hears(Scene.report(2, SwarmState.HAS_LEADER, null))
                .fact(new Question.NewAddress("10.0.0.1"), Optional.empty())
                .did(new Plan.Act(new Call.Leave(formerNode, NodeSetup.DEFAULTS, 0), Reason.LIMBO, ""), Result.SUCCESS);
        assertThat(Rules.REJOIN.decide(swarm.scene.pass(1).world()).reason()).isEqualTo(reason);
    }
}
