package dev.holdfast.swarm.core.rules;

import static dev.holdfast.swarm.core.NodeBuilder.leader;
import static dev.holdfast.swarm.core.NodeBuilder.manager;
import static dev.holdfast.swarm.core.NodeBuilder.unreachable;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.NodeBuilder;
import dev.holdfast.swarm.core.SnapshotBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.DockerFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.NetworkAttachment;
import dev.holdfast.swarm.core.cluster.NodeAddresses;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.SwarmInventory;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig.RejoinMode;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerReply.NodeStatus;
import dev.holdfast.swarm.core.peer.PeerReply.NodeStatus.Kind;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.quarantine.Baseline;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rejoin.LostAddresses;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.QuarantineTracking;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.queries.StorageStatus;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests when a manager that has dropped out of its Swarm leaves and joins again, and when it is left alone. */
class RejoinRuleTest extends RejoinFixture {
    /** How long Docker gets to complete a leave or a join. */
    private static final int DOCKER_TIMEOUT_SECONDS = 120;

    private static final int TEN_MINUTES = 600;
    private static final int MAX_LEAVES_PER_HOUR = 3;
    private static final SwarmInventory WEB_SERVICE =
            new SwarmInventory(List.of(new SwarmInventory.Item("service", "s1", "web", "")));

    private void setDockerState(SwarmState state, String nodeId) {
        builder.withDocker(new SnapshotBuilder(state).nodeId(nodeId).build());
    }

    // Whether the node has dropped out.

    /** The node's leader m2 has already joined the side of m3, and Docker still forwards requests to its address. */
    @Test
    void staysManagerOfItsOwnSideWhileDockerShowsSideThatItMustJoin() {
        builder.withLeader(manager(1), leader(2)).runSeconds(2);
        var choice = new dev.holdfast.swarm.core.quarantine.Decision(
                "m2", 0, Set.of("m3"), Set.of("m1", "m2"), Optional.of(7L), Set.of(), /* forces= */ false);
        Quarantine quarantine = new Quarantine(Optional.of("m1"), 2377, List.of(), Optional.of(choice), Set.of());
        builder.apply(new Observation.QuarantineChanged(QuarantineTracking.restore(quarantine, Baseline.UNKNOWN)));

        SwarmNode demoted = new NodeBuilder(1).build();
        World world =
                builder.withLeader(demoted, leader(3), manager(4)).runSeconds(2).world();

        assertThat(world.hasLeader()).isFalse();
        assertThat(world.managers()).extracting(Manager::id).containsExactly("m1", "m2");
        assertThat(world.persistentState().nodeRoles().wasManager()).isTrue();
    }

