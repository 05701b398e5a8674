package dev.holdfast.swarm.core.rules;

import static dev.holdfast.swarm.core.NodeBuilder.downOutsideRaft;
import static dev.holdfast.swarm.core.NodeBuilder.downWorker;
import static dev.holdfast.swarm.core.NodeBuilder.leader;
import static dev.holdfast.swarm.core.NodeBuilder.manager;
import static dev.holdfast.swarm.core.NodeBuilder.outsideRaft;
import static dev.holdfast.swarm.core.NodeBuilder.unreachable;
import static dev.holdfast.swarm.core.NodeBuilder.worker;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.holdfast.swarm.core.NodeBuilder;
import dev.holdfast.swarm.core.ServiceBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig.RejoinMode;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.gate.RejoinAdmission;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Readmission;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests the leader's side when host 3 leaves the Swarm and joins again: whether its request for readmission is
 * granted, and when its old node entry m3 is demoted and removed. Expected plans are written as kind, target and
 * reason, for example {@code demote m3 old-entry}.
 */
class RemoveOldNodeRuleTest {
    private static final PeerRequest.Readmit READMIT_M3 = new PeerRequest.Readmit("m3", "proof");
    private static final String NO_ACTION = "nothing-to-do as-it-should-be";

    private static WorldBuilder cluster(SwarmNode... nodes) {
        return RuleFixtures.worldWithoutServices()
                .receiveReports(WorldBuilder.report(2, SwarmState.HAS_LEADER))
                .receiveReports(WorldBuilder.report(3, SwarmState.BROKEN))
                .withLeader(nodes);
    }

    private static String plan(WorldBuilder builder) {
        return RuleFixtures.summarize(builder.plan(Rules.OLD_ENTRIES));
    }

    /** Sends the request from agent a3, and returns the granted role or the reason for the refusal. */
    private static String requestReadmission(WorldBuilder builder, PeerRequest.Readmit request) {
        World world = builder.apply(new Observation.PeerRequested("a3", request))
                .runRound()
                .world();
        return switch (RejoinAdmission.decide(world, request.formerNodeId())) {
            case RejoinAdmission.Granted granted -> granted.asManager() ? "manager" : "worker";
            case RejoinAdmission.Refused refused -> refused.reason().label();
        };
    }

    static Stream<Arguments> readmissions() {
        return Stream.of(
                arguments(List.of(leader(1), manager(2), outsideRaft(3)), "m3", "manager"),
                arguments(List.of(leader(1), manager(2), unreachable(3), manager(4), manager(5)), "m3", "manager"),
                arguments(List.of(leader(1), manager(2), downWorker(3)), "m3", "worker"),
                arguments(List.of(leader(1), manager(2), manager(3)), "m3", "not-readmitted"),
                arguments(List.of(leader(1), manager(2), unreachable(3)), "m2", "not-readmitted"),
                arguments(List.of(leader(1), manager(2), unreachable(3)), "m9", "not-readmitted"),
                arguments(List.of(leader(1), manager(2), unreachable(3)), "", "not-readmitted"));
    }

    @ParameterizedTest
    @MethodSource("readmissions")
    void readmitsOnlyNodeThatDroppedOut(List<SwarmNode> nodes, String formerNodeId, String expectedReply) {
        WorldBuilder builder = cluster(nodes.toArray(SwarmNode[]::new));
        assertThat(requestReadmission(builder, new PeerRequest.Readmit(formerNodeId, "proof")))
                .isEqualTo(expectedReply);
        assertThat(plan(builder)).isEqualTo(NO_ACTION);
    }

