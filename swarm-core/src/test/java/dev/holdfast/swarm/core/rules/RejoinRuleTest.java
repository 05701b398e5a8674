package dev.holdfast.swarm.core.rules;

import static dev.holdfast.swarm.core.NodeBuilder.leader;
import static dev.holdfast.swarm.core.NodeBuilder.manager;
import static dev.holdfast.swarm.core.NodeBuilder.unreachable;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.SnapshotBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.DockerFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.NetworkAttachment;
import dev.holdfast.swarm.core.cluster.NodeAddresses;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.SwarmInventory;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.config.HealConfig.RejoinMode;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.finding.Findings;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerReply.NodeStatus;
import dev.holdfast.swarm.core.peer.PeerReply.NodeStatus.Kind;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.ActionHistory;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.StorageStatus;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests when a manager that has dropped out of its Swarm leaves and joins again, and when it is left alone. The
 * agent under test runs on m1. Agent a2 has a leader and reports how that leader lists m1; {@code LIMBO} means a
 * manager by role that is not a Raft member.
 *
 * <p>An epoch counts the runs of {@code docker swarm init --force-new-cluster}, and a fork is a Raft state that lives
 * on beside the forced one. Expected plans are written as kind, optional target and reason, for example
 * {@code wait grace}.
 */
class RejoinRuleTest {
    private static final SwarmInventory NO_OBJECTS = new SwarmInventory(List.of());
    private static final SwarmInventory WEB_SERVICE =
            new SwarmInventory(List.of(new SwarmInventory.Item("service", "s1", "web", "")));

    private final List<Query.RequestReadmission> readmissionRequests = new ArrayList<>();
    private Optional<Plan> readmissionRefusal = Optional.empty();
    private final WorldBuilder builder = RuleFixtures.worldWithoutServices()
            .stub(new Query.GetNodeSetup(), new ApiReply.Ok<>(NodeSetup.DEFAULTS))
            .stub(new Query.FindReplacementAddress("10.0.0.1"), Optional.empty())
            .stub(new Query.ListSwarmObjects(), new ApiReply.Ok<>(NO_OBJECTS))
            .stub(new Query.AskPeer("a2", new PeerRequest.Inventory()), new PeerReply.Inventory("cluster", NO_OBJECTS))
            .addSensor(this::answerReadmission);

    private Object answerReadmission(Query<?> query) {
        if (query instanceof Query.RequestReadmission request) {
            readmissionRequests.add(request);
            return readmissionRefusal;
        }
        return null;
    }

    private void givenNode(SwarmState state, Kind status) {
        givenNode(state, status, 0, 0);
    }

    /** Starts m1 as a healthy manager, and then puts it into the given state. With a leader, m1 leads its own fork. */
    private void givenNode(SwarmState state, Kind status, long ownEpoch, long peerEpoch) {
        builder.receiveReports(RuleFixtures.reportWithLeader("a2", 2, "m2", ownEpoch))
                .withLeader(manager(1), leader(2))
                .runSeconds(2);
        assertThat(builder.world().persistentState().nodeRoles().ownNode().epoch())
                .isEqualTo(ownEpoch);
        builder.receiveReports(RuleFixtures.reportWithLeader("a2", 2, "m2", peerEpoch));
        stubStatus("a2", status);
        if (state == SwarmState.HAS_LEADER) {
            builder.withLeader(leader(1));
        } else {
            builder.withDocker(state);
        }
    }

    /** Sets how the agent's leader lists m1. A null status, from an empty table cell, means that no reply arrives. */
    private void stubStatus(String agent, Kind status) {
        if (status == null) {
            stubReply(agent, new PeerReply.NoAnswer(""));
        } else {
            stubReply(agent, new PeerReply.Standing("cluster", new NodeStatus(status, /* demoted= */ false)));
        }
    }

    private void stubReply(String agent, PeerReply reply) {
        builder.stub(new Query.AskPeer(agent, new PeerRequest.Standing("m1")), reply);
    }

    private void setDockerState(SwarmState state, String nodeId) {
        builder.withDocker(new SnapshotBuilder(state).nodeId(nodeId).build());
    }

    private void setDockerStateWithoutNodeId(SwarmState state) {
        builder.withDocker(new SnapshotBuilder(state).build());
    }

    private String planAfterSeconds(int seconds) {
        return RuleFixtures.summarize(builder.runSeconds(seconds).plan(Rules.REJOIN));
    }

