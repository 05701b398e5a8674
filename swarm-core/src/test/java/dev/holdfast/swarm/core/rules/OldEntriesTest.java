package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig.RejoinMode;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.gate.Admission;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Readmission;
import java.time.Duration;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The leader's side of a rejoin of host 3. */
class OldEntriesTest {
    private static final PeerRequest.Readmit ASKS = new PeerRequest.Readmit("m3", "proof");

    private static Scene scene(String nodes) {
        return Nodes.scene()
                .hears(Scene.report(2, SwarmState.HAS_LEADER, null))
                .hears(Scene.report(3, SwarmState.BROKEN, null))
                .leader(Nodes.of(nodes));
    }

    private static String plan(Scene scene) {
        return Nodes.words(scene.plan(Rules.OLD_ENTRIES));
    }

    private static String ask(Scene scene, String agent, PeerRequest.Readmit request) {
        return switch (Admission.of(
                scene.tell(new Observation.Requested(agent, request)).round().world(), request.formerNodeId())) {
            case Admission.Granted granted -> granted.asManager() ? "manager" : "worker";
            case Admission.Refused refused -> refused.reason().label();
        };
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            L1 M2 O3,       m3, manager
            L1 M2 g3 M4 M5, m3, manager
            L1 M2 w3,       m3, worker
            L1 M2 M3,       m3, not-readmitted
            L1 M2 g3,       m2, not-readmitted
            L1 M2 g3,       m9, not-readmitted
            L1 M2 g3,       '', not-readmitted
            """)
    void admitsOnlyANodeThatDroppedOut(String nodes, String node, String answer) {
        Scene scene = scene(nodes);
        assertThat(ask(scene, "a3", new PeerRequest.Readmit(node, "proof"))).isEqualTo(answer);
        assertThat(plan(scene)).isEqualTo("nothing-to-do as-it-should-be");
    }

    @Test
    void anOldLookAdmitsNobodyAndARemovedNodeKeepsItsRole() {
        assertThat(Admission.of(scene("L1 o3").tick(Duration.ofMinutes(1)).world(), "m3"))
                .isInstanceOf(Admission.Refused.class);
        assertThat(ask(scene("L1 o3").leader(Nodes.of("L1")).restart(), "a3", ASKS))
                .isEqualTo("manager");
        assertThat(ask(
                        scene("L1 M3")
                                .leader(Nodes.of("L1 w3"))
                                .leader(Nodes.of("L1"))
                                .restart(),
                        "a3",
                        ASKS))
                .isEqualTo("worker");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            AUTO, GUARDED, change-under-way,  demote m3 rejoining
            AUTO, OBSERVE, would-lose-quorum, would-demote m3 rejoining
            OFF,  GUARDED, would-lose-quorum, nothing-to-do as-it-should-be
            """)
    void ofThreeTheFormerEntryLeavesRaftFirstWhoeverDemotesIt(
            RejoinMode rejoin, HealMode policy, String answer, String plan) {
        Scene scene = scene("L1 M2 g3").rejoin(rejoin).policy(policy);
        assertThat(ask(scene, "a3", ASKS)).isEqualTo(answer);
        assertThat(plan(scene)).isEqualTo(plan);
        scene.leader(Nodes.of("L1 M2 w3")).restart().pass(20);
        assertThat(Readmission.standing(scene.world(), "m3").kind()).isEqualTo(PeerReply.NodeStatus.Kind.LIMBO);
        assertThat(ask(scene, "a3", ASKS)).isEqualTo("manager");
    }

    @Test
    void aCrashDuringTheDemotionDoesNotMakeAWorkerOfIt() {
        Scene scene = scene("L1 M2 g3");
        ask(scene, "a3", ASKS);
        scene.did((Plan.Act) scene.plan(Rules.OLD_ENTRIES), Result.UNKNOWN)
                .restart()
                .leader(Nodes.of("L1 M2 w3"));
        assertThat(ask(scene.pass(700), "a3", ASKS)).isEqualTo("manager");
    }

