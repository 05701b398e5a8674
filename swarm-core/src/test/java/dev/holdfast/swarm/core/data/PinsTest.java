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

class PinsTest {
    private final Shop shop = new Shop().look();

    private Shop waiting() {
        return shop.lose("")
                .force(Result.SUCCESS)
                .look()
                .pin()
                .runsOn("")
                .task(1, "", "running", "pending")
                .look();
    }

    @Test
    void aGoodDayHasAWarningAndNoPin() {
        assertThat(shop.plan(Rules.PIN)).isEmpty();
        assertThat(shop.finding(Code.DATA_NOT_PINNED))
                .contains("constraints: [node.hostname==host3]", "holdfast.data=movable");
        shop.constraints.add("node.hostname == host3");
        assertThat(DataFindings.of(shop.look().scene.world())).isEmpty();
        assertThat(shop.pass(400).plan(Rules.UNPIN)).isEmpty();
        assertThat(shop.node(3, "m3", "host3", "worker", "active", "unknown")
                        .look()
                        .finding(Code.WAITS_FOR_HOST))
                .isEmpty();
        assertThat(shop.down(3).look().finding(Code.WAITS_FOR_HOST))
                .contains("--constraint-rm 'node.hostname == host3'");
    }

    @ParameterizedTest
    @CsvSource({"SUCCESS, pin db on host3", "UNKNOWN, pin db on host3", "FAILURE, pin db on host3", "CANCELLED, ''"})
    void aForceIsFollowedByPinsAlsoAfterACrashAndUnderObserve(Result result, String plan) {
        shop.lose("").force(result).scene.restart().policy(HealMode.OBSERVE);
        assertThat(shop.look().plan(Rules.PIN)).isEqualTo(plan);
    }

    @ParameterizedTest
    @CsvSource({"60, pin db on host3", "600, pin db on host1"})
    void aLateAgentBringsAServiceBackUnlessItHasRunForLong(int seconds, String plan) {
        shop.lose("")
                .force(Result.SUCCESS)
                .scene
                .tick(Duration.ofSeconds(seconds))
                .restart();
        assertThat(shop.runsOn("m1").look().plan(Rules.PIN)).isEqualTo(plan);
        assertThat(shop.finding(Code.DATA_LEFT_BEHIND)).contains("old volume is on host3");
    }

    @Test
    void theWayBackAfterADrainEndsTheDrain() {
        shop.look().pass(1).availability(3, "drain").runsOn("m2").look();
        assertThat(shop.finding(Code.DATA_LEFT_BEHIND))
                .containsSubsequence("--availability active host3", "--constraint-add node.hostname==host3");
        assertThat(shop.finding(Code.DATA_NOT_PINNED)).isEmpty();

        shop.constraints.add("node.hostname==host3");
        assertThat(shop.runsOn("").look().finding(Code.WAITS_FOR_HOST))
                .contains("--availability active host3", "--constraint-rm node.hostname==host3");
        assertThat(shop.finding(Code.DATA_LEFT_BEHIND)).isEmpty();
    }

    @Test
    void theSwarmsCopyIsNewerThanTheMemory() {
        assertThat(shop.lose("").runsOn("m2").force(Result.SUCCESS).look().plan(Rules.PIN))
                .isEqualTo("pin db on host2");
    }

    @Test
    void aPinLastsUntilTheServiceRunsOnAHostThatStays() {
        assertThat(waiting().pass(900).plan(Rules.UNPIN)).isEmpty();
        assertThat(shop.finding(Code.WAITS_FOR_HOST))
                .contains(
                        "waits for host3",
                        "rollback",
                        "docker service update --constraint-rm node.hostname==host3 --label-add holdfast.abandon=host3 db");
        shop.node(3, "m3", "host3", "manager", "active", "ready").runsOn("m3").look();
        assertThat(shop.pass(60).plan(Rules.UNPIN)).as("it must join again").isEmpty();
        assertThat(shop.finding(Code.DATA_PINNED)).contains("rollback");
        shop.nodes.add(shop.down(3).nodes.get(2));
        shop.node(3, "new", "host3", "worker", "active", "ready").runsOn("new").look();
        assertThat(shop.pass(15).plan(Rules.UNPIN)).isEqualTo("unpin db on host3");
        shop.scene.did((Plan.Act) shop.scene.plan(Rules.UNPIN), Result.SUCCESS);
        assertThat(shop.deploy().look().finding(Code.DATA_LEFT_BEHIND)).isEmpty();
        assertThat(shop.runsOn("").look().plan(Rules.PIN)).isEmpty();
    }

    @Test
    void anotherManagerRemovesAPinLaterAndNotDuringAnUpdate() {
        assertThat(shop.pinnedTo("host3").look().pass(290).plan(Rules.UNPIN)).startsWith("wait");
        assertThat(shop.pass(10).plan(Rules.UNPIN)).isEqualTo("unpin db on host3");
        shop.updating = true;
        assertThat(shop.look().plan(Rules.UNPIN)).isEmpty();
    }

    @Test
    void aPinThatADeployRemovesIsPutBackUnlessItIsTooLate() {
        assertThat(waiting().pass(900).deploy().look().plan(Rules.PIN)).isEqualTo("pin db on host3");
        assertThat(shop.runsOn("m1").look().plan(Rules.PIN)).isEmpty();
        assertThat(shop.finding(Code.DATA_LEFT_BEHIND)).contains("moved to host1", "on host3");
    }

    @Test
    void theOperatorsCommandIsNotUndone() {
        waiting().constraints.clear();
        assertThat(shop.look().plan(Rules.PIN)).isEmpty();
        shop.labels.put("holdfast.abandon", "host3");
        assertThat(shop.runsOn("m1").look().plan(Rules.PIN)).isEmpty();
        assertThat(shop.finding(Code.DATA_LEFT_BEHIND)).isEmpty();
    }