    /** Asserts the current plan, records its action with the given result, and returns the operation. */
    private Operation execute(String expectedPlan, Result result) {
        assertThat(planAfterSeconds(0)).isEqualTo(expectedPlan);
        Plan.Act act = (Plan.Act) builder.plan(Rules.REJOIN);
        builder.recordAction(act, result);
        return act.operation();
    }

    private void leaveSwarm(Result result) {
        givenNode(SwarmState.WORKER, Kind.LIMBO, /* ownEpoch= */ 0, /* peerEpoch= */ 1);
        builder.runSeconds(120);
        execute("leave limbo", result);
        setDockerStateWithoutNodeId(SwarmState.INACTIVE);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # state of m1, status according to a2 (empty = no reply), epoch of m1, epoch of a2, plan
            WORKER,      LIMBO,       0, 0, leave limbo
            WORKER,      ABSENT,      0, 0, nothing-to-do on-purpose
            WORKER,      ABSENT,      0, 1, leave evicted
            WORKER,      WORKER,      0, 0, nothing-to-do never-a-manager
            WORKER,      REACHABLE,   0, 0, nothing-to-do leader-reaches-it
            WORKER,      UNREACHABLE, 0, 0, wait grace
            WORKER,      ,            0, 0, refuse no-survivor
            BROKEN,      UNREACHABLE, 0, 0, leave error
            BROKEN,      LIMBO,       0, 0, leave error
            BROKEN,      ABSENT,      0, 0, nothing-to-do on-purpose
            BROKEN,      REACHABLE,   0, 0, nothing-to-do leader-reaches-it
            BROKEN,      WORKER,      0, 0, nothing-to-do on-purpose
            BROKEN,      ,            0, 0, refuse no-survivor
            NO_LEADER,   ABSENT,      0, 0, nothing-to-do engine-not-ready
            NO_LEADER,   LIMBO,       0, 0, nothing-to-do engine-not-ready
            NO_LEADER,   UNREACHABLE, 0, 0, nothing-to-do engine-not-ready
            NO_LEADER,   ,            0, 0, nothing-to-do engine-not-ready
            NO_LEADER,   UNREACHABLE, 2, 1, nothing-to-do engine-not-ready
            HAS_LEADER,  ,            0, 0, nothing-to-do as-it-should-be
            HAS_LEADER,  UNREACHABLE, 0, 0, refuse forks-of-equal-age
            HAS_LEADER,  UNREACHABLE, 0, 1, leave stale-fork
            HAS_LEADER,  UNREACHABLE, 1, 0, nothing-to-do as-it-should-be
            HAS_LEADER,  ABSENT,      1, 1, refuse forks-of-equal-age
            HAS_LEADER,  REACHABLE,   0, 1, nothing-to-do as-it-should-be
            INACTIVE,    ABSENT,      0, 0, nothing-to-do on-purpose
            LOCKED,      ABSENT,      0, 0, nothing-to-do engine-not-ready
            DOCKER_DOWN, ABSENT,      0, 0, nothing-to-do engine-not-ready
            STARTING,    ABSENT,      0, 0, nothing-to-do engine-not-ready
            """)
    void leavesOnlyIfDroppedOutAndOnlyAfterGracePeriod(
            SwarmState state, Kind status, long ownEpoch, long peerEpoch, String expectedPlan) {
        givenNode(state, status, ownEpoch, peerEpoch);
        assertThat(planAfterSeconds(119)).isEqualTo(expectedPlan.startsWith("leave") ? "wait grace" : expectedPlan);
        assertThat(readmissionRequests).isEmpty();
        assertThat(planAfterSeconds(1)).isEqualTo(expectedPlan);
    }

    @ParameterizedTest
    @EnumSource(SwarmState.class)
    void neverLeavesAfterDemotion(SwarmState state) {
        givenNode(SwarmState.WORKER, Kind.WORKER);
        builder.runSeconds(1).restartAgent().withDocker(state);
        for (Kind status : Kind.values()) {
            stubStatus("a2", status);
            assertThat(planAfterSeconds(121)).doesNotStartWith("leave");
        }
    }

    @ParameterizedTest
    @CsvSource({"WORKER, 1", "BROKEN, 1", "NO_LEADER, 0"})
    void staysOutAfterDemotionAndRemoval(SwarmState state, long peerEpoch) {
        givenNode(state, /* status= */ null, /* ownEpoch= */ 0, peerEpoch);
        stubReply("a2", new PeerReply.Standing("cluster", new NodeStatus(Kind.ABSENT, /* demoted= */ true)));
        assertThat(planAfterSeconds(121)).startsWith("nothing-to-do");
    }

    @Test
    void refusesWithoutPeerChannelOrOtherAgent() {
        builder.withLeader(manager(1), leader(2)).withDocker(SwarmState.WORKER);
        assertThat(planAfterSeconds(121)).isEqualTo("refuse peer-channel-missing");
        givenNode(SwarmState.WORKER, Kind.LIMBO);
        builder.stopReports("a2");
        assertThat(planAfterSeconds(121)).isEqualTo("refuse no-survivor");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # status according to a2 (empty = no reply), fault, seconds, plan
            UNREACHABLE, ,                    120, leave error
            LIMBO,       ,                    120, leave error
            REACHABLE,   ,                    120, nothing-to-do leader-reaches-it
            WORKER,      ,                    120, nothing-to-do on-purpose
            ,            ,                    120, refuse zombie
            UNREACHABLE, COPY_DAMAGED,         29, wait grace
            UNREACHABLE, COPY_DAMAGED,         30, leave error
            UNREACHABLE, CERTIFICATE_EXPIRED,  30, leave error
            UNREACHABLE, CLOCK_WRONG,         120, refuse clock-wrong
            """)
    void decidesByFaultIfBrokenDockerHasNoNodeId(Kind status, DockerFault fault, int seconds, String expectedPlan) {
        givenNode(SwarmState.BROKEN, status);
        setDockerStateWithoutNodeId(SwarmState.BROKEN);
        builder.withDocker(
                new SnapshotBuilder(SwarmState.BROKEN).dockerFault(fault).build());
        assertThat(planAfterSeconds(seconds)).isEqualTo(expectedPlan);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # state of m1, epoch of m1, epoch of a2, status according to a2, seconds, plan
            NO_LEADER, 0, 0, UNREACHABLE, 299, wait grace
            NO_LEADER, 0, 0, UNREACHABLE, 300, leave address-changed
            NO_LEADER, 0, 0, LIMBO,       300, leave address-changed
            NO_LEADER, 0, 0, REACHABLE,   300, nothing-to-do as-it-should-be
            NO_LEADER, 0, 0, WORKER,      300, nothing-to-do engine-not-ready
            NO_LEADER, 1, 0, UNREACHABLE, 300, nothing-to-do engine-not-ready
            NO_LEADER, 0, 1, UNREACHABLE, 300, refuse inventory-unknown
            BROKEN,    0, 0, UNREACHABLE, 120, leave error
            """)
    void rejoinsWithNewAddress(
            SwarmState state, long ownEpoch, long peerEpoch, Kind status, int seconds, String expectedPlan) {
        InetAddress newAddress = InetAddress.ofLiteral("10.0.0.98");
        givenNode(state, status, ownEpoch, peerEpoch);
        builder.stub(new Query.ListLocalAddresses(), Set.of(newAddress))
                .stub(new Query.FindReplacementAddress("10.0.0.1"), Optional.of(newAddress));
        assertThat(planAfterSeconds(seconds)).isEqualTo(expectedPlan);
        if (expectedPlan.startsWith("leave")) {
            assertThat(readmissionRequests.getFirst().managersToProbe())
                    .containsExactly(new Endpoint("10.0.0.2", 2377));
            execute(expectedPlan, Result.SUCCESS);
            setDockerStateWithoutNodeId(SwarmState.INACTIVE);
            assertThat(((Operation.Join) execute("join rejoining", Result.SUCCESS)).advertiseAddress())
                    .isEqualTo(newAddress);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "HAS_LEADER, UNREACHABLE, would-be-lost",
        "NO_LEADER, UNREACHABLE, inventory-unknown",
        "ELECTING, ABSENT, inventory-unknown"
    })
    void keepsForkThatMayHoldUniqueObjectsUnlessRejoinModeIsForce(SwarmState state, Kind status, String reason) {
        givenNode(state, status, /* ownEpoch= */ 0, /* peerEpoch= */ 1);
        builder.stub(new Query.ListSwarmObjects(), new ApiReply.Ok<>(WEB_SERVICE));
        assertThat(planAfterSeconds(120)).isEqualTo("refuse " + reason);
        builder.stub(new Query.ListSwarmObjects(), new ApiReply.Refused<>(503, ""));
        assertThat(planAfterSeconds(120)).isEqualTo("refuse inventory-unknown");
        builder.withRejoinMode(RejoinMode.FORCE);
        assertThat(planAfterSeconds(120)).isEqualTo("leave stale-fork");
    }

    @Test
    void restartsGracePeriodWhenForkLosesLeader() {
        givenNode(SwarmState.HAS_LEADER, Kind.LIMBO, /* ownEpoch= */ 0, /* peerEpoch= */ 1);
        builder.withRejoinMode(RejoinMode.FORCE);
        builder.runSeconds(200).withDocker(SwarmState.ELECTING);
        assertThat(planAfterSeconds(119)).isEqualTo("wait grace");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # epoch of both forks, leader of the other fork, it has several managers, status of m1 there, m1 leaves
            1, m0, false, LIMBO,       true
            1, m0, false, ABSENT,      true
            1, m2, true,  LIMBO,       true
            1, m2, false, LIMBO,       false
            1, m0, true,  UNREACHABLE, false
            0, m0, true,  LIMBO,       false
            """)
    void breaksTieBetweenForksWithEqualEpoch(
            long epoch, String otherLeaderId, boolean otherHasSeveralManagers, Kind status, boolean leaves) {
        givenNode(SwarmState.HAS_LEADER, status, epoch, epoch);
        builder.receiveReports(RuleFixtures.reportWithLeader("a2", 2, otherLeaderId, epoch));
        if (otherHasSeveralManagers) {
            builder.receiveReports(RuleFixtures.reportWithLeader("a4", 4, otherLeaderId, epoch));
        }
        assertThat(planAfterSeconds(120)).isEqualTo(leaves ? "leave second-fork" : "refuse forks-of-equal-age");

        // A fork never leaves if it has objects of its own, or a second manager.
        builder.withRejoinMode(RejoinMode.FORCE);
        builder.stub(new Query.ListSwarmObjects(), new ApiReply.Ok<>(WEB_SERVICE));
        assertThat(planAfterSeconds(120)).isEqualTo("refuse forks-of-equal-age");
        builder.stub(new Query.ListSwarmObjects(), new ApiReply.Ok<>(NO_OBJECTS))
                .withLeader(leader(1), manager(3));
        assertThat(planAfterSeconds(120)).isEqualTo("refuse forks-of-equal-age");
    }

