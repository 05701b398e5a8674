package dev.holdfast.swarm.core.rules;

import static dev.holdfast.swarm.core.NodeBuilder.downOutsideRaft;
import static dev.holdfast.swarm.core.NodeBuilder.downWorker;
import static dev.holdfast.swarm.core.NodeBuilder.leader;
import static dev.holdfast.swarm.core.NodeBuilder.manager;
import static dev.holdfast.swarm.core.NodeBuilder.outsideRaft;
import static dev.holdfast.swarm.core.NodeBuilder.unreachable;
import static dev.holdfast.swarm.core.NodeBuilder.worker;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import dev.holdfast.swarm.core.NodeBuilder;
import dev.holdfast.swarm.core.ServiceBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig.RejoinMode;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.gate.RejoinAdmission;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.nodes.Readmission;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests the leader's side when host 3 leaves the Swarm and joins again: whether its request for readmission is
 * granted, and when its old node entry m3 is demoted and removed. The agent under test runs on the leader m1.
 *
 * <p>{@code manager(2)} is the entry m2 of host 2. An {@code unreachable} manager is down but still a Raft
 * member, and an {@code outsideRaft} node has the manager role but is not a member. Expected plans are written
 * as action, target and reason, for example {@code demote m3 stale-node-entry}.
 */
class RemoveOldNodeRuleTest {
    /** How long the old entry must be down, and its successor ready, before the cleanup. */
    private static final int SETTLE_SECONDS = 30;
    /** A request for readmission expires after this time unless it is repeated. */
    private static final int REQUEST_TTL_SECONDS = 15;

    private static final int TEN_MINUTES = 600;
    private static final String NO_ACTION = RuleFixtures.summarize(Plan.nothingToDo());

    // The replies to a request for readmission.
    private static final String JOIN_AS_MANAGER = "manager";
    private static final String JOIN_AS_WORKER = "worker";
    private static final String RETRY_SOON = Reason.CHANGE_IN_PROGRESS.label();
    private static final String REFUSED = Reason.REJOIN_REJECTED.label();
    private static final String QUORUM_AT_RISK = Reason.WOULD_LOSE_QUORUM.label();

    private final WorldBuilder builder = RuleFixtures.worldWithoutServices()
            .receiveReports(WorldBuilder.report(2, SwarmState.HAS_LEADER))
            .receiveReports(WorldBuilder.report(3, SwarmState.BROKEN));

    /** Lets the agent observe a new output of {@code docker node ls}. */
    private void observeNodes(SwarmNode... nodes) {
        builder.withLeader(nodes);
    }

    private String plan() {
        return RuleFixtures.summarize(builder.plan(Rules.OLD_ENTRIES));
    }

    /** Sends a request from the agent of host 3, and returns the granted role or the reason for the refusal. */
    private String requestReadmission(String formerNodeId) {
        builder.apply(new Observation.PeerRequested("a3", new PeerRequest.Readmit(formerNodeId, "proof")));
        return switch (RejoinAdmission.decide(builder.runRound().world(), formerNodeId)) {
            case RejoinAdmission.Granted granted -> granted.asManager() ? JOIN_AS_MANAGER : JOIN_AS_WORKER;
            case RejoinAdmission.Refused refused -> refused.reason().label();
        };
    }

    // Before the join.

    static Stream<Arguments> readmissions() {
        return Stream.of(
                argumentSet("dropped out of Raft", outsideRaft(3), "m3", JOIN_AS_MANAGER),
                argumentSet("demoted by an operator", downWorker(3), "m3", JOIN_AS_WORKER),
                argumentSet("still a healthy manager", manager(3), "m3", REFUSED),
                argumentSet("claims the id of a healthy manager", unreachable(3), "m2", REFUSED),
                argumentSet("claims an unknown id", unreachable(3), "m9", REFUSED),
                argumentSet("claims no id", unreachable(3), "", REFUSED));
    }

    @ParameterizedTest
    @MethodSource("readmissions")
    void readmitsOnlyNodeThatDroppedOut(SwarmNode oldEntry, String claimedId, String expectedReply) {
        observeNodes(leader(1), manager(2), oldEntry);

        assertThat(requestReadmission(claimedId)).isEqualTo(expectedReply);
        assertThat(plan()).isEqualTo(NO_ACTION);
    }

    @Test
    void readmitsOneOfFiveManagersWithoutDemotion() {
        observeNodes(leader(1), manager(2), unreachable(3), manager(4), manager(5));

        assertThat(requestReadmission("m3")).isEqualTo(JOIN_AS_MANAGER);
        assertThat(plan()).isEqualTo(NO_ACTION);
    }

