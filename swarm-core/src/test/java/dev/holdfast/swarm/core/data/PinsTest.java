package dev.holdfast.swarm.core.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.DataFindings;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the life cycle of a pin, the temporary placement constraint that keeps a service on the host with its
 * data after a force ({@code docker swarm init --force-new-cluster}), and the related findings. In the
 * {@link Shop}, the agent runs on host1 (node m1), and the service db has its volume on host3 (node m3).
 */
class PinsTest {
    private final Shop swarm = new Shop().look();

    /** Forces a new cluster and pins db, whose task then stays pending because host3 is down. */
    private Shop forceAndPinToLostHost() {
        return swarm.lose()
                .force(Result.SUCCESS)
                .look()
                .pin()
                .removeTasks()
                .task(1, "", "running", "pending")
                .look();
    }

    @Test
    void warnsButDoesNotPinInHealthySwarm() {
        assertThat(swarm.plan(Rules.PIN)).isEmpty();
        assertThat(swarm.finding(Code.DATA_NOT_PINNED))
                .contains("constraints: [node.hostname==host3]", "holdfast.data=movable");
        // The user's own constraint ends the warning, and is never removed.
        swarm.constraints.add("node.hostname == host3");
        assertThat(DataFindings.of(swarm.look().scene.world())).isEmpty();
        assertThat(swarm.pass(400).plan(Rules.UNPIN)).isEmpty();
        // The service waits for its host only once the leader has marked the node as down.
        swarm.node(3, "m3", "host3", "worker", "active", "unknown").look();
        assertThat(swarm.finding(Code.WAITS_FOR_HOST)).isEmpty();
        assertThat(swarm.down(3).look().finding(Code.WAITS_FOR_HOST))
                .contains("--constraint-rm 'node.hostname == host3'");
    }

    @ParameterizedTest
    @CsvSource({"SUCCESS, pin db on host3", "UNKNOWN, pin db on host3", "FAILURE, pin db on host3", "CANCELLED, ''"})
    void pinsAfterForceEvenAfterAgentRestartAndInObserveMode(Result result, String expectedPlan) {
        swarm.lose().force(result);
        swarm.scene.restart().policy(HealMode.OBSERVE);
        assertThat(swarm.look().plan(Rules.PIN)).isEqualTo(expectedPlan);
    }

    @ParameterizedTest
    @CsvSource({"60, pin db on host3", "600, pin db on host1"})
    void pinsMovedServiceToOriginalHostOnlySoonAfterForce(int secondsSinceForce, String expectedPlan) {
        swarm.lose().force(Result.SUCCESS);
        swarm.scene.tick(Duration.ofSeconds(secondsSinceForce)).restart();
        assertThat(swarm.runsOn("m1").look().plan(Rules.PIN)).isEqualTo(expectedPlan);
        assertThat(swarm.finding(Code.DATA_LEFT_BEHIND)).contains("old volume is on host3");
    }

    @Test
    void advisesActivatingDrainedDataHost() {
        swarm.look().pass(1).availability(3, "drain").runsOn("m2").look();
        assertThat(swarm.finding(Code.DATA_LEFT_BEHIND))
                .containsSubsequence("--availability active host3", "--constraint-add node.hostname==host3");
        assertThat(swarm.finding(Code.DATA_NOT_PINNED)).isEmpty();

        swarm.constraints.add("node.hostname==host3");
        assertThat(swarm.removeTasks().look().finding(Code.WAITS_FOR_HOST))
                .contains("--availability active host3", "--constraint-rm node.hostname==host3");
        assertThat(swarm.finding(Code.DATA_LEFT_BEHIND)).isEmpty();
    }

    @Test
    void prefersCurrentTaskListOverSavedPlacement() {
        assertThat(swarm.lose().runsOn("m2").force(Result.SUCCESS).look().plan(Rules.PIN))
                .isEqualTo("pin db on host2");
    }

