package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.SnapshotBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.DaemonInfo;
import dev.holdfast.swarm.core.cluster.DockerFault;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import dev.holdfast.swarm.core.finding.Findings;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.services.Recovery;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Query;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the {@link Recovery} that follows a force ({@code docker swarm init --force-new-cluster}): drain the nodes,
 * write a Raft snapshot, restart Docker and activate the node again. In the {@link RecoveryFixture}, host 1 forces
 * after losing hosts 2 and 3, and executes at most one action per second.
 */
class RecoveryTest {
    private static final String FULL_RECOVERY = "drain host1, host2, host3; snapshot; restart-engine; activate host1";

    private final RecoveryFixture host = new RecoveryFixture();

    @ParameterizedTest
    @EnumSource(names = {"SUCCESS", "FAILURE", "UNKNOWN"})
    void recoversOnceWhateverTheResultOfTheForce(Result forceResult) {
        assertThat(host.force(forceResult).runSeconds(4).actionLog()).isEqualTo(FULL_RECOVERY);
        assertThat(host.runSeconds(400).actionLog()).isEqualTo(FULL_RECOVERY);
    }

    @Test
    void doesNothingAfterAFailedForceAndAnOrdinaryElection() {
        assertThat(host.force(Result.FAILURE)
                        .withReachableManagers(3)
                        .runSeconds(200)
                        .actionLog())
                .isEmpty();
    }