    @Test
    void doesNotConsiderLeavingWhileItsManagerIsStopping() {
        givenNode(SwarmState.ELECTING, Kind.MANAGER_NOT_IN_RAFT, /* ownEpoch= */ 0, /* peerEpoch= */ 1);
        assertThat(decideAfterSeconds(WELL_PAST_GRACE)).isEqualTo(Decision.REFUSE_OBJECTS_UNKNOWN);

        builder.withDocker(new SnapshotBuilder(SwarmState.ELECTING)
                .dockerFault(DockerFault.MANAGER_STOPPING)
                .build());
        assertThat(decideAfterSeconds(WELL_PAST_GRACE)).isEqualTo(Decision.STAY_DOCKER_NOT_READY);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # state of m1, status according to a2 (empty = no reply), epoch of m1, epoch of a2, decision
            # Docker reports a manager that was evicted from Raft as a worker.
            WORKER,      MANAGER_NOT_IN_RAFT, 0, 0, LEAVE_OUTSIDE_RAFT
            WORKER,      ABSENT,              0, 0, STAY_OUT_ON_PURPOSE
            WORKER,      ABSENT,              0, 1, LEAVE_EVICTED_BY_FORCE
            WORKER,      WORKER,              0, 0, STAY_WORKER
            WORKER,      REACHABLE,           0, 0, STAY_REACHED_BY_LEADER
            WORKER,      UNREACHABLE,         0, 0, WAIT_FOR_GRACE_PERIOD
            WORKER,      ,                    0, 0, REFUSE_NO_AGENT_WITH_LEADER
            # The local Raft does not start.
            BROKEN,      UNREACHABLE,         0, 0, LEAVE_BROKEN_NODE
            BROKEN,      MANAGER_NOT_IN_RAFT, 0, 0, LEAVE_BROKEN_NODE
            BROKEN,      ABSENT,              0, 0, STAY_OUT_ON_PURPOSE
            BROKEN,      REACHABLE,           0, 0, STAY_REACHED_BY_LEADER
            BROKEN,      WORKER,              0, 0, STAY_OUT_ON_PURPOSE
            BROKEN,      ,                    0, 0, REFUSE_NO_AGENT_WITH_LEADER
            # Without a newer epoch elsewhere, a running manager can find its leader again.
            NO_LEADER,   ABSENT,              0, 0, STAY_DOCKER_NOT_READY
            NO_LEADER,   MANAGER_NOT_IN_RAFT, 0, 0, STAY_DOCKER_NOT_READY
            NO_LEADER,   UNREACHABLE,         0, 0, STAY_DOCKER_NOT_READY
            NO_LEADER,   ,                    0, 0, STAY_DOCKER_NOT_READY
            NO_LEADER,   UNREACHABLE,         2, 1, STAY_DOCKER_NOT_READY
            # Node m1 leads a Raft state of its own.
            HAS_LEADER,  ,                    0, 0, STAY_HEALTHY
            HAS_LEADER,  UNREACHABLE,         0, 0, REFUSE_EQUAL_EPOCHS
            HAS_LEADER,  UNREACHABLE,         0, 1, LEAVE_OLDER_FORK
            HAS_LEADER,  UNREACHABLE,         1, 0, STAY_HEALTHY
            HAS_LEADER,  ABSENT,              1, 1, REFUSE_EQUAL_EPOCHS
            HAS_LEADER,  REACHABLE,           0, 1, STAY_HEALTHY
            # The node was taken out by hand, or its state is unknown.
            INACTIVE,    ABSENT,              0, 0, STAY_OUT_ON_PURPOSE
            LOCKED,      ABSENT,              0, 0, STAY_DOCKER_NOT_READY
            DOCKER_DOWN, ABSENT,              0, 0, STAY_DOCKER_NOT_READY
            STARTING,    ABSENT,              0, 0, STAY_DOCKER_NOT_READY
            """)
    void leavesOnlyIfDroppedOutAndOnlyAfterGracePeriod(
            SwarmState state, Kind status, long ownEpoch, long peerEpoch, Decision expected) {
        givenNode(state, status, ownEpoch, peerEpoch);
        assertThat(decideAfterSeconds(GRACE_SECONDS - 1))
                .isEqualTo(expected.isLeave() ? Decision.WAIT_FOR_GRACE_PERIOD : expected);
        assertThat(readmissionRequests).isEmpty();
        assertThat(decideAfterSeconds(1)).isEqualTo(expected);
    }

    @ParameterizedTest
    @EnumSource(SwarmState.class)
    void neverLeavesAfterDemotion(SwarmState state) {
        givenNode(SwarmState.WORKER, Kind.WORKER);
        builder.runSeconds(1).restartAgent().withDocker(state);
        for (Kind status : Kind.values()) {
            stubStatus("a2", status);
            Plan plan = builder.runSeconds(GRACE_SECONDS + 1).plan(Rules.REJOIN);
            assertThat(plan.kind()).isNotEqualTo("leave");
        }
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # state of m1, epoch of a2
            WORKER,    1
            BROKEN,    1
            NO_LEADER, 0
            """)
    void staysOutAfterDemotionAndRemoval(SwarmState state, long peerEpoch) {
        givenNode(state, /* status= */ null, /* ownEpoch= */ 0, peerEpoch);
        stubReply(
                "a2", new PeerReply.Standing(Optional.of("cluster"), new NodeStatus(Kind.ABSENT, /* demoted= */ true)));
        assertThat(builder.runSeconds(GRACE_SECONDS + 1).plan(Rules.REJOIN)).isInstanceOf(Plan.Nothing.class);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # manager that Docker names (only m2 is of the old Swarm), status of the new node, decision
            2, MANAGER_NOT_IN_RAFT, LEAVE_OUTSIDE_RAFT
            2, WORKER,              STAY_WORKER
            7, MANAGER_NOT_IN_RAFT, STAY_WORKER
            """)
    void keepsManagerRoleUnderNewIdOnlyIfSameSwarmConfirmsIt(int remoteManager, Kind status, Decision expected) {
        givenNode(SwarmState.DOCKER_DOWN, Kind.ABSENT);
        builder.stub(
                new Query.AskPeer("a2", new PeerRequest.Standing("m9")),
                new PeerReply.Standing(Optional.of("cluster"), new NodeStatus(status, /* demoted= */ false)));
        builder.withDocker(new SnapshotBuilder(SwarmState.WORKER)
                .nodeId("m9")
                .nodeAddress("10.0.0.1")
                .managers(List.of(manager(remoteManager).manager().orElseThrow()))
                .build());
        assertThat(decideAfterSeconds(WELL_PAST_GRACE)).isEqualTo(expected);
    }

    @Test
    void refusesWithoutPeerChannel() {
        builder.withLeader(manager(1), leader(2));
        builder.withDocker(SwarmState.WORKER);
        assertThat(decideAfterSeconds(GRACE_SECONDS + 1)).isEqualTo(Decision.REFUSE_NO_PEER_CHANNEL);
    }

    @Test
    void refusesIfNoOtherAgentReports() {
        givenNode(SwarmState.WORKER, Kind.MANAGER_NOT_IN_RAFT);
        builder.stopReports("a2");
        assertThat(decideAfterSeconds(GRACE_SECONDS + 1)).isEqualTo(Decision.REFUSE_NO_AGENT_WITH_LEADER);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # status according to a2 (empty = no reply), fault, seconds, decision
            UNREACHABLE,         ,                    120, LEAVE_BROKEN_NODE
            MANAGER_NOT_IN_RAFT, ,                    120, LEAVE_BROKEN_NODE
            REACHABLE,           ,                    120, STAY_REACHED_BY_LEADER
            WORKER,              ,                    120, STAY_OUT_ON_PURPOSE
            ,                    ,                    120, REFUSE_NO_NODE_ID_AND_NO_LEADER
            # The first three faults are permanent, so their grace period is only 30 s.
            UNREACHABLE,         RAFT_STATE_DAMAGED,  29,  WAIT_FOR_GRACE_PERIOD
            UNREACHABLE,         RAFT_STATE_DAMAGED,  30,  LEAVE_BROKEN_NODE
            UNREACHABLE,         CERTIFICATE_EXPIRED, 30,  LEAVE_BROKEN_NODE
            MANAGER_NOT_IN_RAFT, JOIN_ADDRESS_DEAD,   30,  LEAVE_BROKEN_NODE
            UNREACHABLE,         CLOCK_WRONG,         120, REFUSE_CLOCK_WRONG
            """)
    void decidesByFaultIfBrokenDockerHasNoNodeId(Kind status, DockerFault fault, int seconds, Decision expected) {
        givenNode(SwarmState.BROKEN, status);
        setDockerStateWithoutNodeId(SwarmState.BROKEN);
        builder.withDocker(
                new SnapshotBuilder(SwarmState.BROKEN).dockerFault(fault).build());
        assertThat(decideAfterSeconds(seconds)).isEqualTo(expected);
    }