    @Test
    void refusesOnStaleDataAndRemembersRoleOfRemovedNode() {
        WorldBuilder stale = cluster(leader(1), downOutsideRaft(3)).advanceClock(Duration.ofMinutes(1));
        assertThat(RejoinAdmission.decide(stale.world(), "m3")).isInstanceOf(RejoinAdmission.Refused.class);

        WorldBuilder removed =
                cluster(leader(1), downOutsideRaft(3)).withLeader(leader(1)).restartAgent();
        assertThat(requestReadmission(removed, READMIT_M3)).isEqualTo("manager");

        WorldBuilder demotedAndRemoved = cluster(leader(1), manager(3))
                .withLeader(leader(1), downWorker(3))
                .withLeader(leader(1))
                .restartAgent();
        assertThat(requestReadmission(demotedAndRemoved, READMIT_M3)).isEqualTo("worker");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # rejoin mode, heal mode, reply to the request, plan
            AUTO, GUARDED, change-under-way,  demote m3 rejoining
            AUTO, OBSERVE, would-lose-quorum, would-demote m3 rejoining
            OFF,  GUARDED, would-lose-quorum, nothing-to-do as-it-should-be
            """)
    void requiresDemotionBeforeReadmittingOneOfThreeManagers(
            RejoinMode rejoin, HealMode mode, String expectedReply, String expectedPlan) {
        WorldBuilder builder = cluster(leader(1), manager(2), unreachable(3))
                .withRejoinMode(rejoin)
                .withHealMode(mode);
        assertThat(requestReadmission(builder, READMIT_M3)).isEqualTo(expectedReply);
        assertThat(plan(builder)).isEqualTo(expectedPlan);
        builder.withLeader(leader(1), manager(2), downWorker(3)).restartAgent().runSeconds(20);
        assertThat(Readmission.nodeStatus(builder.world(), "m3").kind()).isEqualTo(PeerReply.NodeStatus.Kind.LIMBO);
        assertThat(requestReadmission(builder, READMIT_M3)).isEqualTo("manager");
    }

    @Test
    void readmitsAsManagerAfterCrashDuringDemotion() {
        WorldBuilder builder = cluster(leader(1), manager(2), unreachable(3));
        requestReadmission(builder, READMIT_M3);
        builder.recordAction((Plan.Act) builder.plan(Rules.OLD_ENTRIES), Result.UNKNOWN)
                .restartAgent()
                .withLeader(leader(1), manager(2), downWorker(3));
        assertThat(requestReadmission(builder.runSeconds(700), READMIT_M3)).isEqualTo("manager");
    }

    @Test
    void doesNotDemoteAfterRequestHasExpired() {
        WorldBuilder builder = cluster(leader(1), manager(2), unreachable(3));
        requestReadmission(builder, READMIT_M3);
        assertThat(plan(builder.runSeconds(15))).isEqualTo(NO_ACTION);
    }

    @Test
    void refusesWhileRunningServiceIsConstrainedToNodeId() {
        WorldBuilder builder = cluster(leader(1), outsideRaft(3));
        RuleFixtures.deploy(
                builder, new ServiceBuilder("db").constraints("node.id == m3").build(), "m3");
        assertThat(requestReadmission(builder, READMIT_M3)).isEqualTo("not-readmitted");
        assertThat(requestReadmission(builder.withLeader(leader(1), downOutsideRaft(3)), READMIT_M3))
                .isEqualTo("manager");
    }

    @Test
    void pinsServiceWithLocalDataToHostBeforeReadmitting() {
        WorldBuilder builder = cluster(leader(1), outsideRaft(3));
        ServiceBuilder db = new ServiceBuilder("db").withLocalData();
        RuleFixtures.deploy(builder, db.build(), "m3");
        builder.runSeconds(1);
        assertThat(requestReadmission(builder, READMIT_M3)).isEqualTo("change-under-way");
        assertThat(builder.plan(Rules.PIN)).isInstanceOf(Plan.Act.class);
        RuleFixtures.deploy(builder, db.constraints("node.hostname==host3").build(), "m3");
        assertThat(requestReadmission(builder, READMIT_M3)).isEqualTo("manager");
    }

    /** Returns the new entry of host 3 after its rejoin. */
    private static SwarmNode successor(String... labels) {
        return new NodeBuilder(3).id("m9").version(12).labels(labels).build();
    }

    private static WorldBuilder listNodesAsMaster(WorldBuilder builder, SwarmNode... nodes) {
        return builder.becomeMaster().withLeader(nodes);
    }

    static Stream<Arguments> cleanups() {
        return Stream.of(
                arguments(List.of(leader(1), manager(2), unreachable(3)), 29, NO_ACTION),
                arguments(List.of(leader(1), manager(2), unreachable(3)), 30, "demote m3 old-entry"),
                arguments(List.of(leader(1), manager(2), downWorker(3)), 30, "remove m3 old-entry"),
                arguments(List.of(leader(1), manager(2), downOutsideRaft(3)), 30, "remove m3 old-entry"),
                arguments(List.of(leader(1), manager(2), manager(3)), 600, NO_ACTION),
                arguments(List.of(leader(1), manager(2), unreachable(4)), 600, NO_ACTION),
                arguments(List.of(leader(1), manager(2), downWorker(4)), 600, NO_ACTION));
    }

    @ParameterizedTest
    @MethodSource("cleanups")
    void cleansUpOldEntryOnceItIsDownAndSuccessorIsReady(List<SwarmNode> nodes, int seconds, String expectedPlan) {
        WorldBuilder builder = cluster(nodes.toArray(SwarmNode[]::new));
        listNodesAsMaster(
                builder, Stream.concat(nodes.stream(), Stream.of(successor())).toArray(SwarmNode[]::new));
        assertThat(plan(builder.runSeconds(seconds))).isEqualTo(expectedPlan);
    }

    @Test
    void doesNotMistakeTwoHostsBehindNatForRejoin() {
        WorldBuilder builder = listNodesAsMaster(cluster(leader(1)), leader(1), worker(3), successor())
                .runSeconds(600);
        assertThat(plan(listNodesAsMaster(builder, leader(1), downWorker(3), successor())
                        .runSeconds(300)))
                .isEqualTo(NO_ACTION);
    }

    @Test
    void keepsOldEntryUntilSuccessorHasItsLabels() {
        SwarmNode old =
                new NodeBuilder(3).state(NodeState.DOWN).labels("db", "ssd").build();
        WorldBuilder builder = listNodesAsMaster(cluster(leader(1)), leader(1), old, successor("ssd"))
                .runSeconds(600);
        assertThat(plan(builder)).isEqualTo("refuse labels-would-be-lost");
        assertThat(builder.plan(Rules.OLD_ENTRIES).detail()).contains("docker node rm m3");
        assertThat(plan(listNodesAsMaster(builder, leader(1), old, successor("db", "ssd"))))
                .isEqualTo("remove m3 old-entry");
    }

    @ParameterizedTest
    @CsvSource({
        "'', '', UNKNOWN, 600, true",
        "'', '', UNKNOWN, 599, false",
        "host9, '', UNKNOWN, 700, false",
        "'', 10.0.0.9, UNKNOWN, 700, false",
        "'', '', DOWN, 700, false",
        "'', '', READY, 700, false"
    })
    void removesBlankEntryOfIncompleteJoinAfterTenMinutes(
            String host, String address, NodeState state, int seconds, boolean removed) {
        WorldBuilder builder = listNodesAsMaster(
                cluster(leader(1)),
                leader(1),
                new NodeBuilder(9)
                        .hostname(host)
                        .address(address)
                        .role(NodeRole.MANAGER)
                        .state(state)
                        .version(12)
                        .build());
        assertThat(plan(builder.runSeconds(seconds))).isEqualTo(removed ? "remove m9 never-came" : NO_ACTION);
    }
}