    @Test
    void refusesIfNodeListIsStale() {
        observeNodes(leader(1), downOutsideRaft(3));
        builder.advanceClock(Duration.ofMinutes(1)); // Docker is not polled meanwhile.

        assertThat(RejoinAdmission.decide(builder.world(), "m3")).isInstanceOf(RejoinAdmission.Refused.class);
    }

    @Test
    void remembersThatRemovedNodeWasManager() {
        observeNodes(leader(1), downOutsideRaft(3));
        observeNodes(leader(1)); // docker node rm m3
        builder.restartAgent();

        assertThat(requestReadmission("m3")).isEqualTo(JOIN_AS_MANAGER);
    }

    @Test
    void remembersThatRemovedNodeWasDemoted() {
        observeNodes(leader(1), manager(3));
        observeNodes(leader(1), downWorker(3)); // docker node demote m3
        observeNodes(leader(1)); // docker node rm m3
        builder.restartAgent();

        assertThat(requestReadmission("m3")).isEqualTo(JOIN_AS_WORKER);
    }

    static Stream<Arguments> policies() {
        return Stream.of(
                argumentSet(
                        "agent may act", RejoinMode.AUTO, RecoveryPolicy.GUARDED, RETRY_SOON, "demote m3 rejoining"),
                argumentSet(
                        "agent only observes",
                        RejoinMode.AUTO,
                        RecoveryPolicy.OBSERVE,
                        QUORUM_AT_RISK,
                        "would-demote m3 rejoining"),
                argumentSet("rejoining is off", RejoinMode.OFF, RecoveryPolicy.GUARDED, QUORUM_AT_RISK, NO_ACTION));
    }

    /** With m3 still in Raft, a new manager that fails after its join would leave only two of four votes. */
    @ParameterizedTest
    @MethodSource("policies")
    void requiresDemotionBeforeReadmittingOneOfThreeManagers(
            RejoinMode rejoin, RecoveryPolicy policy, String expectedReply, String expectedPlan) {
        observeNodes(leader(1), manager(2), unreachable(3));
        builder.withRejoinMode(rejoin).withPolicy(policy);
        assertThat(requestReadmission("m3")).isEqualTo(expectedReply);
        assertThat(plan()).isEqualTo(expectedPlan);

        // The agent or an operator demotes m3. Because that only serves the rejoin, m3 does not count as a worker, but
        // as a manager outside Raft (MANAGER_NOT_IN_RAFT), even after a restart and after the request has expired.
        observeNodes(leader(1), manager(2), downWorker(3));
        builder.restartAgent().runSeconds(REQUEST_TTL_SECONDS + 5);
        assertThat(Readmission.nodeStatus(builder.world(), "m3").kind())
                .isEqualTo(PeerReply.NodeStatus.Kind.MANAGER_NOT_IN_RAFT);
        assertThat(requestReadmission("m3")).isEqualTo(JOIN_AS_MANAGER);
    }

    @Test
    void readmitsAsManagerAfterCrashDuringDemotion() {
        observeNodes(leader(1), manager(2), unreachable(3));
        requestReadmission("m3");
        Plan.Act demotion = (Plan.Act) builder.plan(Rules.OLD_ENTRIES);

        builder.recordAction(demotion, Result.UNKNOWN).restartAgent();
        observeNodes(leader(1), manager(2), downWorker(3));
        // The journal explains a demotion only for ten minutes. After that, the saved role must do so.
        builder.runSeconds(TEN_MINUTES + 100);

        assertThat(requestReadmission("m3")).isEqualTo(JOIN_AS_MANAGER);
    }

    @Test
    void doesNotDemoteAfterRequestHasExpired() {
        observeNodes(leader(1), manager(2), unreachable(3));
        requestReadmission("m3");

        builder.runSeconds(REQUEST_TTL_SECONDS);

        assertThat(plan()).isEqualTo(NO_ACTION);
    }

    /** A rejoin changes the node id, so the service could never start again. */
    @Test
    void refusesWhileRunningServiceIsConstrainedToNodeId() {
        observeNodes(leader(1), outsideRaft(3));
        RuleFixtures.deploy(
                builder, new ServiceBuilder("db").constraints("node.id == m3").build(), "m3");
        assertThat(requestReadmission("m3")).isEqualTo(REFUSED);

        // Once the node is down, there is no running task left to protect.
        observeNodes(leader(1), downOutsideRaft(3));
        assertThat(requestReadmission("m3")).isEqualTo(JOIN_AS_MANAGER);
    }