    @Test
    void keepsForkWithSeveralManagersEvenIfTheyAreUnreachable() {
        givenNode(SwarmState.HAS_LEADER, Kind.LIMBO, /* ownEpoch= */ 0, /* peerEpoch= */ 9);
        builder.withLeader(leader(1), manager(3), manager(4));
        assertThat(planAfterSeconds(200)).isEqualTo("refuse fork-is-a-quorum");
        builder.withLeader(leader(1), unreachable(3), unreachable(4));
        assertThat(planAfterSeconds(200)).isEqualTo("refuse fork-is-a-quorum");
        builder.withLeader(leader(1));
        assertThat(planAfterSeconds(119)).isEqualTo("wait grace");
    }

    @ParameterizedTest
    @EnumSource(
            names = {
                "REJOIN_OFF",
                "LIMIT_REACHED",
                "STATE_NOT_SAVED",
                "ADVERTISE_ADDRESS_UNKNOWN",
                "LIVE_RESTORE",
                "AUTHORITY_UNKNOWN",
                "CALL_FAILED"
            })
    void doesNotRequestReadmissionIfLeaveIsBlocked(Reason reason) {
        givenNode(SwarmState.WORKER, Kind.LIMBO);
        switch (reason) {
            case REJOIN_OFF -> builder.withRejoinMode(RejoinMode.OFF);
            case LIMIT_REACHED -> {
                for (int i = 0; i < 3; i++) {
                    builder.recordAction(
                            new Plan.Act(new Operation.Leave(OwnNode.INITIAL, NodeSetup.DEFAULTS, 0), Reason.LIMBO, ""),
                            Result.SUCCESS);
                }
                builder.recordAction(new Plan.Act(new Operation.EndRejoin(), Reason.REJOINING, ""), Result.SUCCESS)
                        .restartAgent();
            }
            case STATE_NOT_SAVED ->
                builder.stub(new Query.CheckStorage(), new StorageStatus(StorageStatus.State.UNUSABLE, ""));
            case ADVERTISE_ADDRESS_UNKNOWN -> builder.stub(new Query.ListLocalAddresses(), Set.of());
            case LIVE_RESTORE -> {
                var poll = builder.world().docker().lastPoll().orElseThrow().value();
                builder.stub(new Query.PollDocker(), RuleFixtures.with(poll, "liveRestore", true));
            }
            case AUTHORITY_UNKNOWN -> {
                builder.withLeader(manager(1), leader(2));
                ClusterFacts withoutCa = RuleFixtures.with(WorldBuilder.CLUSTER, "trustRoot", Optional.empty());
                builder.withDocker(SnapshotBuilder.withLeader(manager(1), leader(2))
                        .cluster(withoutCa)
                        .build());
                builder.withDocker(SwarmState.WORKER);
            }
            case CALL_FAILED -> builder.stub(new Query.GetNodeSetup(), new ApiReply.Refused<>(500, ""));
            default -> throw new IllegalArgumentException(reason.name());
        }
        assertThat(planAfterSeconds(200)).isEqualTo("refuse " + reason.label());
        assertThat(readmissionRequests).isEmpty();
    }

