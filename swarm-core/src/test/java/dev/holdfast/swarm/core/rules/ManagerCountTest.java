package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.ManagersConfig;
import dev.holdfast.swarm.core.config.ManagersConfig.MaintenanceMode;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Who is promoted or demoted, and when nobody is. */
class ManagerCountTest {
    private static Scene scene(MaintenanceMode mode, int target, String nodes) {
        return Nodes.scene(mode, target, ManagersConfig.RejoinMode.AUTO)
                .hears(Scene.report(8, SwarmState.WORKER, null))
                .leader(Nodes.of(nodes))
                .master();
    }

    private static Scene on(String nodes) {
        return scene(MaintenanceMode.ON, 3, nodes);
    }

    private static String plan(Scene scene) {
        return Nodes.words(scene.plan(Rules.MANAGERS));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            L1 M2 M3 W4,          3, 360, nothing-to-do as-it-should-be
            L1 M2 M3 M4 M5,       3, 360, nothing-to-do as-it-should-be
            L1 W4,                1, 360, nothing-to-do as-it-should-be
            # With a bare quorum the dead one goes first.
            L1 M2 g3 W4,          3, 299, wait manager-gone
            L1 M2 g3 W4,          3, 300, demote m3 manager-dead
            L1 M2 g3 W4 W8,       3, 360, demote m3 manager-dead
            L1 M2 w3 W4,          3, 360, promote m4 too-few-managers
            L1 M2 M3 g4 g5 W6 W7, 5, 360, demote m4 manager-dead
            L1 M2 M3 M4 g5 W6,    5, 360, promote m6 manager-dead
            # An even number is avoided.
            L1 M2 g3,             3, 360, refuse not-enough-nodes
            L1 M2 g3 D4 w5,       3, 360, refuse not-enough-nodes
            L1 M2 M3 g4,          3, 360, demote m4 manager-dead
            L1 W4,                3, 360, refuse not-enough-nodes
            L1 o2 o3 W4,          3, 360, refuse not-enough-nodes
            # Host 8 has an agent.
            L1 W4 W8,             3, 360, promote m8 too-few-managers
            L1 g2 g3 W4,          3, 360, refuse would-lose-quorum
            # What a force took out of raft has its time, and then counts for nothing.
            L1 o2 o3 W4 W5,       3, 290, wait manager-gone
            L1 o2 M4 M5,          3, 360, nothing-to-do as-it-should-be
            L1 o2 W4 W5,          3, 360, promote m4 too-few-managers
            L1 o2 M4 g5 W6,       3, 360, demote m5 manager-dead
            L1 M2 O4 W5,          3, 290, wait change-under-way
            L1 M2 g3 O4 W5,       3, 360, refuse change-stuck
            L1 W4 W5,             3,  29, wait stabilising
            L1 W4 W5,             3,  30, promote m4 too-few-managers
            """)
    void inEachMode(String nodes, int target, int seconds, String plan) {
        String observed = plan.contains("mote ") ? "would-" + plan : plan;
        Scene scene = scene(MaintenanceMode.ON, target, nodes).pass(seconds);
        assertThat(plan(scene)).isEqualTo(plan);
        assertThat(plan(scene.tell(new Observation.PolicySet(HealMode.OBSERVE))))
                .isEqualTo(observed);
        assertThat(plan(scene(MaintenanceMode.OBSERVE, target, nodes).pass(seconds)))
                .isEqualTo(observed);
        for (MaintenanceMode mode : List.of(MaintenanceMode.OFF, MaintenanceMode.REPAIR)) {
            assertThat(plan(scene(mode, target, nodes).pass(seconds))).isEqualTo("nothing-to-do disabled");
        }
    }

    @Test
    void aWorkerTakesThePlaceOfTheDeadOneWhichIsPassedOver() {
        Scene scene = on("L1 M2 g3 W4").pass(300);
        scene.did((Plan.Act) scene.plan(Rules.MANAGERS), Result.SUCCESS).leader(Nodes.of("L1 M2 W3 W4"));
        assertThat(plan(scene.pass(29))).isEqualTo("wait stabilising");
        assertThat(plan(scene.restart().master().pass(30))).isEqualTo("promote m4 too-few-managers");
    }

    @Test
    void aRefusedCallIsFollowedByAPauseAndAnotherNode() {
        Scene scene = on("L1 W4 W5 W6").pass(30);
        scene.did((Plan.Act) scene.plan(Rules.MANAGERS), Result.FAILURE);
        assertThat(plan(scene.pass(29))).isEqualTo("wait stabilising");
        assertThat(plan(scene.pass(1))).isEqualTo("promote m5 too-few-managers");
    }

    @Test
    void onlyTheMasterWithALeaderAndAFreshLookActs() {
        Scene scene = on("L1 M2 g3 W4").tell(new Observation.Mastership(false)).pass(300);
        assertThat(plan(scene)).isEqualTo("nothing-to-do not-master");
        assertThat(plan(scene.master())).isEqualTo("demote m3 manager-dead");
        assertThat(Nodes.words(Gate.ALL.decide(
                        Rules.MANAGERS, scene.tick(Duration.ofSeconds(22)).world())))
                .isEqualTo("wait stale-evidence");
        assertThat(plan(scene.engine(SwarmState.ELECTING))).isEqualTo("refuse no-leader");
    }

    @Test
    void aLookWithoutALeaderAndATimeWithoutLooksStartTheClockAnew() {
        assertThat(plan(on("L1 M2 g3 W4")
                        .pass(280)
                        .engine(SwarmState.NO_LEADER)
                        .leader(Nodes.of("L1 M2 g3 W4"))
                        .pass(299)))
                .isEqualTo("wait manager-gone");
        assertThat(plan(on("L1 M2 g3 W4").pass(280).tick(Duration.ofMinutes(2)).pass(299)))
                .isEqualTo("wait manager-gone");
    }

    @Test
    void slowAnswersDoNot() {
        Scene scene = on("L1 M2 g3 W4");
        for (int i = 0; i < 6; i++) {
            World asked = scene.pass(40).world();
            Moment seen = scene.tick(Duration.ofSeconds(16)).world().now();
            scene.tell(new Observation.Answered<>(
                    new Question.Poll(), asked.engine().poll().value(), asked.now(), seen));
        }
        assertThat(plan(scene)).isEqualTo("demote m3 manager-dead");
    }

    @Test
    void aWorkerIsNotPromotedWhileItRunsATaskThatNeedsAWorker() {
        Scene scene =
                Nodes.runs(on("L1 W2 W3"), "m2", false, "node.role != manager").pass(60);
        assertThat(scene.plan(Rules.MANAGERS))
                .isInstanceOf(Plan.Refuse.class)
                .extracting(Plan::detail)
                .asString()
                .contains("db on host2");
        assertThat(plan(scene.leader(Nodes.of("L1 W2 W3 W4")).pass(30))).isEqualTo("promote m3 too-few-managers");
        assertThat(plan(scene.fact(new Question.Services(), new ApiReply.Refused<>(500, "deadline exceeded"))))
                .isEqualTo("refuse call-failed");
    }
}