    @Test
    void unpinsOnlyWhenServiceRunsOnFullyRejoinedHost() {
        assertThat(forceAndPinToLostHost().pass(900).plan(Rules.UNPIN)).isEmpty();
        assertThat(swarm.finding(Code.WAITS_FOR_HOST))
                .contains(
                        "waits for host3",
                        "rollback",
                        "docker service update --constraint-rm node.hostname==host3 --label-add holdfast.abandon=host3 db");
        swarm.managerOutsideRaft(3).runsOn("m3").look();
        assertThat(swarm.pass(60).plan(Rules.UNPIN))
                .as("host3 still has to rejoin")
                .isEmpty();
        assertThat(swarm.finding(Code.DATA_PINNED)).contains("rollback");

        // host3 rejoins under a new node ID, and its old entry stays in the list.
        SwarmNode oldEntry = swarm.down(3).nodes.get(2);
        swarm.nodes.add(oldEntry);
        swarm.readyWorker(3, "new", "host3").runsOn("new").look();
        assertThat(swarm.pass(15).plan(Rules.UNPIN)).isEqualTo("unpin db on host3");
        swarm.scene.did((Plan.Act) swarm.scene.plan(Rules.UNPIN), Result.SUCCESS);
        assertThat(swarm.deploy().look().finding(Code.DATA_LEFT_BEHIND)).isEmpty();
        assertThat(swarm.removeTasks().look().plan(Rules.PIN)).isEmpty();
    }

    @Test
    void removesOtherManagersPinAfterFiveMinutesUnlessServiceIsUpdating() {
        assertThat(swarm.pinnedTo("host3").look().pass(290).plan(Rules.UNPIN)).startsWith("wait");
        assertThat(swarm.pass(10).plan(Rules.UNPIN)).isEqualTo("unpin db on host3");
        swarm.updating = true;
        assertThat(swarm.look().plan(Rules.UNPIN)).isEmpty();
    }

    @Test
    void restoresPinRemovedByDeployUnlessServiceHasMoved() {
        assertThat(forceAndPinToLostHost().pass(900).deploy().look().plan(Rules.PIN))
                .isEqualTo("pin db on host3");
        assertThat(swarm.runsOn("m1").look().plan(Rules.PIN)).isEmpty();
        assertThat(swarm.finding(Code.DATA_LEFT_BEHIND)).contains("moved to host1", "on host3");
    }

    @Test
    void doesNotRestorePinRemovedByOperator() {
        forceAndPinToLostHost();
        swarm.constraints.clear();
        assertThat(swarm.look().plan(Rules.PIN)).isEmpty();
        swarm.labels.put("holdfast.abandon", "host3");
        assertThat(swarm.runsOn("m1").look().plan(Rules.PIN)).isEmpty();
        assertThat(swarm.finding(Code.DATA_LEFT_BEHIND)).isEmpty();
    }