    @Test
    void aNodeThatWantsToLeaveGetsItsPinsFirst() {
        shop.node(3, "m3", "host3", "manager", "active", "ready").look().hears(3, "m3", null, null);
        assertThat(shop.plan(Rules.PIN)).isEmpty();
        shop.scene.tell(new Observation.Requested("a3", new PeerRequest.Readmit("m3", "proof")));
        assertThat(DataCheck.beforeLeave(shop.scene.world(), "m3")).isNotNull();
        assertThat(DataCheck.beforeLeave(shop.pin().scene.world(), "m3")).isNull();
    }

    @ParameterizedTest
    @CsvSource({
        "m2, '', false, on host3",
        "m1, '', false, 'on host3, host2'",
        "m3, '', false, ^$",
        "m2, host3, false, ^$",
        "m3, '', true, on host2"
    })
    void aMoveIsAnErrorUntilAnOperatorHasChosen(String then, String abandoned, boolean byPin, String error) {
        shop.runsOn("m2").look().scene.restart();
        shop.labels.put("holdfast.abandon", abandoned);
        if (byPin) {
            shop.pinnedTo("host3");
        }
        assertThat(shop.runsOn(then)
                        .task(1, "m2", "shutdown", "shutdown")
                        .look()
                        .finding(Code.DATA_LEFT_BEHIND))
                .containsPattern(error);
    }

    @Test
    void aVolumeOutlastsItsService() {
        shop.scene.fact(new Question.Services(), new ApiReply.Ok<>(new Workload(List.of(), List.of(), true)));
        shop.id = "again";
        assertThat(shop.runsOn("m2").look().finding(Code.DATA_LEFT_BEHIND)).contains("on host3");
    }

    @Test
    void scalingAndRenamingMoveNothing() {
        shop.replicas = 2;
        shop.runsOn("m3 m2").look();
        shop.replicas = 1;
        shop.runsOn("m3")
                .look()
                .node(3, "m3", "renamed", "worker", "active", "ready")
                .look();
        assertThat(shop.finding(Code.DATA_LEFT_BEHIND)).isEmpty();
    }

    @Test
    void aHostThatWasGivenUpTakesNoTaskUntilItsOldOnesHaveEnded() {
        shop.constraints.add("node.hostname==host3");
        assertThat(shop.down(3)
                        .runsOn("")
                        .task(1, "m3", "shutdown", "running")
                        .look()
                        .plan(Rules.RECOVER))
                .as("without a force")
                .isEmpty();
        assertThat(shop.lose("").force(Result.SUCCESS).look().plan(Rules.RECOVER))
                .isEqualTo("drain host2, host3");
        var held = new SwarmNode.Traits(Map.of("node.labels.holdfast.drained", "true"), Placements.Resources.NONE);
        shop.nodes.set(
                2, new SwarmNode("m3", "host3", "manager", "active", "ready", "10.0.0.3", 12, Set.of(), null, held));
        assertThat(shop.look().pass(60).plan(Rules.ACTIVATE)).startsWith("wait");
        assertThat(shop.finding(Code.NODE_DRAINED)).contains("host3");
        assertThat(shop.runsOn("")
                        .look()
                        .hears(3, "m3", Set.of("db"), null)
                        .pass(61)
                        .plan(Rules.ACTIVATE))
                .startsWith("wait");
        assertThat(shop.hears(3, "m3", Set.of("web"), null).pass(60).plan(Rules.ACTIVATE))
                .isEqualTo("activate host3");
    }

    @Test
    void whatAnOverruledMajorityWroteElsewhereIsNamed() {
        assertThat(shop.runsOn("m2").look().runsOn("m3").look().finding(Code.DATA_LEFT_BEHIND))
                .contains("back with its data on host3", "in a volume on host2")
                .doesNotContain("==host2");
    }

    @Test
    void theSurvivorsOwnPinsWaitForNoList() {
        shop.runsOn("m1")
                .look()
                .lose("m2")
                .force(Result.UNKNOWN)
                .scene
                .restart()
                .leader(shop.nodes.toArray(SwarmNode[]::new))
                .fact(new Question.Services(), new ApiReply.NotAsked<>());
        assertThat(shop.plan(Rules.PIN)).isEqualTo("pin db on host1");
        assertThat(shop.pin().plan(Rules.PIN)).isEmpty();
    }

    @Test
    void theContainersAreListedAgainSoonAfterAnEvent() {
        Scene scene = shop.scene.tell(new Observation.Changed(
                Question.Change.CONTAINER, shop.scene.world().now()));
        assertThat(scene.pass(4).round().needs()).containsEntry(new Question.Containers().key(), Duration.ofSeconds(2));
        assertThat(scene.pass(4).round().needs()).containsEntry(new Question.Containers().key(), Duration.ofMinutes(1));
    }

    @Test
    void aServiceWhosePinIsComingIsNotCalledLoose() {
        assertThat(shop.lose("").force(Result.SUCCESS).look().finding(Code.DATA_NOT_PINNED))
                .isEmpty();
        assertThat(shop.pass(60).finding(Code.DATA_NOT_PINNED))
                .as("it never came")
                .contains("db");
    }

    @Test
    void noServiceWaitsForAHostThatIsBackBeforeTheTasksAreListed() {
        waiting()
                .scene
                .fact(new Question.Services(), new ApiReply.NotAsked<>())
                .leader(Scene.manager(1, true), Scene.worker(3, true));
        assertThat(shop.finding(Code.WAITS_FOR_HOST)).isEmpty();
    }
}
