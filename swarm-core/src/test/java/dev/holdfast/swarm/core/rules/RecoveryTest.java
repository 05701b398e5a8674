package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Daemon;
import dev.holdfast.swarm.core.cluster.EngineFault;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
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

class RecoveryTest {
    private static final String SEQUENCE = "drain host1, host2, host3; snapshot; restart-engine; activate host1";

    private final ForcedHost host = new ForcedHost();

    @ParameterizedTest
    @EnumSource(names = {"SUCCESS", "FAILURE", "UNKNOWN"})
    void runsTheSequenceOnceWhateverTheForceAnswered(Result answer) {
        assertThat(host.force(answer, 9).run(4).calls()).isEqualTo(SEQUENCE);
        assertThat(host.run(400).calls()).isEqualTo(SEQUENCE);
    }

    @Test
    void doesNothingAfterAFailedForceAndAnOrdinaryElection() {
        assertThat(host.force(Result.FAILURE, 9).managers(3, 3).run(200).calls())
                .isEmpty();
    }

    @Test
    void finishesUnderPolicyObserve() {
        assertThat(host.force().observe().run(4).calls()).isEqualTo(SEQUENCE);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
        # steps before the crash, whether the interrupted call took effect, calls in all
        0, true,  4
        0, false, 5
        1, true,  5
        1, false, 5
        2, true,  4
        2, false, 5
        3, true,  4
        3, false, 5
        """)
    void resumesAfterACrashInEachStep(int steps, boolean tookEffect, int calls) {
        host.force().run(steps).result = Result.UNKNOWN;
        host.helps = tookEffect;
        host.run(1).scene.restart();
        host.result = Result.SUCCESS;
        host.helps = true;
        assertThat(host.run(25).done).hasSize(calls);
        assertThat(host.done.stream().map(Plan.Act::action).distinct())
                .containsExactly(Action.DRAIN, Action.SNAPSHOT, Action.RESTART_ENGINE, Action.ACTIVATE);
    }

    @Test
    void keepsTheAddressDuringItsOwnRestartUnlessDockerStaysDown() {
        host.force().run(2).helps = false;
        host.run(1).scene.engine(SwarmState.DOCKER_DOWN);
        assertThat(Recovery.keepsAddress(host.run(10).scene.world())).isTrue();
        assertThat(Recovery.keepsAddress(host.run(90).scene.world())).isFalse();
    }

    @Test
    void pinsBeforeItDrains() {
        host.web = ForcedHost.web(1, true, false);
        assertThat(host.run(1).force().plan(Rules.RECOVER)).isEqualTo("pin keep-with-data");
    }

    @ParameterizedTest
    @ValueSource(strings = {"drain", "pause"})
    void leavesTheAvailabilityThatAnOperatorChose(String availability) {
        host.force()
                .node(1, "ready", availability, false)
                .node(2, "unknown", availability, false)
                .run(10);
        assertThat(host.node(2, "ready", availability, false).run(100).calls())
                .isEqualTo("drain host3; snapshot; restart-engine");
    }

    @Test
    void drainsALivingWorkerOnlyIfItGoesDown() {
        assertThat(host.force().node(4, "unknown", "active", false).run(30).calls())
                .isEqualTo(SEQUENCE);
        assertThat(host.node(4, "down", "active", false).run(1).calls()).endsWith("drain host4");
    }

    @Test
    void activatesAReturningNodeOnceItsOldTasksHaveEnded() {
        host.force().run(100).tasks.add(ForcedHost.task("old", "m2", 1, "shutdown", "running", host.now()));
        assertThat(host.node(2, "ready", "active", true).run(20).calls()).isEqualTo(SEQUENCE);
        host.tasks.removeLast();
        assertThat(host.run(1).calls()).isEqualTo(SEQUENCE + "; activate host2");
    }

    @Test
    void givesStoppingTasksHalfAMinuteBeforeTheRestart() {
        host.force()
                .scene
                .fact(
                        new Question.Containers(),
                        new ApiReply.Ok<>(List.of(new TaskContainer("c1", "t1", "web", "web", "m1", false))));
        assertThat(host.run(30).calls()).endsWith("snapshot");
        assertThat(host.run(3).calls()).isEqualTo(SEQUENCE);
    }

    @Test
    void skipsTheRestartIfDockerHasRestartedMeanwhile() {
        assertThat(host.force().restartDaemon().run(60).calls()).isEqualTo("drain host2, host3");
    }

    @Test
    void neverRestartsADaemonThatWouldNotStartAgain() {
        host.force().scene.fact(new Question.DaemonStatus(), new ApiReply.Ok<>(new Daemon("first", "invalid")));
        assertThat(host.run(60).calls()).isEqualTo("drain host2, host3");
        assertThat(host.plan(Rules.RECOVER)).isEqualTo("refuse cannot-restart");
    }

    @Test
    void activatesTheNodeIfTheRestartKeepsFailing() {
        host.force().run(2).result = Result.FAILURE;
        assertThat(host.run(7).count(Action.RESTART_ENGINE)).isEqualTo(3);
        host.result = Result.SUCCESS;
        assertThat(host.run(1).calls()).endsWith("activate host1");
        assertThat(host.plan(Rules.RECOVER)).isEqualTo("refuse cannot-restart");
    }

    @ParameterizedTest
    @CsvSource({"2, ''", "3, restart-engine"})
    void restartsLateOnlyIfTheQuorumSurvivesIt(int managers, String calls) {
        assertThat(host.force().managers(managers, managers).run(60).calls()).isEqualTo(calls);
    }

    @Test
    void restartsADaemonThatTheForceLeftWithoutANode() {
        host.force(Result.FAILURE, 60)
                .scene
                .engine(new SwarmSnapshot(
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
        assertThat(host.run(60).calls()).isEqualTo("restart-engine");
    }

    @ParameterizedTest
    @CsvSource({"true, start-container proxy", "false, stop-container proxy"})
    void restoresTheStateOfAStandaloneContainerOnce(boolean ran, String call) {
        host.proxy = new StandaloneContainer("c9", "proxy", ran, true, Instant.EPOCH);
        host.force().run(3).proxy =
                new StandaloneContainer("c9", "proxy", !ran, true, ran ? Instant.EPOCH : host.now());
        assertThat(host.run(60).calls()).containsOnlyOnce(call);
    }

    @Test
    void leavesAContainerThatWasStoppedAfterTheRestart() {
        host.force().run(10).proxy = new StandaloneContainer("c9", "proxy", false, true, host.now());
        assertThat(host.run(60).calls()).isEqualTo(SEQUENCE);
    }

    @Test
    void reportsARestartThatIsLeftToTheOperatorUntilItIsDone() {
        assertThat(codes(host.force().run(120))).doesNotContain(Code.RESTART_PENDING, Code.REPAIR_REFUSED);

        ForcedHost unable = new ForcedHost(List.of()).force().run(70);
        assertThat(codes(unable)).contains(Code.REPAIR_REFUSED);
        unable.othersTakeTheTask().scene.tick(Duration.ofDays(3));
        assertThat(codes(unable.run(60))).contains(Code.RESTART_PENDING);
        assertThat(codes(unable.restartDaemon().run(30))).doesNotContain(Code.RESTART_PENDING);
    }

    private static List<Code> codes(ForcedHost host) {
        return Findings.of(host.scene.round(), "m1").stream().map(Finding::code).toList();
    }

    @ParameterizedTest
    @CsvSource({"10.0.0.2, true", "10.0.0.4, false"})
    void drainsAWorkerOnRequestOnlyIfTheHealerMissesItsGossipToo(String peer, boolean drains) {
        host.force().node(4, "ready", "active", false).run(60).peers = Set.of("10.0.0.1", peer);
        host.scene
                .hears(Scene.report(4, SwarmState.WORKER, null))
                .tell(new Observation.Requested("a4", new PeerRequest.Drain()));
        assertThat(RejoinGossip.answer("a4", host.scene.round().world())).isInstanceOf(PeerReply.Refused.class);
        assertThat(RejoinGossip.answer("a4", host.run(10).scene.world()) instanceof PeerReply.Done)
                .isEqualTo(drains);
        assertThat(host.run(30).calls()).doesNotContain("activate host4");
        host.peers = Set.of("10.0.0.1", "10.0.0.4");
        assertThat(host.run(10).calls()).isEqualTo(SEQUENCE + (drains ? "; drain host4; activate host4" : ""));
    }

    @ParameterizedTest
    @CsvSource({"false, drain host4; start-service web; activate host4", "true, activate host1"})
    void neverLeavesTheServiceOfARepairedWorkerStopped(boolean restartPolicyNone, String calls) {
        host.web = ForcedHost.web(1, false, restartPolicyNone);
        host.force()
                .node(4, "ready", "active", false)
                .run(60)
                .tasks
                .set(0, ForcedHost.task("t4", "m4", 1, "running", "running", host.now()));
        host.scene
                .hears(Scene.report(4, SwarmState.WORKER, null))
                .tell(new Observation.Requested("a4", new PeerRequest.Drain()));
        if (host.run(1).count(Action.DRAIN) == 2) {
            // Its max_attempts are used up, so Swarm does not replace it.
            host.tasks.set(0, ForcedHost.task("t4", "m4", 1, "shutdown", "shutdown", host.now()));
        }
        assertThat(host.run(100).calls()).endsWith(calls);
    }
}