    @Test
    void doesNotRequestReadmissionInObserveMode() {
        givenNode(SwarmState.WORKER, Kind.LIMBO);
        builder.withHealMode(HealMode.OBSERVE);
        assertThat(planAfterSeconds(200)).isEqualTo("would-leave limbo");
        assertThat(readmissionRequests).isEmpty();
    }

    @Test
    void waitsForReadmissionWithoutRepeatingGracePeriod() {
        givenNode(SwarmState.BROKEN, Kind.UNREACHABLE);
        readmissionRefusal = Optional.of(new Plan.Refuse(Reason.NOT_READMITTED, ""));
        assertThat(planAfterSeconds(200)).isEqualTo("refuse not-readmitted");
        readmissionRefusal = Optional.empty();
        stubStatus("a2", Kind.LIMBO);
        builder.withDocker(SwarmState.WORKER);
        assertThat(planAfterSeconds(1)).isEqualTo("leave limbo");
    }

    @Test
    void reportsRotatedJoinTokenWithRepairCommands() {
        givenNode(SwarmState.BROKEN, Kind.UNREACHABLE);
        readmissionRefusal = Optional.of(new Plan.Refuse(Reason.JOIN_TOKEN_ROTATED, ""));
        assertThat(planAfterSeconds(200)).isEqualTo("refuse join-token-rotated");
        assertThat(Findings.of(builder.runRound(), "a1"))
                .filteredOn(finding -> finding.text().contains("rotated"))
                .singleElement()
                .asString()
                .contains("docker swarm join-token manager");
    }

