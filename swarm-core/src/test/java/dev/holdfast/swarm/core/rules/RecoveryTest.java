package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.SnapshotBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Daemon;
import dev.holdfast.swarm.core.cluster.EngineFault;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.Findings;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.services.Recovery;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the {@link Recovery} that follows a force ({@code docker swarm init --force-new-cluster}): drain the nodes,
 * write a Raft snapshot, restart Docker and activate the node again. In the {@link ForcedHost}, host 1 forces after
 * losing hosts 2 and 3, and executes at most one action per second.
 */
class RecoveryTest {
    private static final String FULL_RECOVERY = "drain host1, host2, host3; snapshot; restart-engine; activate host1";

    private final ForcedHost host = new ForcedHost();

    @ParameterizedTest
    @EnumSource(names = {"SUCCESS", "FAILURE", "UNKNOWN"})
    void recoversOnceWhateverTheResultOfTheForce(Result forceResult) {
        assertThat(host.force(forceResult).run(4).calls()).isEqualTo(FULL_RECOVERY);
        assertThat(host.run(400).calls()).isEqualTo(FULL_RECOVERY);
    }

    @Test
    void doesNothingAfterAFailedForceAndAnOrdinaryElection() {
        assertThat(host.force(Result.FAILURE).managers(3).run(200).calls()).isEmpty();
    }

    @Test
    void finishesInObserveMode() {
        assertThat(host.force().observe().run(4).calls()).isEqualTo(FULL_RECOVERY);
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
        host.force().run(steps);
        host.result = Result.UNKNOWN;
        host.helps = tookEffect;
        host.run(1);
        host.scene.restart();
        host.result = Result.SUCCESS;
        host.helps = true;
        assertThat(host.run(25).done).hasSize(expectedActions);
        assertThat(host.done.stream().map(Plan.Act::action).distinct())
                .containsExactly(Action.DRAIN, Action.SNAPSHOT, Action.RESTART_ENGINE, Action.ACTIVATE);
    }

    @Test
    void keepsVipDuringOwnRestartUnlessDockerStaysDown() {
        host.force().run(2);
        host.helps = false;
        host.run(1);
        host.scene.engine(SwarmState.DOCKER_DOWN);
        assertThat(Recovery.keepsAddress(host.run(10).scene.world())).isTrue();
        assertThat(Recovery.keepsAddress(host.run(90).scene.world())).isFalse();
    }

    @Test
    void pinsServiceWithLocalDataToItsHostBeforeDraining() {
        host.web = ForcedHost.webService().withLocalData().build();
        assertThat(host.run(1).force().plan(Rules.RECOVER)).isEqualTo("pin keep-with-data");
    }

    @ParameterizedTest
    @ValueSource(strings = {"drain", "pause"})
    void leavesTheAvailabilityThatAnOperatorChose(String availability) {
        host.force()
                .withNode(1, "ready", availability)
                .withNode(2, "unknown", availability)
                .run(10);
        assertThat(host.withNode(2, "ready", availability).run(100).calls())
                .isEqualTo("drain host3; snapshot; restart-engine");
    }

    @Test
    void drainsSurvivingNodeOnlyIfItGoesDown() {
        assertThat(host.force().withNode(4, "unknown").run(30).calls()).isEqualTo(FULL_RECOVERY);
        assertThat(host.withNode(4, "down").run(1).calls()).endsWith("drain host4");
    }

    @Test
    void activatesAReturningNodeOnceItsOldTasksHaveEnded() {
        host.force().run(100);
        host.tasks.add(ForcedHost.webTask("old")
                .nodeId("m2")
                .desired("shutdown")
                .updatedAt(host.now())
                .build());
        assertThat(host.withReturnedNode(2).run(20).calls()).isEqualTo(FULL_RECOVERY);
        host.tasks.removeLast();
        assertThat(host.run(1).calls()).isEqualTo(FULL_RECOVERY + "; activate host2");
    }

    @Test
    void givesStoppingTasksHalfAMinuteBeforeTheRestart() {
        host.force();
        host.scene.fact(
                new Question.Containers(),
                new ApiReply.Ok<>(List.of(new TaskContainer("c1", "t1", "web", "web", "m1", false))));
        assertThat(host.run(30).calls()).endsWith("snapshot");
        assertThat(host.run(3).calls()).isEqualTo(FULL_RECOVERY);
    }

    @Test
    void skipsTheRestartIfDockerHasRestartedMeanwhile() {
        assertThat(host.force().restartDaemon().run(60).calls()).isEqualTo("drain host2, host3");
    }

    @Test
    void neverRestartsADaemonThatWouldNotStartAgain() {
        host.force();
        host.scene.fact(new Question.DaemonStatus(), new ApiReply.Ok<>(new Daemon("first", "invalid")));
        assertThat(host.run(60).calls()).isEqualTo("drain host2, host3");
        assertThat(host.plan(Rules.RECOVER)).isEqualTo("refuse cannot-restart");
    }