    @Test
    void aRequestThatIsNotRepeatedDemotesNobody() {
        Scene scene = scene("L1 M2 g3");
        ask(scene, "a3", ASKS);
        assertThat(plan(scene.pass(15))).isEqualTo("nothing-to-do as-it-should-be");
    }

    @Test
    void aNodeWhoseIdAServiceNeedsDoesNotLeaveWhileItRuns() {
        Scene scene = Nodes.runs(scene("L1 O3"), "m3", false, "node.id == m3");
        assertThat(ask(scene, "a3", ASKS)).isEqualTo("not-readmitted");
        assertThat(ask(scene.leader(Nodes.of("L1 o3")), "a3", ASKS)).isEqualTo("manager");
    }

    @Test
    void itsDataIsPinnedFirst() {
        Scene scene = Nodes.runs(scene("L1 O3"), "m3", true).pass(1);
        assertThat(ask(scene, "a3", ASKS)).isEqualTo("change-under-way");
        assertThat(scene.plan(Rules.PIN)).isInstanceOf(Plan.Act.class);
        assertThat(ask(Nodes.runs(scene, "m3", true, "node.hostname==host3"), "a3", ASKS))
                .isEqualTo("manager");
    }

    private static SwarmNode successor(String... labels) {
        return new SwarmNode(
                "m9",
                "host3",
                "worker",
                "active",
                "ready",
                "10.0.0.3",
                12,
                Set.of(labels),
                null,
                SwarmNode.Traits.NONE);
    }

    private static Scene lists(Scene scene, String nodes, SwarmNode... more) {
        return scene.master()
                .leader(Stream.concat(Stream.of(Nodes.of(nodes)), Stream.of(more))
                        .toArray(SwarmNode[]::new));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            L1 M2 g3,  29, nothing-to-do as-it-should-be
            L1 M2 g3,  30, demote m3 old-entry
            L1 M2 w3,  30, remove m3 old-entry
            L1 M2 o3,  30, remove m3 old-entry
            L1 M2 M3, 600, nothing-to-do as-it-should-be
            L1 M2 g4, 600, nothing-to-do as-it-should-be
            L1 M2 w4, 600, nothing-to-do as-it-should-be
            """)
    void theOldEntryGoesOnceItIsDownAndTheNewOneIsReady(String nodes, int seconds, String plan) {
        assertThat(plan(lists(scene(nodes), nodes, successor()).pass(seconds))).isEqualTo(plan);
    }

    @Test
    void twoHostsBehindOneNatAreNoOldAndNewEntry() {
        Scene scene = lists(scene("L1"), "L1 W3", successor()).pass(600);
        assertThat(plan(lists(scene, "L1 w3", successor()).pass(300))).isEqualTo("nothing-to-do as-it-should-be");
    }

    @Test
    void anOldEntryStaysUntilTheNewOneHasItsLabels() {
        SwarmNode old = Nodes.with(Scene.worker(3, false), "labels", Set.of("db", "ssd"));
        Scene scene = lists(scene("L1"), "L1", old, successor("ssd")).pass(600);
        assertThat(plan(scene)).isEqualTo("refuse labels-would-be-lost");
        assertThat(scene.plan(Rules.OLD_ENTRIES).detail()).contains("docker node rm m3");
        assertThat(plan(lists(scene, "L1", old, successor("db", "ssd")))).isEqualTo("remove m3 old-entry");
    }

    @ParameterizedTest
    @CsvSource({
        "'', '', unknown, 600, true",
        "'', '', unknown, 599, false",
        "host9, '', unknown, 700, false",
        "'', 10.0.0.9, unknown, 700, false",
        "'', '', down, 700, false",
        "'', '', ready, 700, false"
    })
    void anEntryOfANodeThatNeverCameGoes(String host, String address, String state, int seconds, boolean goes) {
        Scene scene = lists(
                scene("L1"),
                "L1",
                new SwarmNode(
                        "m9", host, "manager", "active", state, address, 12, Set.of(), null, SwarmNode.Traits.NONE));
        assertThat(plan(scene.pass(seconds)))
                .isEqualTo(goes ? "remove m9 never-came" : "nothing-to-do as-it-should-be");
    }
}