    @Test
    void pinsServiceWithLocalDataToHostBeforeReadmitting() {
        observeNodes(leader(1), outsideRaft(3));
        ServiceBuilder db = new ServiceBuilder("db").withLocalData();
        RuleFixtures.deploy(builder, db.build(), "m3");
        builder.runSeconds(1);
        assertThat(requestReadmission("m3")).isEqualTo(RETRY_SOON);
        assertThat(builder.plan(Rules.PIN)).isInstanceOf(Plan.Act.class);

        // The pin, a placement constraint, takes effect.
        RuleFixtures.deploy(builder, db.constraints("node.hostname==host3").build(), "m3");
        assertThat(requestReadmission("m3")).isEqualTo(JOIN_AS_MANAGER);
    }

    // After the join. The cleanup is the job of the VRRP MASTER.

    /** Returns the entry of host 3 after its rejoin: the same host name and address, but a new id. */
    private static SwarmNode successor(String... labels) {
        return new NodeBuilder(3).id("m9").labels(labels).build();
    }

    static Stream<Arguments> cleanups() {
        return Stream.of(
                argumentSet("too early", unreachable(3), SETTLE_SECONDS - 1, NO_ACTION),
                argumentSet(
                        "Raft member is demoted first", unreachable(3), SETTLE_SECONDS, "demote m3 stale-node-entry"),
                argumentSet("worker", downWorker(3), SETTLE_SECONDS, "remove m3 stale-node-entry"),
                argumentSet("manager outside Raft", downOutsideRaft(3), SETTLE_SECONDS, "remove m3 stale-node-entry"),
                argumentSet("old entry is still up", manager(3), TEN_MINUTES, NO_ACTION),
                argumentSet("manager on another host", unreachable(4), TEN_MINUTES, NO_ACTION),
                argumentSet("worker on another host", downWorker(4), TEN_MINUTES, NO_ACTION));
    }

    @ParameterizedTest
    @MethodSource("cleanups")
    void cleansUpOldEntryOnceItIsDownAndSuccessorIsReady(SwarmNode oldEntry, int seconds, String expectedPlan) {
        builder.becomeMaster();
        observeNodes(leader(1), manager(2), oldEntry);

        observeNodes(leader(1), manager(2), oldEntry, successor());
        builder.runSeconds(seconds);

        assertThat(plan()).isEqualTo(expectedPlan);
    }

    /** Two entries that were both ready for a long time are two hosts, despite their equal names and addresses. */
    @Test
    void doesNotMistakeTwoHostsBehindNatForRejoin() {
        builder.becomeMaster();
        observeNodes(leader(1), worker(3), successor());
        builder.runSeconds(TEN_MINUTES);

        observeNodes(leader(1), downWorker(3), successor());
        builder.runSeconds(10 * SETTLE_SECONDS);

        assertThat(plan()).isEqualTo(NO_ACTION);
    }

    @Test
    void keepsOldEntryUntilSuccessorHasItsLabels() {
        SwarmNode old =
                new NodeBuilder(3).state(NodeState.DOWN).labels("db", "ssd").build();
        builder.becomeMaster();
        observeNodes(leader(1), old, successor("ssd"));
        builder.runSeconds(TEN_MINUTES);
        assertThat(plan()).isEqualTo("refuse labels-would-be-lost");
        assertThat(builder.plan(Rules.OLD_ENTRIES).detail().orElseThrow())
                .contains("--label-add KEY=VALUE " + successor().id() + ",", "docker node rm m3");

        observeNodes(leader(1), old, successor("db", "ssd"));
        assertThat(plan()).isEqualTo("remove m3 stale-node-entry");
    }

    /** Returns a builder for the entry m9 of a manager that began to join, but never sent a heartbeat. */
    private static NodeBuilder blankEntry() {
        return new NodeBuilder(9).neverConnected().role(NodeRole.MANAGER).state(NodeState.UNKNOWN);
    }

    @Test
    void removesBlankEntryOfIncompleteJoinAfterTenMinutes() {
        builder.becomeMaster();
        observeNodes(leader(1), blankEntry().build());

        builder.runSeconds(TEN_MINUTES - 1);
        assertThat(plan()).isEqualTo(NO_ACTION);

        builder.runSeconds(1);
        assertThat(plan()).isEqualTo("remove m9 join-incomplete");
    }

    static Stream<Arguments> almostBlankEntries() {
        return Stream.of(
                argumentSet("has a host name", blankEntry().hostname("host9")),
                argumentSet("has an address", blankEntry().address("10.0.0.9")),
                argumentSet("is down", blankEntry().state(NodeState.DOWN)),
                argumentSet("is ready", blankEntry().state(NodeState.READY)));
    }

    @ParameterizedTest
    @MethodSource("almostBlankEntries")
    void keepsEntryThatIsNotEntirelyBlank(NodeBuilder entry) {
        builder.becomeMaster();
        observeNodes(leader(1), entry.build());

        builder.runSeconds(TEN_MINUTES + 100);

        assertThat(plan()).isEqualTo(NO_ACTION);
    }
}