    @Test
    void activatesTheNodeIfTheRestartKeepsFailing() {
        host.force().run(2);
        host.result = Result.FAILURE;
        assertThat(host.run(7).count(Action.RESTART_ENGINE)).isEqualTo(3);
        host.result = Result.SUCCESS;
        assertThat(host.run(1).calls()).endsWith("activate host1");
        assertThat(host.plan(Rules.RECOVER)).isEqualTo("refuse cannot-restart");
    }

    @ParameterizedTest
    @CsvSource({"2, ''", "3, restart-engine"})
    void restartsAfterManagersRejoinedOnlyIfQuorumSurvives(int managers, String expectedActions) {
        assertThat(host.force().managers(managers).run(60).calls()).isEqualTo(expectedActions);
    }

    @Test
    void restartsADaemonThatTheForceLeftWithoutANode() {
        host.force(Result.FAILURE, Duration.ofSeconds(60));
        host.scene.engine(new SnapshotBuilder(SwarmState.BROKEN)
                .dockerFault(EngineFault.NODE_LOST)
                .build());
        assertThat(host.run(60).calls()).isEqualTo("restart-engine");
    }

    @ParameterizedTest
    @CsvSource({"true, start-container proxy", "false, stop-container proxy"})
    void restoresTheStateOfAStandaloneContainerOnce(boolean wasRunning, String expectedAction) {
        host.proxy = ForcedHost.proxyContainer(wasRunning, Instant.EPOCH);
        host.force().run(3);
        host.proxy = ForcedHost.proxyContainer(!wasRunning, wasRunning ? Instant.EPOCH : host.now());
        assertThat(host.run(60).calls()).containsOnlyOnce(expectedAction);
    }

    @Test
    void leavesAContainerThatWasStoppedAfterTheRestart() {
        host.force().run(10);
        host.proxy = ForcedHost.proxyContainer(false, host.now());
        assertThat(host.run(60).calls()).isEqualTo(FULL_RECOVERY);
    }

    @Test
    void reportsARestartThatIsLeftToTheOperatorUntilItIsDone() {
        assertThat(findingCodes(host.force().run(120))).doesNotContain(Code.RESTART_PENDING, Code.REPAIR_REFUSED);

        ForcedHost withoutRestartCommand = new ForcedHost(List.of()).force().run(70);
        assertThat(findingCodes(withoutRestartCommand)).contains(Code.REPAIR_REFUSED);
        withoutRestartCommand.othersTakeTheTask();
        withoutRestartCommand.scene.tick(Duration.ofDays(3));
        assertThat(findingCodes(withoutRestartCommand.run(60))).contains(Code.RESTART_PENDING);
        assertThat(findingCodes(withoutRestartCommand.restartDaemon().run(30))).doesNotContain(Code.RESTART_PENDING);
    }

    private static List<Code> findingCodes(ForcedHost host) {
        return Findings.of(host.scene.round(), "m1").stream().map(Finding::code).toList();
    }

    @ParameterizedTest
    @CsvSource({"10.0.0.2, true", "10.0.0.4, false"})
    void drainsWorkerOnRequestOnlyIfItIsMissingFromGossip(String peer, boolean drains) {
        host.force().withNode(4, "ready").run(60);
        host.peers = Set.of("10.0.0.1", peer);
        host.scene
                .hears(Scene.report(4, SwarmState.WORKER))
                .tell(new Observation.Requested("a4", new PeerRequest.Drain()));
        assertThat(RejoinGossip.answer("a4", host.scene.round().world())).isInstanceOf(PeerReply.Refused.class);
        assertThat(RejoinGossip.answer("a4", host.run(10).scene.world()) instanceof PeerReply.Done)
                .isEqualTo(drains);
        assertThat(host.run(30).calls()).doesNotContain("activate host4");
        host.peers = Set.of("10.0.0.1", "10.0.0.4");
        assertThat(host.run(10).calls()).isEqualTo(FULL_RECOVERY + (drains ? "; drain host4; activate host4" : ""));
    }

    @ParameterizedTest
    @CsvSource({"false, drain host4; start-service web; activate host4", "true, activate host1"})
    void neverLeavesTheServiceOfARepairedWorkerStopped(boolean restartPolicyNone, String expectedActions) {
        if (restartPolicyNone) {
            host.web = ForcedHost.webService().withRestartPolicyNone().build();
        }
        host.force().withNode(4, "ready").run(60);
        host.tasks.set(
                0, ForcedHost.webTask("t4").nodeId("m4").updatedAt(host.now()).build());
        host.scene
                .hears(Scene.report(4, SwarmState.WORKER))
                .tell(new Observation.Requested("a4", new PeerRequest.Drain()));
        if (host.run(1).count(Action.DRAIN) == 2) {
            // The drain has used up the task's max_attempts, so Swarm does not replace the task.
            host.tasks.set(
                    0,
                    ForcedHost.webTask("t4")
                            .nodeId("m4")
                            .desired("shutdown")
                            .state("shutdown")
                            .updatedAt(host.now())
                            .build());
        }
        assertThat(host.run(100).calls()).endsWith(expectedActions);
    }
}