    /** An address change alone has a grace period of 300 s, because the old address may return. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # state of m1, epoch of m1, epoch of a2, status according to a2, seconds, decision
            NO_LEADER, 0, 0, UNREACHABLE,         299, WAIT_FOR_GRACE_PERIOD
            NO_LEADER, 0, 0, UNREACHABLE,         300, LEAVE_FOR_NEW_ADDRESS
            NO_LEADER, 0, 0, MANAGER_NOT_IN_RAFT, 300, LEAVE_FOR_NEW_ADDRESS
            NO_LEADER, 0, 0, REACHABLE,           300, STAY_HEALTHY
            NO_LEADER, 0, 0, WORKER,              300, STAY_DOCKER_NOT_READY
            NO_LEADER, 1, 0, UNREACHABLE,         300, STAY_DOCKER_NOT_READY
            NO_LEADER, 0, 1, UNREACHABLE,         300, REFUSE_OBJECTS_UNKNOWN
            BROKEN,    0, 0, UNREACHABLE,         120, LEAVE_BROKEN_NODE
            """)
    void decidesByStatusAndEpochAfterAddressChange(
            SwarmState state, long ownEpoch, long peerEpoch, Kind status, int seconds, Decision expected) {
        InetAddress newAddress = InetAddress.ofLiteral("10.0.0.98");
        givenNode(state, status, ownEpoch, peerEpoch);
        builder.stub(new Query.ListLocalAddresses(), Set.of(newAddress))
                .stub(new Query.FindReplacementAddress(Optional.of("10.0.0.1")), Optional.of(newAddress));
        assertThat(decideAfterSeconds(seconds)).isEqualTo(expected);
        if (expected.isLeave()) {
            assertThat(readmissionRequests.getFirst().managersToProbe())
                    .containsExactly(new Endpoint("10.0.0.2", 2377));
            execute(expected, Result.SUCCESS);
            setDockerStateWithoutNodeId(SwarmState.INACTIVE);
            builder.runSeconds(4);
            assertThat(executeJoin(Result.SUCCESS).advertiseAddress()).isEqualTo(newAddress);
        }
    }

    // Forks.

    @ParameterizedTest
    @CsvSource(textBlock = """
            # state of m1 (which can list its objects only with a leader), status according to a2, decision
            HAS_LEADER, UNREACHABLE, REFUSE_OBJECTS_WOULD_BE_LOST
            NO_LEADER,  UNREACHABLE, REFUSE_OBJECTS_UNKNOWN
            ELECTING,   ABSENT,      REFUSE_OBJECTS_UNKNOWN
            """)
    void keepsForkThatMayHoldUniqueObjectsUnlessRejoinModeIsForce(SwarmState state, Kind status, Decision expected) {
        givenNode(state, status, /* ownEpoch= */ 0, /* peerEpoch= */ 1);
        builder.stub(new Query.ListSwarmObjects(), new ApiReply.Ok<>(WEB_SERVICE));
        assertThat(decideAfterSeconds(GRACE_SECONDS)).isEqualTo(expected);
        builder.stub(new Query.ListSwarmObjects(), new ApiReply.Refused<>(503, ""));
        assertThat(decideAfterSeconds(GRACE_SECONDS)).isEqualTo(Decision.REFUSE_OBJECTS_UNKNOWN);
        builder.withRejoinMode(RejoinMode.FORCE);
        assertThat(decideAfterSeconds(GRACE_SECONDS)).isEqualTo(Decision.LEAVE_OLDER_FORK);
    }

    @Test
    void countsSecretsThatWouldBeLostWithoutNamingThem() {
        givenNode(SwarmState.HAS_LEADER, Kind.UNREACHABLE, /* ownEpoch= */ 0, /* peerEpoch= */ 1);
        SwarmInventory objects = new SwarmInventory(List.of(
                new SwarmInventory.Item("secret", "x1", "root_password", ""),
                new SwarmInventory.Item("service", "s1", "web", "")));
        builder.stub(new Query.ListSwarmObjects(), new ApiReply.Ok<>(objects));
        assertThat(builder.runSeconds(GRACE_SECONDS).plan(Rules.REJOIN).explanation())
                .contains("service web, 1 secret")
                .doesNotContain("root_password");
    }

    @Test
    void restartsGracePeriodWhenForkLosesLeader() {
        givenNode(SwarmState.HAS_LEADER, Kind.MANAGER_NOT_IN_RAFT, /* ownEpoch= */ 0, /* peerEpoch= */ 1);
        builder.withRejoinMode(RejoinMode.FORCE);
        builder.runSeconds(WELL_PAST_GRACE).withDocker(SwarmState.ELECTING);
        assertThat(decideAfterSeconds(GRACE_SECONDS - 1)).isEqualTo(Decision.WAIT_FOR_GRACE_PERIOD);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # epoch of both forks, leader of the other fork, it has several managers, status of m1 there, m1 leaves
            # A single manager loses against a smaller node id, or against several managers.
            1, m0, false, MANAGER_NOT_IN_RAFT, true
            1, m0, false, ABSENT,              true
            1, m2, true,  MANAGER_NOT_IN_RAFT, true
            1, m2, false, MANAGER_NOT_IN_RAFT, false
            # There is no tie if the other Raft group still contains m1, or if no new cluster was forced.
            1, m0, true,  UNREACHABLE,         false
            0, m0, true,  MANAGER_NOT_IN_RAFT, false
            """)
    void breaksTieBetweenForksWithEqualEpoch(
            long epoch, String otherLeaderId, boolean otherHasSeveralManagers, Kind status, boolean leaves) {
        givenNode(SwarmState.HAS_LEADER, status, epoch, epoch);
        builder.receiveReports(
                new ManagerReportBuilder(2).leader(otherLeaderId).epoch(epoch).build());
        if (otherHasSeveralManagers) {
            builder.receiveReports(new ManagerReportBuilder(4)
                    .leader(otherLeaderId)
                    .epoch(epoch)
                    .build());
        }
        assertThat(decideAfterSeconds(GRACE_SECONDS))
                .isEqualTo(leaves ? Decision.LEAVE_AFTER_LOST_TIE : Decision.REFUSE_EQUAL_EPOCHS);

        // A fork never leaves if it has objects of its own, or a second manager.
        builder.withRejoinMode(RejoinMode.FORCE);
        builder.stub(new Query.ListSwarmObjects(), new ApiReply.Ok<>(WEB_SERVICE));
        assertThat(decideAfterSeconds(GRACE_SECONDS)).isEqualTo(Decision.REFUSE_EQUAL_EPOCHS);
        builder.stub(new Query.ListSwarmObjects(), new ApiReply.Ok<>(NO_OBJECTS))
                .withLeader(leader(1), manager(3));
        assertThat(decideAfterSeconds(GRACE_SECONDS)).isEqualTo(Decision.REFUSE_EQUAL_EPOCHS);
    }

    @Test
    void keepsForkWithSeveralManagersEvenIfTheyAreUnreachable() {
        givenNode(SwarmState.HAS_LEADER, Kind.MANAGER_NOT_IN_RAFT, /* ownEpoch= */ 0, /* peerEpoch= */ 9);
        builder.withLeader(leader(1), manager(3), manager(4));
        assertThat(decideAfterSeconds(WELL_PAST_GRACE)).isEqualTo(Decision.REFUSE_FORK_HAS_QUORUM);
        builder.withLeader(leader(1), unreachable(3), unreachable(4));
        assertThat(decideAfterSeconds(WELL_PAST_GRACE)).isEqualTo(Decision.REFUSE_FORK_HAS_QUORUM);
        builder.withLeader(leader(1));
        assertThat(decideAfterSeconds(GRACE_SECONDS - 1)).isEqualTo(Decision.WAIT_FOR_GRACE_PERIOD);
    }

    // Preconditions of the leave.

    @ParameterizedTest
    @EnumSource(
            names = {
                "REJOIN_DISABLED",
                "LIMIT_REACHED",
                "STATE_NOT_SAVED",
                "ADVERTISE_ADDRESS_UNKNOWN",
                "LIVE_RESTORE",
                "CA_UNKNOWN",
                "CALL_FAILED"
            })
    void doesNotRequestReadmissionIfLeaveIsBlocked(Reason reason) {
        givenNode(SwarmState.WORKER, Kind.MANAGER_NOT_IN_RAFT);
        blockLeave(reason);

        Plan plan = builder.runSeconds(WELL_PAST_GRACE).plan(Rules.REJOIN);

        assertThat(plan).isInstanceOf(Plan.Refuse.class);
        assertThat(plan.reason()).isEqualTo(reason);
        assertThat(readmissionRequests).isEmpty();
    }

    /** Creates the condition that the reason names. */
    private void blockLeave(Reason reason) {
        switch (reason) {
            case REJOIN_DISABLED -> builder.withRejoinMode(RejoinMode.OFF);
            case LIMIT_REACHED -> useUpHourlyLeaves();
            case STATE_NOT_SAVED ->
                builder.stub(new Query.CheckStorage(), new StorageStatus(StorageStatus.State.UNUSABLE, ""));
            case ADVERTISE_ADDRESS_UNKNOWN -> builder.stub(new Query.ListLocalAddresses(), Set.of());
            case LIVE_RESTORE -> {
                var poll = builder.world().docker().lastPoll().orElseThrow().value();
                builder.stub(
                        new Query.PollDocker(),
                        new DockerState.PollResult(poll.snapshot(), poll.dataFolder(), /* liveRestore= */ true));
            }
            case CA_UNKNOWN -> {
                builder.withLeader(manager(1), leader(2));
                ClusterFacts withoutCa = RuleFixtures.clusterWithoutCa();
                builder.withDocker(SnapshotBuilder.withLeader(manager(1), leader(2))
                        .cluster(withoutCa)
                        .build());
                builder.withDocker(SwarmState.WORKER);
            }
            case CALL_FAILED -> builder.stub(new Query.GetNodeSetup(), new ApiReply.Refused<>(500, ""));
            default -> throw new IllegalArgumentException(reason.name());
        }
    }

    private void useUpHourlyLeaves() {
        OwnNode formerNode = new OwnNode(
                "m1",
                /* cluster= */ Optional.empty(),
                /* address= */ Optional.empty(),
                Endpoint.SWARM_PORT,
                /* manager= */ false,
                /* epoch= */ 0,
                Availability.ACTIVE);
        Operation leave = new Operation.Leave(formerNode, NodeSetup.DEFAULTS, /* epoch= */ 0);
        for (int i = 0; i < MAX_LEAVES_PER_HOUR; i++) {
            builder.recordAction(
                    new Plan.Act(leave, Reason.MANAGER_NOT_IN_RAFT, RequiredPolicy.AT_LEAST_MANUAL), Result.SUCCESS);
        }
        builder.recordAction(
                        new Plan.Act(new Operation.EndRejoin(), Reason.REJOINING, RequiredPolicy.ANY), Result.SUCCESS)
                .restartAgent();
    }

    @Test
    void doesNotRequestReadmissionUnderObservePolicy() {
        givenNode(SwarmState.WORKER, Kind.MANAGER_NOT_IN_RAFT);
        builder.withPolicy(RecoveryPolicy.OBSERVE);
        assertThat(decideAfterSeconds(WELL_PAST_GRACE)).isEqualTo(Decision.ONLY_REPORT_LEAVE);
        assertThat(readmissionRequests).isEmpty();
    }

    @Test
    void waitsForReadmissionWithoutRepeatingGracePeriod() {
        givenNode(SwarmState.BROKEN, Kind.UNREACHABLE);
        readmissionRefusal = Optional.of(new Plan.Refuse(Reason.REJOIN_REJECTED));
        assertThat(decideAfterSeconds(WELL_PAST_GRACE)).isEqualTo(Decision.REFUSE_NOT_READMITTED);

        // Agent a2 has taken m1 out of Raft, and now agrees. That changes the reason for the leave.
        readmissionRefusal = Optional.empty();
        stubStatus("a2", Kind.MANAGER_NOT_IN_RAFT);
        builder.withDocker(SwarmState.WORKER);
        assertThat(decideAfterSeconds(1)).isEqualTo(Decision.LEAVE_OUTSIDE_RAFT);
    }

    @Test
    void resetsGracePeriodIfNodeRejoinsByItself() {
        givenNode(SwarmState.WORKER, Kind.MANAGER_NOT_IN_RAFT);
        builder.runSeconds(GRACE_SECONDS - 20);

        // The node is a manager again for one second, and then drops out once more.
        builder.withLeader(manager(1), leader(2)).runSeconds(1);
        builder.withDocker(SwarmState.WORKER);

        assertThat(decideAfterSeconds(GRACE_SECONDS - 20)).isEqualTo(Decision.WAIT_FOR_GRACE_PERIOD);
    }

    @Test
    void doesNotJoinAfterObservePolicyCanceledLeave() {
        givenNode(SwarmState.WORKER, Kind.MANAGER_NOT_IN_RAFT);
        builder.runSeconds(GRACE_SECONDS).stub(new Query.GetPeerReport("a2"), Optional.empty());
        execute(Decision.LEAVE_OUTSIDE_RAFT, Result.RUNNING);
        builder.withPolicy(RecoveryPolicy.OBSERVE);
        assertThat(decideAfterSeconds(0)).isEqualTo(Decision.ONLY_REPORT_LEAVE);

        // The leave is canceled, so if the node is in no Swarm afterwards, an operator has taken it out.
        ActionHistory.Entry leave = builder.world().history().running().getFirst();
        builder.apply(new Observation.ActionRecorded(
                leave.end(Result.CANCELED, "", builder.world().now())));
        setDockerStateWithoutNodeId(SwarmState.INACTIVE);
        assertThat(decideAfterSeconds(20)).isEqualTo(Decision.STAY_OUT_ON_PURPOSE);
    }

    // The steps after the leave. An action has the result UNKNOWN if the agent crashed during it.

    @ParameterizedTest
    @EnumSource(names = {"SUCCESS", "FAILURE", "UNKNOWN"})
    void finishesUnderObservePolicyDespiteCrashAfterEachStep(Result result) {
        NodeAddresses addresses = new NodeAddresses(
                /* listen= */ Optional.empty(),
                /* advertise= */ Optional.empty(),
                /* dataPath= */ Optional.of("10.9.0.1"));
        NetworkAttachment deletedContainer = new NetworkAttachment("gone", "web", /* aliases= */ List.of());
        NetworkAttachment proxyContainer = new NetworkAttachment("proxy", "web", /* aliases= */ List.of("front"));
        builder.stub(
                new Query.GetNodeSetup(),
                new ApiReply.Ok<>(new NodeSetup(addresses, List.of(deletedContainer, proxyContainer))));
        leaveSwarm(result);
        builder.withPolicy(RecoveryPolicy.OBSERVE).restartAgent();
        assertThat(executeJoin(result).addresses().dataPath()).hasValue("10.9.0.1");
        setDockerState(SwarmState.ELECTING, "m9");
        assertThat(decideAfterSeconds(WELL_PAST_GRACE)).isEqualTo(Decision.WAIT_FOR_DOCKER);
        setDockerState(SwarmState.HAS_LEADER, "m9");
        builder.restartAgent();

        // An interrupted copy of the labels is repeated.
        assertThat(execute(Decision.COPY_LABELS, Result.UNKNOWN)).isEqualTo(new Operation.Label("m9", "m1"));
        builder.restartAgent();
        execute(Decision.COPY_LABELS, Result.SUCCESS);
        builder.restartAgent();

        // A failed attachment gets five attempts.
        execute(Decision.ATTACH_DELETED_CONTAINER, Result.FAILURE);
        for (int backoffSeconds : List.of(2, 4, 8, 16)) {
            builder.runSeconds(backoffSeconds);
            execute(Decision.ATTACH_DELETED_CONTAINER, Result.FAILURE);
        }
        builder.restartAgent();
        execute(Decision.ATTACH_PROXY_CONTAINER, Result.SUCCESS);
        builder.restartAgent();
        execute(Decision.END_REJOIN, Result.SUCCESS);
        builder.restartAgent();

        // The procedure is over, so a later leave must have been an operator's decision.
        setDockerStateWithoutNodeId(SwarmState.INACTIVE);
        assertThat(decideAfterSeconds(WELL_PAST_GRACE)).isEqualTo(Decision.STAY_OUT_ON_PURPOSE);
    }

    @Test
    void restoresFixedAddressOnceOldNodeHasReleasedIt() {
        NetworkAttachment fixed = rejoinWithFixedAddress();
        assertThat(builder.runSeconds(60).plan(Rules.REJOIN)).isInstanceOf(Plan.Wait.class);

        builder.withDocker(new SnapshotBuilder(SwarmState.HAS_LEADER)
                .nodeId("m9")
                .nodes(List.of(leader(2)))
                .build());

        assertThat(attach(Result.SUCCESS)).isEqualTo(fixed);
        execute(Decision.END_REJOIN, Result.SUCCESS);
        assertThat(LostAddresses.pollRequest(builder.world())).isEmpty();
    }

    @Test
    void waitsForLeaderAndRetriesLabelsWithBackoff() {
        leaveSwarm(Result.SUCCESS);
        setDockerState(SwarmState.ELECTING, "m9");
        assertThat(decideAfterSeconds(DOCKER_TIMEOUT_SECONDS - 1)).isEqualTo(Decision.WAIT_FOR_GRACE_PERIOD);
        setDockerState(SwarmState.HAS_LEADER, "m9");
        execute(Decision.COPY_LABELS, Result.FAILURE);
        for (int backoffSeconds : List.of(2, 4, 8, 16)) {
            builder.runSeconds(backoffSeconds);
            execute(Decision.COPY_LABELS, Result.FAILURE);
        }
        // The procedure gives up on the labels after five attempts.
        assertThat(decideAfterSeconds(0)).isEqualTo(Decision.END_REJOIN);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # state and node id after the leave
            WORKER, m1
            BROKEN, ''
            """)
    void endsProcedureIfInterruptedLeaveHadNoEffect(SwarmState state, String id) {
        leaveSwarm(Result.UNKNOWN);
        setDockerState(state, id);
        assertThat(decideAfterSeconds(DOCKER_TIMEOUT_SECONDS)).isEqualTo(Decision.END_REJOIN);
    }

    @Test
    void abortsAndRetriesStuckJoin() {
        leaveSwarm(Result.SUCCESS);
        execute(Decision.JOIN, Result.FAILURE);
        setDockerStateWithoutNodeId(SwarmState.STARTING);
        assertThat(decideAfterSeconds(DOCKER_TIMEOUT_SECONDS - 1)).isEqualTo(Decision.WAIT_FOR_GRACE_PERIOD);
        setDockerStateWithoutNodeId(SwarmState.BROKEN);
        builder.runSeconds(1);
        execute(Decision.ABORT_JOIN, Result.SUCCESS);
        setDockerStateWithoutNodeId(SwarmState.INACTIVE);
        assertThat(decideAfterSeconds(0)).isEqualTo(Decision.JOIN);
        builder.withRejoinMode(RejoinMode.OFF);
        assertThat(decideAfterSeconds(0)).isEqualTo(Decision.REFUSE_REJOIN_OFF);
    }

    @Test
    void stopsOldTaskAndJoinsOnlyWhenItHasEnded() {
        leaveSwarm(Result.SUCCESS);
        builder.stub(
                new Query.ListTaskContainers(),
                new ApiReply.Ok<>(List.of(RuleFixtures.localContainer("db", /* paused= */ false))));
        builder.runSeconds(1);
        execute(Decision.STOP_OLD_TASK, Result.FAILURE);
        assertThat(decideAfterSeconds(1)).isEqualTo(Decision.REFUSE_OLD_TASK_RUNS);
        builder.stub(new Query.ListTaskContainers(), new ApiReply.Ok<>(List.of()));
        assertThat(decideAfterSeconds(10)).isEqualTo(Decision.JOIN);
    }

    @Test
    void doublesJoinBackoffUpToEightMinutes() {
        leaveSwarm(Result.SUCCESS);
        for (int backoff : List.of(30, 60, 120, 240, 480, 480, 480, 480)) {
            execute(Decision.JOIN, Result.FAILURE);
            assertThat(decideAfterSeconds(backoff - 1)).isEqualTo(Decision.WAIT_FOR_BACKOFF);
            builder.runSeconds(1);
        }
    }

    @Test
    void rejoinsIfTheLeaderKeepsWaitingForAManagerThatNeverStarts() {
        givenNode(SwarmState.WORKER, Kind.UNREACHABLE);
        assertThat(decideAfterSeconds(TEN_MINUTES)).isEqualTo(Decision.LEAVE_OUTSIDE_RAFT);
    }

    @Test
    void toleratesAgentWithFalseReports() {
        givenNode(SwarmState.WORKER, Kind.UNREACHABLE);

        // This agent falsely claims to run on the leader's host, where a2 really runs, and reports a higher epoch.
        builder.receiveReports(
                new ManagerReportBuilder(2).agent("liar").leader("m2").epoch(9).build());
        stubStatus("liar", Kind.MANAGER_NOT_IN_RAFT);
        assertThat(decideAfterSeconds(2 * GRACE_SECONDS)).isEqualTo(Decision.WAIT_FOR_GRACE_PERIOD);

        // The node leaves only when the honest agent agrees that it has dropped out.
        stubStatus("a2", Kind.MANAGER_NOT_IN_RAFT);
        builder.runSeconds(GRACE_SECONDS);
        execute(Decision.LEAVE_OUTSIDE_RAFT, Result.SUCCESS);
        setDockerStateWithoutNodeId(SwarmState.INACTIVE);
        builder.runSeconds(4);

        // For ten minutes, the node asks only the agent with the highest epoch. Then it asks all agents in turn.
        assertThat(executeJoin(Result.FAILURE).agents()).containsExactly("liar");
        builder.runSeconds(TEN_MINUTES);
        assertThat(executeJoin(Result.FAILURE).agents()).containsExactly("a2", "liar");
        builder.stopReports("liar").runSeconds(100);
        assertThat(readmissionRequests.getLast().agents())
                .as("an older Raft state with a single manager is never joined")
                .isEmpty();
    }
}