    @Test
    void finishesInObserveMode() {
        assertThat(host.force().switchToObserveMode().runSeconds(4).actionLog()).isEqualTo(FULL_RECOVERY);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
        # steps before the crash, whether the interrupted action took effect, total number of actions
        0, true,  4
        0, false, 5
        1, true,  5
        1, false, 5
        2, true,  4
        2, false, 5
        3, true,  4
        3, false, 5
        """)
    void resumesAfterACrashInEachStep(int steps, boolean tookEffect, int expectedActions) {
        host.force().runSeconds(steps);
        host.actionResult = Result.UNKNOWN;
        host.actionsTakeEffect = tookEffect;
        host.runSeconds(1);
        host.builder.restartAgent();
        host.actionResult = Result.SUCCESS;
        host.actionsTakeEffect = true;
        assertThat(host.runSeconds(25).executed).hasSize(expectedActions);
        assertThat(host.executed.stream().map(Plan.Act::action).distinct())
                .containsExactly(Action.DRAIN, Action.SNAPSHOT, Action.RESTART_ENGINE, Action.ACTIVATE);
    }

    @Test
    void keepsVipDuringOwnRestartUnlessDockerStaysDown() {
        host.force().runSeconds(2);
        host.actionsTakeEffect = false;
        host.runSeconds(1);
        host.builder.withDocker(SwarmState.DOCKER_DOWN);
        assertThat(Recovery.shouldKeepVip(host.runSeconds(10).builder.world())).isTrue();
        assertThat(Recovery.shouldKeepVip(host.runSeconds(90).builder.world())).isFalse();
    }

    @Test
    void pinsServiceWithLocalDataToItsHostBeforeDraining() {
        host.web = RecoveryFixture.webService().withLocalData().build();
        assertThat(host.runSeconds(1).force().plan(Rules.RECOVER)).isEqualTo("pin keep-with-data");
    }

    @ParameterizedTest
    @EnumSource(names = {"DRAIN", "PAUSE"})
    void leavesTheAvailabilityThatAnOperatorChose(Availability availability) {
        host.force()
                .withNode(1, NodeState.READY, availability)
                .withNode(2, NodeState.UNKNOWN, availability)
                .runSeconds(10);
        assertThat(host.withNode(2, NodeState.READY, availability)
                        .runSeconds(100)
                        .actionLog())
                .isEqualTo("drain host3; snapshot; restart-engine");
    }

    @Test
    void drainsSurvivingNodeOnlyIfItGoesDown() {
        assertThat(host.force().withNode(4, NodeState.UNKNOWN).runSeconds(30).actionLog())
                .isEqualTo(FULL_RECOVERY);
        assertThat(host.withNode(4, NodeState.DOWN).runSeconds(1).actionLog()).endsWith("drain host4");
    }

    @Test
    void activatesAReturningNodeOnceItsOldTasksHaveEnded() {
        host.force().runSeconds(100);
        host.tasks.add(RecoveryFixture.webTask("old")
                .nodeId("m2")
                .desired(TaskState.SHUTDOWN)
                .updatedAt(host.now())
                .build());
        assertThat(host.withReturnedNode(2).runSeconds(20).actionLog()).isEqualTo(FULL_RECOVERY);
        host.tasks.removeLast();
        assertThat(host.runSeconds(1).actionLog()).isEqualTo(FULL_RECOVERY + "; activate host2");
    }

    @Test
    void givesStoppingTasksHalfAMinuteBeforeTheRestart() {
        host.force();
        host.builder.stub(
                new Query.ListTaskContainers(),
                new ApiReply.Ok<>(List.of(new TaskContainer("c1", "t1", "web", "web", "m1", false))));
        assertThat(host.runSeconds(30).actionLog()).endsWith("snapshot");
        assertThat(host.runSeconds(3).actionLog()).isEqualTo(FULL_RECOVERY);
    }

    @Test
    void skipsTheRestartIfDockerHasRestartedMeanwhile() {
        assertThat(host.force().restartDaemon().runSeconds(60).actionLog()).isEqualTo("drain host2, host3");
    }

    @Test
    void neverRestartsADaemonThatWouldNotStartAgain() {
        host.force();
        host.builder.stub(
                new Query.InspectDaemon(),
                new ApiReply.Ok<>(new DaemonInfo(Optional.of("first"), Optional.of("invalid"))));
        assertThat(host.runSeconds(60).actionLog()).isEqualTo("drain host2, host3");
        assertThat(host.plan(Rules.RECOVER)).isEqualTo("refuse cannot-restart");
    }

    @Test
    void activatesTheNodeIfTheRestartKeepsFailing() {
        host.force().runSeconds(2);
        host.actionResult = Result.FAILURE;
        assertThat(host.runSeconds(7).count(Action.RESTART_ENGINE)).isEqualTo(3);
        host.actionResult = Result.SUCCESS;
        assertThat(host.runSeconds(1).actionLog()).endsWith("activate host1");
        assertThat(host.plan(Rules.RECOVER)).isEqualTo("refuse cannot-restart");
    }

    @ParameterizedTest
    @CsvSource({"2, ''", "3, restart-engine"})
    void restartsAfterManagersRejoinedOnlyIfQuorumSurvives(int managers, String expectedActions) {
        assertThat(host.force().withReachableManagers(managers).runSeconds(60).actionLog())
                .isEqualTo(expectedActions);
    }

    @Test
    void restartsADaemonThatTheForceLeftWithoutANode() {
        host.force(Result.FAILURE, Duration.ofSeconds(60));
        host.builder.withDocker(new SnapshotBuilder(SwarmState.BROKEN)
                .dockerFault(DockerFault.NODE_LOST)
                .build());
        assertThat(host.runSeconds(60).actionLog()).isEqualTo("restart-engine");
    }

    @ParameterizedTest
    @CsvSource({"true, start-container proxy", "false, stop-container proxy"})
    void restoresTheStateOfAStandaloneContainerOnce(boolean wasRunning, String expectedAction) {
        host.proxy = RecoveryFixture.proxyContainer(wasRunning, Instant.EPOCH);
        host.force().runSeconds(3);
        host.proxy = RecoveryFixture.proxyContainer(!wasRunning, wasRunning ? Instant.EPOCH : host.now());
        assertThat(host.runSeconds(60).actionLog()).containsOnlyOnce(expectedAction);
    }

    @Test
    void leavesAContainerThatWasStoppedAfterTheRestart() {
        host.force().runSeconds(10);
        host.proxy = RecoveryFixture.proxyContainer(false, host.now());
        assertThat(host.runSeconds(60).actionLog()).isEqualTo(FULL_RECOVERY);
    }

    @Test
    void reportsARestartThatIsLeftToTheOperatorUntilItIsDone() {
        assertThat(findingCodes(host.force().runSeconds(120)))
                .doesNotContain(FindingCode.RESTART_PENDING, FindingCode.REPAIR_REFUSED);

        RecoveryFixture withoutRestartCommand =
                new RecoveryFixture(List.of()).force().runSeconds(70);
        assertThat(findingCodes(withoutRestartCommand)).contains(FindingCode.REPAIR_REFUSED);
        withoutRestartCommand.moveTaskToReturnedManager();
        withoutRestartCommand.builder.advanceClock(Duration.ofDays(3));
        assertThat(findingCodes(withoutRestartCommand.runSeconds(60))).contains(FindingCode.RESTART_PENDING);
        assertThat(findingCodes(withoutRestartCommand.restartDaemon().runSeconds(30)))
                .doesNotContain(FindingCode.RESTART_PENDING);
    }

    private static List<FindingCode> findingCodes(RecoveryFixture host) {
        return Findings.of(host.builder.runRound(), "m1").stream()
                .map(Finding::code)
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"10.0.0.2, true", "10.0.0.4, false"})
    void drainsWorkerOnRequestOnlyIfItIsMissingFromGossip(String peer, boolean drains) {
        host.force().withNode(4, NodeState.READY).runSeconds(60);
        host.gossipPeers = Set.of("10.0.0.1", peer);
        host.builder
                .receiveReports(WorldBuilder.report(4, SwarmState.WORKER))
                .apply(new Observation.PeerRequested("a4", new PeerRequest.Drain()));
        PeerReply firstReply = RejoinGossipRule.replyToDrainRequest(
                "a4", host.builder.runRound().world());
        assertThat(firstReply).isInstanceOf(PeerReply.Refused.class);
        host.runSeconds(10);
        PeerReply laterReply = RejoinGossipRule.replyToDrainRequest("a4", host.builder.world());
        assertThat(laterReply).isInstanceOf(drains ? PeerReply.Done.class : PeerReply.Refused.class);
        assertThat(host.runSeconds(30).actionLog()).doesNotContain("activate host4");
        host.gossipPeers = Set.of("10.0.0.1", "10.0.0.4");
        assertThat(host.runSeconds(10).actionLog())
                .isEqualTo(FULL_RECOVERY + (drains ? "; drain host4; activate host4" : ""));
    }

    @ParameterizedTest
    @CsvSource({"false, drain host4; start-service web; activate host4", "true, activate host1"})
    void neverLeavesTheServiceOfARepairedWorkerStopped(boolean restartPolicyNone, String expectedActions) {
        if (restartPolicyNone) {
            host.web = RecoveryFixture.webService().withRestartPolicyNone().build();
        }
        host.force().withNode(4, NodeState.READY).runSeconds(60);
        host.tasks.set(
                0,
                RecoveryFixture.webTask("t4").nodeId("m4").updatedAt(host.now()).build());
        host.builder
                .receiveReports(WorldBuilder.report(4, SwarmState.WORKER))
                .apply(new Observation.PeerRequested("a4", new PeerRequest.Drain()));
        boolean workerDrained = host.runSeconds(1).count(Action.DRAIN) == 2;
        if (workerDrained) {
            // The drain has used up the task's max_attempts, so Swarm does not replace the task.
            host.tasks.set(
                    0,
                    RecoveryFixture.webTask("t4")
                            .nodeId("m4")
                            .desired(TaskState.SHUTDOWN)
                            .state(TaskState.SHUTDOWN)
                            .updatedAt(host.now())
                            .build());
        }
        assertThat(host.runSeconds(100).actionLog()).endsWith(expectedActions);
    }
}