    @Test
    void resetsGracePeriodIfNodeRejoinsByItself() {
        givenNode(SwarmState.WORKER, Kind.LIMBO);
        builder.runSeconds(100).withLeader(manager(1), leader(2)).runSeconds(1).withDocker(SwarmState.WORKER);
        assertThat(planAfterSeconds(100)).isEqualTo("wait grace");
    }

    @Test
    void doesNotJoinAfterObserveModeCancelledLeave() {
        givenNode(SwarmState.WORKER, Kind.LIMBO);
        builder.runSeconds(120).stub(new Query.GetPeerReport("a2"), Optional.empty());
        execute("leave limbo", Result.RUNNING);
        builder.withHealMode(HealMode.OBSERVE);
        assertThat(planAfterSeconds(0)).isEqualTo("would-leave limbo");
        ActionHistory.Entry leave = builder.world().history().running().orElseThrow();
        builder.apply(new Observation.ActionRecorded(
                leave.end(Result.CANCELLED, "", builder.world().now())));
        setDockerStateWithoutNodeId(SwarmState.INACTIVE);
        assertThat(planAfterSeconds(20)).isEqualTo("nothing-to-do on-purpose");
    }

    @ParameterizedTest
    @EnumSource(names = {"SUCCESS", "FAILURE", "UNKNOWN"})
    void finishesInObserveModeDespiteCrashAfterEachStep(Result result) {
        builder.stub(
                new Query.GetNodeSetup(),
                new ApiReply.Ok<>(new NodeSetup(
                        new NodeAddresses("", "", "10.9.0.1"),
                        List.of(
                                new NetworkAttachment("gone", "web", List.of()),
                                new NetworkAttachment("proxy", "web", List.of("front"))))));
        leaveSwarm(result);
        builder.withHealMode(HealMode.OBSERVE).restartAgent();
        assertThat(((Operation.Join) execute("join rejoining", result))
                        .addresses()
                        .dataPath())
                .isEqualTo("10.9.0.1");
        setDockerState(SwarmState.ELECTING, "m9");
        assertThat(planAfterSeconds(200)).isEqualTo("wait rejoining");
        setDockerState(SwarmState.HAS_LEADER, "m9");
        builder.restartAgent();
        assertThat(execute("label m9 rejoining", Result.UNKNOWN)).isEqualTo(new Operation.Label("m9", "m1"));
        builder.restartAgent();
        execute("label m9 rejoining", Result.SUCCESS);
        builder.restartAgent();
        execute("attach web gone rejoining", Result.FAILURE);
        builder.restartAgent();
        execute("attach web proxy rejoining", Result.SUCCESS);
        builder.restartAgent();
        execute("end-rejoin rejoining", Result.SUCCESS);
        builder.restartAgent();
        setDockerStateWithoutNodeId(SwarmState.INACTIVE);
        assertThat(planAfterSeconds(200)).isEqualTo("nothing-to-do on-purpose");
    }

