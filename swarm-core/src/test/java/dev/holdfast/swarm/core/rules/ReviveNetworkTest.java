package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.EngineFault;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Reach;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.ForceNews;
import dev.holdfast.swarm.core.peer.Serving;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Sightings;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A force has left the overlay network dead. */
class ReviveNetworkTest {

    private final ForcedHost host = new ForcedHost();

    @BeforeEach
    void noLoadBalancerIsInUse() {
        host.users = Set.of();
        host.listens = false;
    }

    /** Services need 40 s after the last force, so a late revival would keep clients waiting for more than a minute. */
    @ParameterizedTest
    @CsvSource({"SUCCESS, 9, 5", "SUCCESS, 25, 25", "UNKNOWN, 0, 25"})
    void itIsRevivedOnceAndSoonAfterASmoothForce(Result result, int took, int seconds) {
        host.helps = false;
        assertThat(host.force(result, took).run(seconds).done).isEmpty();
        assertThat(host.run(1).count(Action.REVIVE_NETWORK)).isOne();
        assertThat(host.run(600).done)
                .extracting(Plan.Act::action)
                .containsExactly(Action.REVIVE_NETWORK, Action.RESTART_ENGINE);
    }

    @Test
    void whoHasJoinedIsNotThrownOutForIt() {
        assertThat(host.force().run(4).managers(2, 2).run(60).done).isEmpty();
        assertThat(host.health().networkUp()).isFalse();
    }

    @Test
    void underObserveItIsNotBegun() {
        assertThat(host.force().observe().run(10).plan(Rules.REVIVE_NETWORK))
                .isEqualTo("would-revive-network network-dead");
    }

    @Test
    void itIsNotBegunIfItCouldNotBeFinished() {
        host.former = List.of();
        assertThat(host.force().run(10).plan(Rules.REVIVE_NETWORK)).isEqualTo("refuse managers-unknown");
    }

    private void stopNode() {
        host.scene.engine(new SwarmSnapshot(
                SwarmState.INACTIVE,
                "",
                null,
                "",
                "",
                List.of(),
                List.of(),
                null,
                0,
                EngineFault.NONE,
                SwarmSnapshot.LocalState.OTHER));
    }

    private void revive(Result result) {
        host.result = result;
        assertThat(host.force().run(6).count(Action.REVIVE_NETWORK)).isOne();
        stopNode();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # the revival, circumstance, managers that answer, plan
            FAILURE, none,         0, start-node node-stopped
            FAILURE, observe,      0, start-node node-stopped
            UNKNOWN, none,         0, start-node node-stopped
            SUCCESS, none,         0, nothing-to-do as-it-should-be
            UNKNOWN, has led,      0, nothing-to-do as-it-should-be
            UNKNOWN, data gone,    0, nothing-to-do on-purpose
            FAILURE, none,         1, start-node node-stopped
            UNKNOWN, none,         1, wait grace
            FAILURE, none,         2, refuse quorum-without-us
            UNKNOWN, none,         2, refuse quorum-without-us
            FAILURE, hearsay,      2, refuse quorum-without-us
            UNKNOWN, no addresses, 0, refuse quorum-without-us
            UNKNOWN, no managers,  0, refuse managers-unknown
            FAILURE, leader,       0, refuse peer-sees-leader
            FAILURE, other swarm,  0, start-node node-stopped
            """)
    void aNodeThatStaysStopped(Result result, String circumstance, int answering, String plan) {
        revive(result);
        Scene scene = result == Result.UNKNOWN ? host.scene.restart() : host.scene;
        host.former
                .subList(1, 1 + answering)
                .forEach(manager -> scene.fact(
                        new Question.Probe(manager.endpoint()),
                        circumstance.equals("hearsay")
                                ? new Sightings.Probe(Reach.SILENT, List.of("a2"), null)
                                : new Sightings.Probe(Reach.ANSWERS, List.of(), null)));
        switch (circumstance) {
            case "observe" -> host.observe();
            case "has led" -> {
                host.managers(1, 1);
                stopNode();
            }
            case "data gone" -> host.logEnd = 0;
            case "no addresses", "no managers" -> {
                List<Manager> others = Collections.nCopies(
                        circumstance.equals("no managers") ? 0 : 2, new Manager("m", "", null, "", false));
                scene.did(
                        new Plan.Act(
                                new Call.ReviveNetwork(ForcedHost.REQUEST, others, 100, Set.of()),
                                Reason.NETWORK_DEAD,
                                ""),
                        result);
            }
            case "leader" -> scene.hears(Scene.report(2, SwarmState.HAS_LEADER, null));
            case "other swarm" ->
                scene.hears(new AgentReport(
                        "x",
                        false,
                        SwarmState.HAS_LEADER,
                        0,
                        "x",
                        "",
                        "x",
                        "x",
                        StateVersion.NONE,
                        false,
                        null,
                        null,
                        Serving.NONE,
                        null,
                        null,
                        null,
                        ForceNews.NONE,
                        0));
            default -> {}
        }
        assertThat(host.plan(Rules.START_NODE)).isEqualTo(plan);
    }

    /** The others may have a quorum again. An operator who ordered the force has accepted that. */
    @ParameterizedTest
    @CsvSource({"QUORUM_LOST, refuse witness-silent", "ORDERED, start-node node-stopped"})
    void aHostThatIsCutOffLeavesItsNodeStopped(Reason force, String plan) {
        host.forcedFor = force;
        revive(Result.FAILURE);
        host.witness = Witness.Outcome.SILENT;
        assertThat(host.plan(Rules.START_NODE)).isEqualTo(plan);
    }

    @ParameterizedTest
    @CsvSource({"100, 9", "0, 5"})
    void withoutTheRaftLogItIsCalledOnlyForAMinute(long logEnd, int calls) {
        host.logEnd = logEnd;
        revive(Result.FAILURE);
        assertThat(host.run(1200).count(Action.START_NODE)).isEqualTo(calls);
    }

    /** Then somebody has taken the node out. */
    @Test
    void aNodeThatWasStartedIsNeverStartedAgain() {
        revive(Result.UNKNOWN);
        host.result = Result.SUCCESS;
        assertThat(host.run(1).done.getLast().call()).isEqualTo(new Call.StartNode(ForcedHost.REQUEST));
        host.scene.restart();
        assertThat(host.run(60).count(Action.START_NODE)).isOne();
    }
}