    @Test
    void pinsServicesBeforeAllowingNodeToLeave() {
        swarm.managerOutsideRaft(3).look().agentReports(3, "m3");
        assertThat(swarm.plan(Rules.PIN)).isEmpty();
        swarm.scene.tell(new Observation.Requested("a3", new PeerRequest.Readmit("m3", "proof")));
        assertThat(DataCheck.beforeLeave(swarm.scene.world(), "m3")).isNotNull();
        assertThat(DataCheck.beforeLeave(swarm.pin().scene.world(), "m3")).isNull();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # db moves from m3 to m2 and then to, abandoned host, pinned to host3, pattern of the finding
            m2, '',    false, on host3
            m1, '',    false, 'on host3, host2'
            m3, '',    false, ^$
            m2, host3, false, ^$
            m3, '',    true,  on host2
            """)
    void reportsDataLeftBehindUntilOperatorResolvesIt(
            String finalNode, String abandonedHost, boolean pinned, String findingPattern) {
        swarm.runsOn("m2").look();
        swarm.scene.restart();
        swarm.labels.put("holdfast.abandon", abandonedHost);
        if (pinned) {
            swarm.pinnedTo("host3");
        }
        swarm.runsOn(finalNode).task(1, "m2", "shutdown", "shutdown").look();
        assertThat(swarm.finding(Code.DATA_LEFT_BEHIND)).containsPattern(findingPattern);
    }

    @Test
    void remembersDataHostWhenServiceIsRecreated() {
        swarm.scene.fact(new Question.Services(), new ApiReply.Ok<>(new Workload(List.of(), List.of(), true)));
        swarm.id = "recreated";
        assertThat(swarm.runsOn("m2").look().finding(Code.DATA_LEFT_BEHIND)).contains("on host3");
    }

    @Test
    void doesNotReportMoveAfterScalingOrRenamingHost() {
        swarm.replicas = 2;
        swarm.runsOn("m3", "m2").look();
        swarm.replicas = 1;
        swarm.runsOn("m3").look().readyWorker(3, "m3", "renamed").look();
        assertThat(swarm.finding(Code.DATA_LEFT_BEHIND)).isEmpty();
    }

    @Test
    void keepsLostNodeDrainedUntilItsOldTasksHaveEnded() {
        swarm.constraints.add("node.hostname==host3");
        swarm.down(3).removeTasks().task(1, "m3", "shutdown", "running").look();
        assertThat(swarm.plan(Rules.RECOVER)).as("without a force").isEmpty();
        assertThat(swarm.lose().force(Result.SUCCESS).look().plan(Rules.RECOVER))
                .isEqualTo("drain host2, host3");
        // host3 returns, carrying the label that marks Holdfast's drain.
        var drainLabel =
                new SwarmNode.Traits(Map.of("node.labels.holdfast.drained", "true"), Placements.Resources.NONE);
        swarm.nodes.set(
                2,
                new SwarmNode("m3", "host3", "manager", "active", "ready", "10.0.0.3", 12, Set.of(), null, drainLabel));
        assertThat(swarm.look().pass(60).plan(Rules.ACTIVATE)).startsWith("wait");
        assertThat(swarm.finding(Code.NODE_DRAINED)).contains("host3");
        // The leader no longer lists the old task, but host3's agent still reports it.
        swarm.removeTasks().look().agentReportsRunning(3, "m3", "db").pass(61);
        assertThat(swarm.plan(Rules.ACTIVATE)).startsWith("wait");
        assertThat(swarm.agentReportsRunning(3, "m3", "web").pass(60).plan(Rules.ACTIVATE))
                .isEqualTo("activate host3");
    }

    @Test
    void reportsDataWrittenUnderSupersededLeader() {
        assertThat(swarm.runsOn("m2").look().runsOn("m3").look().finding(Code.DATA_LEFT_BEHIND))
                .contains("back with its data on host3", "in a volume on host2")
                .doesNotContain("==host2");
    }

    @Test
    void pinsLocalServicesWithoutWaitingForServiceList() {
        swarm.runsOn("m1").look().loseLeaderButReach("m2").force(Result.UNKNOWN);
        swarm.scene
                .restart()
                .leader(swarm.nodes.toArray(SwarmNode[]::new))
                .fact(new Question.Services(), new ApiReply.NotAsked<>());
        assertThat(swarm.plan(Rules.PIN)).isEqualTo("pin db on host1");
        assertThat(swarm.pin().plan(Rules.PIN)).isEmpty();
    }

    @Test
    void pollsContainersMoreOftenAfterEvent() {
        Scene builder = swarm.scene.tell(new Observation.Changed(
                Question.Change.CONTAINER, swarm.scene.world().now()));
        assertThat(builder.pass(4).round().needs())
                .containsEntry(new Question.Containers().key(), Duration.ofSeconds(2));
        assertThat(builder.pass(4).round().needs())
                .containsEntry(new Question.Containers().key(), Duration.ofMinutes(1));
    }

    @Test
    void suppressesWarningWhilePinIsPending() {
        assertThat(swarm.lose().force(Result.SUCCESS).look().finding(Code.DATA_NOT_PINNED))
                .isEmpty();
        assertThat(swarm.pass(60).finding(Code.DATA_NOT_PINNED))
                .as("the pin was not applied within a minute")
                .contains("db");
    }

    @Test
    void doesNotReportWaitingOnceDataHostIsBack() {
        forceAndPinToLostHost();
        swarm.scene
                .fact(new Question.Services(), new ApiReply.NotAsked<>())
                .leader(Scene.manager(1, true), Scene.worker(3, true));
        assertThat(swarm.finding(Code.WAITS_FOR_HOST)).isEmpty();
    }
}