    @Test
    void waitsForLeaderAndRetriesLabelsWithBackoff() {
        leaveSwarm(Result.SUCCESS);
        setDockerState(SwarmState.ELECTING, "m9");
        assertThat(planAfterSeconds(119)).isEqualTo("wait grace");
        setDockerState(SwarmState.HAS_LEADER, "m9");
        execute("label m9 rejoining", Result.FAILURE);
        for (int seconds : List.of(2, 4, 8, 16)) {
            builder.runSeconds(seconds);
            execute("label m9 rejoining", Result.FAILURE);
        }
        assertThat(planAfterSeconds(0)).isEqualTo("end-rejoin rejoining");
    }

    @ParameterizedTest
    @CsvSource({"WORKER, m1", "BROKEN, ''"})
    void endsProcedureIfInterruptedLeaveHadNoEffect(SwarmState state, String id) {
        leaveSwarm(Result.UNKNOWN);
        setDockerState(state, id);
        assertThat(planAfterSeconds(120)).isEqualTo("end-rejoin rejoining");
    }

    @Test
    void abortsAndRetriesStuckJoin() {
        leaveSwarm(Result.SUCCESS);
        execute("join rejoining", Result.FAILURE);
        setDockerStateWithoutNodeId(SwarmState.STARTING);
        assertThat(planAfterSeconds(119)).isEqualTo("wait grace");
        setDockerStateWithoutNodeId(SwarmState.BROKEN);
        builder.runSeconds(1);
        execute("abort-join rejoining", Result.SUCCESS);
        setDockerStateWithoutNodeId(SwarmState.INACTIVE);
        assertThat(planAfterSeconds(0)).isEqualTo("join rejoining");
        builder.withRejoinMode(RejoinMode.OFF);
        assertThat(planAfterSeconds(0)).isEqualTo("refuse rejoin-off");
    }

    @Test
    void doesNotJoinWhileOldTasksRun() {
        leaveSwarm(Result.SUCCESS);
        builder.stub(
                new Query.ListTaskContainers(),
                new ApiReply.Ok<>(List.of(new TaskContainer("c", "t", "s", "db", "m1", false))));
        assertThat(planAfterSeconds(1)).isEqualTo("refuse old-task-runs");
    }

    @Test
    void doublesJoinBackoffUpToTenMinutes() {
        leaveSwarm(Result.SUCCESS);
        for (int backoff : List.of(30, 60, 120, 240, 480, 600, 600, 600)) {
            execute("join rejoining", Result.FAILURE);
            assertThat(planAfterSeconds(backoff - 1)).isEqualTo("wait backoff");
            builder.runSeconds(1);
        }
    }

    @Test
    void toleratesAgentWithFalseReports() {
        givenNode(SwarmState.WORKER, Kind.UNREACHABLE);
        // This agent falsely claims to run on the leader's host, where a2 really runs, and reports a higher epoch.
        builder.receiveReports(RuleFixtures.reportWithLeader("liar", 2, "m2", 9));
        stubStatus("liar", Kind.LIMBO);
        assertThat(planAfterSeconds(600)).isEqualTo("wait grace");
        stubStatus("a2", Kind.LIMBO);
        builder.runSeconds(120);
        execute("leave limbo", Result.SUCCESS);
        setDockerStateWithoutNodeId(SwarmState.INACTIVE);
        assertThat(((Operation.Join) execute("join rejoining", Result.FAILURE)).agents())
                .containsExactly("liar");
        builder.runSeconds(600);
        assertThat(((Operation.Join) execute("join rejoining", Result.FAILURE)).agents())
                .containsExactly("a2", "liar");
        builder.stopReports("liar").runSeconds(100);
        assertThat(readmissionRequests.getLast().agents())
                .as("an older Raft state with a single manager is never joined")
                .isEmpty();
    }
}
