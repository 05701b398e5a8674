package dev.holdfast.swarm.core.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.NodeBuilder;
import dev.holdfast.swarm.core.ServiceBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests which actions are refused, and which need pins (temporary placement constraints), to keep a service with its
 * data. In the {@link DataFixture}, the agent runs on host1 (node m1), and the service db has its volume on host3 (node
 * m3).
 *
 * <p>A chain of calls is a sequence of events among three managers. Each {@code poll()} shows the agent the Swarm as
 * it is at that point. {@code loseLeader()} loses both other nodes. In the tables, the constraint {@code
 * node.id!=none} allows every node, and an empty cell means "none".
 */
class DataSafetyTest {
    private static final Plan.Act RESTART = new Plan.Act(
            new Operation.RestartDocker(Set.of(), List.of(), Optional.empty()), Reason.RECOVERING, RequiredPolicy.ANY);
    private final DataFixture swarm = new DataFixture();

    @ParameterizedTest
    @CsvSource(textBlock = """
            # db runs on, constraint of db, reachable node, expected pins
            m3,           node.id!=none,    ,               db on host3
            m3,           node.id!=none,    m2,             db on host3
            m3,           node.id==m3,      m2,             ''
            m3,           node.id!=m1,      ,               db on host3
            m3,           node.id!=m1,      m2,             db on host3
            m3,           node.id!=none,    m3,             db on host3
            m1,           node.id!=none,    ,               db on host1
            m1,           node.id!=none,    m2,             db on host1
            m1,           node.id==m1,      m2,             ''
            """)
    void pinsServiceUnlessItIsConstrainedToItsNode(
            String nodeId, String constraint, String reachableNode, String expectedPins) {
        swarm.constraints.add(constraint);
        swarm.runsOn(nodeId).poll().loseLeaderButReach(reachableNode);
        assertForceAllowedWithPins(expectedPins);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # db runs on, drained host, reachable node, expected pins
            m3,           1,            ,               db on host3
            m1,           2,            m2,             db on host1
            """)
    void pinsServiceEvenIfSurvivorIsDrained(String nodeId, int drainedHost, String reachableNode, String expectedPins) {
        swarm.setAvailability(drainedHost, Availability.DRAIN)
                .runsOn(nodeId)
                .poll()
                .loseLeaderButReach(reachableNode);
        assertForceAllowedWithPins(expectedPins);
    }

    /** The service is stopped, so no running task reveals that a constraint was misread. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # constraint of db,        expected pins
            node.ip==10.0.0.0/24,      db on host3
            NODE.IP == 10.0.0.9/8,     db on host3
            node.ip!=192.168.0.0/16,   db on host3
            node.ip!=fd00::/8,         db on host3
            node.ip==10.0.0.3/32,      ''
            node.ip==::ffff:10.0.0.3,  ''
            node.ip!=10.0.0.2/31,      ''
            node.zone==east,           db on host3
            node.labels.size>=2,       db on host3
            """)
    void readsSubnetsAndAssumesThatUnknownConstraintAllowsEveryNode(String constraint, String expectedPins) {
        swarm.constraints.add(constraint);
        swarm.runsOn("m3").poll();
        loseLeaderWhileReplacingTask(TaskState.READY, TaskState.READY);
        assertForceAllowedWithPins(expectedPins);
    }

    @Test
    void pinsReplicasThatShareOneHost() {
        swarm.replicas = 2;
        swarm.runsOn("m3", "m3").poll().loseLeader();
        assertForceAllowedWithPins("db on host3");
    }

    @Test
    void refusesForceIfReplicasHaveDataOnSeveralHosts() {
        swarm.replicas = 2;
        swarm.runsOn("m1", "m3").poll().loseLeader();
        assertThat(forceRefusal()).contains("make db global");
        assertThat(pinsAfterForce()).isEmpty();
    }

    @Test
    void doesNotPinGlobalService() {
        swarm.replicas = ServiceBuilder.GLOBAL;
        swarm.runsOn("m1", "m3").poll().loseLeaderButReach("m2");
        assertForceAllowedWithoutPins();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # replicas, constraint of db
            0,          node.id!=none
            1,          node.id!=none
            1,          node.id==m1
            """)
    void doesNotPinServiceWithoutTasks(int replicas, String constraint) {
        swarm.replicas = replicas;
        swarm.constraints.add(constraint);
        swarm.removeTasks().poll().loseLeader();
        assertForceAllowedWithoutPins();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # desired state of the task, actual state
            READY,                       READY
            SHUTDOWN,                    SHUTDOWN
            """)
    void pinsToOldHostIfReplacementTaskNeverStarted(TaskState desired, TaskState state) {
        loseLeaderWhileReplacingTask(desired, state);
        assertForceAllowedWithPins("db on host3");
    }

    /** The new task may have written data on host2. The pin applies if the operator overrides the refusal. */
    @Test
    void refusesForceIfReplacementTaskWasStarting() {
        loseLeaderWhileReplacingTask(/* desired= */ TaskState.RUNNING, /* state= */ TaskState.STARTING);
        assertThat(forceRefusal()).contains("has a container away from its last known data");
        assertThat(pinsAfterForce()).isEqualTo("db on host3");
    }

    @Test
    void refusesForceIfServiceMovedSinceLastPoll() {
        swarm.poll().loseLeaderButReach("m2").agentReportsRunning(/* hostNumber= */ 2, "m2", "db");
        assertThat(forceRefusal()).contains("has a container away from its last known data");
    }

    @Test
    void pinsServiceDuringUnfinishedUpdate() {
        swarm.updating = true;
        swarm.poll().loseLeader();
        assertForceAllowedWithPins("db on host3");
    }

    /** Constraints ignore case, so HOST2 would also match host2. The other name is unsafe in a shell command. */
    @ParameterizedTest
    @ValueSource(strings = {"HOST2", "a;reboot"})
    void refusesForceIfHostNameIsAmbiguousOrUnsafe(String hostName) {
        swarm.replaceWithWorker(/* hostNumber= */ 3, "m3", hostName).poll().loseLeader();
        assertThat(forceRefusal()).contains("not unique", "sudo holdfast pin db");
    }

    @Test
    void ignoresAnonymousVolume() {
        swarm.localVolume = false;
        swarm.unnamedVolume = true;
        swarm.runsOn("m1").poll();
        assertNoPinsNeeded();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # desired state of the task, actual state
            RUNNING,                     PENDING
            SHUTDOWN,                    REJECTED
            SHUTDOWN,                    COMPLETE
            """)
    void ignoresServiceThatNeverRanOrHasCompleted(TaskState desired, TaskState state) {
        swarm.removeTasks().addTask("m3", desired, state).poll();
        assertNoPinsNeeded();
    }

    @Test
    void ignoresServiceWithOneReplicaOnEveryNode() {
        swarm.replicas = 3;
        swarm.onePerNode = true;
        swarm.runsOn("m1", "m2", "m3").poll();
        assertNoPinsNeeded();
    }

    @Test
    void refusesForceIfReplicaCouldMoveToSpareNode() {
        swarm.replicas = 2;
        swarm.onePerNode = true;
        swarm.runsOn("m1", "m3").poll().loseLeader();
        assertThat(forceRefusal()).contains("replicas with their own data");
    }

    @Test
    void ignoresServiceOnSharedStorage() {
        swarm.localVolume = false;
        swarm.sharedStorage = true;
        swarm.poll().runsOn("m2").poll();
        assertNoPinsNeeded();
    }

    /**
     * The same mount can be a network share on one host and a local disk on another. NONE means that it holds no data.
     */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # storage on host1, storage on host3, constraint of db, expected pins
            SHARED, SHARED, node.id!=none, ''
            SHARED, LOCAL,  node.id!=none, db on host3
            LOCAL,  SHARED, node.id!=none, db on host3
            LOCAL,  SHARED, node.id!=m1,   ''
            NONE,   LOCAL,  node.id!=none, ''
            """)
    void pinsUnlessStorageIsSharedOnAllEligibleHosts(
            DataLocation onHost1, DataLocation onHost3, String constraint, String expectedPins) {
        swarm.localVolume = onHost1 == DataLocation.LOCAL;
        swarm.sharedStorage = onHost1 == DataLocation.SHARED;
        swarm.constraints.add(constraint);
        swarm.poll().agentReportsData(/* hostNumber= */ 3, onHost3).poll();
        // The agent must remember host3's storage after that report has expired.
        swarm.builder.stopReports("a3").runSeconds(20);
        swarm.poll().loseLeader();
        assertThat(pinsAfterForce()).isEqualTo(expectedPins);
    }

    /**
     * After a rejoin, the old entry of a host can stay ready for up to a minute. Two entries that stay ready longer
     * are different hosts, so only the node ID identifies the host with the data.
     */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # seconds for which both nodes are ready, suggested constraint
            0,                                        node.hostname==host3
            20,                                       node.hostname==host3
            600,                                      node.id==m3
            """)
    void treatsNodesWithSameNameAsOneHostUnlessBothStayReady(int secondsBothReady, String suggestedConstraint) {
        swarm.poll().advanceSeconds(100);
        swarm.nodes.add(NodeBuilder.worker(4));
        swarm.replaceWithWorker(/* hostNumber= */ 4, "new-node-id", "host3")
                .poll()
                .advanceSeconds(secondsBothReady);
        swarm.nodeDown(3).poll().advanceSeconds(100).poll();
        assertThat(swarm.pinCandidate().pin()).contains(suggestedConstraint);
    }

    @Test
    void ignoresStaleEntryOfHostThatRejoinedAtNewAddress() {
        swarm.nodes.add(NodeBuilder.worker(4));
        swarm.nodeDown(3)
                .replaceWithWorker(/* hostNumber= */ 4, "new-node-id", "host3")
                .runsOn("new-node-id")
                .poll()
                .loseLeader();
        assertThat(pinsAfterForce()).isEqualTo("db on host3");
    }

    @Test
    void restartsDockerWithoutPinningRemoteServices() {
        // db runs on host3, which a restart on host1 does not affect.
        swarm.poll();
        assertThat(admit(RESTART)).isEqualTo(RESTART);
    }

    @Test
    void pinsLocalServicesBeforeRestartingDocker() {
        swarm.poll();
        swarm.runsOn("m1").poll();
        assertThat(DataFixture.describe(admit(RESTART))).isEqualTo("pin db on host1");

        swarm.pinnedTo("host1").poll();
        assertThat(admit(RESTART)).isEqualTo(RESTART);

        // An anonymous volume is not data to protect.
        swarm.unnamedVolume = true;
        swarm.poll();
        assertThat(admit(RESTART)).isEqualTo(RESTART);
    }

    @Test
    void refusesRestartIfServicesAreUnknown() {
        swarm.runsOn("m1").pinnedTo("host1").poll();
        swarm.builder.stub(new Query.ListServices(), new ApiReply.NotSent<>());
        assertThat(admit(RESTART).reason()).isEqualTo(Reason.DATA_UNKNOWN);
    }

    /** While the only manager restarts, a worker may miss its heartbeats and lose its tasks. */
    @Test
    void pinsServicesOnWorkersBeforeRestartingOnlyManager() {
        swarm.nodeDown(2);
        swarm.replaceWithWorker(/* hostNumber= */ 3, "m3", "host3");
        swarm.poll();
        assertThat(DataFixture.describe(admit(RESTART))).isEqualTo("pin db on host3");
    }

    @Test
    void doesNotPinUnderObservePolicy() {
        swarm.runsOn("m1").poll();
        swarm.builder.withPolicy(RecoveryPolicy.OBSERVE);
        Plan.Act restart =
                new Plan.Act(RESTART.operation(), Reason.OVERLAY_PARTITIONED, RequiredPolicy.AT_LEAST_MANUAL);
        assertThat(admit(restart)).isEqualTo(new Plan.WouldAct(restart));
    }

    @Test
    void pinsStoppedServiceBeforeStartingIt() {
        swarm.oneShot = true;
        swarm.runsOn("m1").poll();
        swarm.builder.stub(new Query.ListTaskContainers(), new ApiReply.Ok<>(List.of()));
        swarm.removeTasks().poll();
        Plan.Act start = new Plan.Act(new Operation.StartService("db"), Reason.STOPPED_BY_FORCE, RequiredPolicy.ANY);
        assertThat(DataFixture.describe(admit(start))).isEqualTo("pin db on host1");
    }

    /** After the rejoin, Swarm could start a second task that writes to the same volume. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # db has a volume, expected reason
            true,              JOIN_AWAITS_OLD_TASKS
            false,             REJOINING
            """)
    void delaysRejoinWhileOldTaskStillUsesVolume(boolean hasVolume, Reason reason) {
        swarm.localVolume = hasVolume;
        swarm.runsOn("m1").poll();

        assertThat(planJoinAfterLeaving().reason()).isEqualTo(reason);
    }

    /** A stack that was removed and deployed again has new service IDs, but the same volumes. */
    @Test
    void delaysRejoinWhileTaskOfRemovedServiceStillRuns() {
        swarm.runsOn("m1").poll();
        var containers =
                swarm.builder.world().result(new Query.ListTaskContainers()).orElseThrow();
        swarm.serviceId = "redeployed";
        swarm.removeTasks().poll();
        swarm.builder.stub(new Query.ListTaskContainers(), containers);

        assertThat(planJoinAfterLeaving().reason()).isEqualTo(Reason.JOIN_AWAITS_OLD_TASKS);
    }

    /** Makes the host leave the Swarm as node m9, so that its remaining containers belong to an even earlier node. */
    private Plan planJoinAfterLeaving() {
        swarm.builder.withDocker(SwarmState.INACTIVE);
        OwnNode formerNode = new OwnNode(
                "m9",
                Optional.of(WorldBuilder.CLUSTER),
                Optional.of("10.0.0.1"),
                /* port= */ 2377,
                /* manager= */ true,
                /* epoch= */ 0,
                Availability.ACTIVE);
        swarm.builder
                .receiveReports(WorldBuilder.report(2, SwarmState.HAS_LEADER))
                .stub(new Query.FindReplacementAddress(Optional.of("10.0.0.1")), Optional.empty())
                .recordAction(
                        new Plan.Act(
                                new Operation.Leave(formerNode, NodeSetup.DEFAULTS, /* epoch= */ 0),
                                Reason.MANAGER_NOT_IN_RAFT,
                                RequiredPolicy.AT_LEAST_MANUAL),
                        Result.SUCCESS);
        return Rules.REJOIN.decide(swarm.builder.runSeconds(1).world());
    }

    /** Returns why a forced recovery would be refused, or an empty text if the forced recovery is allowed. */
    private String forceRefusal() {
        return DataSafety.checkForce(swarm.builder.world())
                .map(DataFixture::describe)
                .orElse("");
    }

    /** Returns the proposal if it may run now, or else the plan that replaces it. */
    private Plan admit(Plan.Act proposal) {
        return new Gate(List.of(Gate.Check.DATA, Gate.Check.POLICY))
                .admit(proposal, _ -> proposal, swarm.builder.world());
    }

    /** Loses host3, and then the leader, which has just created a replacement task in the given state on host2. */
    private void loseLeaderWhileReplacingTask(TaskState desired, TaskState state) {
        swarm.poll()
                .nodeDown(3)
                .removeTasks()
                .addTask("m3", /* desired= */ TaskState.SHUTDOWN, /* state= */ TaskState.RUNNING)
                .addTask("m2", desired, state)
                .poll()
                .loseLeader();
    }

    private String pinsAfterForce() {
        return Operation.ServicePin.describe(DataSafety.pinsForForce(swarm.builder.world()));
    }

    private void assertNoPinsNeeded() {
        swarm.loseLeaderButReach("m2");
        assertForceAllowedWithoutPins();
    }

    /** Swarm replaces a waiting task that does not meet a new constraint, and starts the replacement at once. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # periodic job, the next task waits on, expected pins
            true,           m3,                     db on host3
            true,           m2,                     ''
            false,          m2,                     db on host3
            """)
    void pinsWaitingJobOnlyIfThatDoesNotStartIt(boolean periodic, String waitingOn, String expectedPins) {
        swarm.periodic = periodic;
        swarm.poll()
                .removeTasks()
                .addTask("m3", TaskState.SHUTDOWN, TaskState.COMPLETE)
                .addTask(waitingOn, TaskState.READY, TaskState.WAITING)
                .poll();
        World world = swarm.builder.world();
        Plan.Act drain =
                new Plan.Act(new Operation.Drain(List.of("m3"), Set.of()), Reason.RECOVERING, RequiredPolicy.ANY);

        assertThat(DataSafety.checkAction(drain, world).isEmpty()).isEqualTo(expectedPins.isEmpty());
        assertThat(DataSafety.checkLeave(world, "m3").isEmpty()).isEqualTo(expectedPins.isEmpty());
        swarm.loseLeader();
        assertForceAllowedWithPins(expectedPins);
    }

    private void assertForceAllowedWithPins(String expectedPins) {
        assertThat(forceRefusal()).isEmpty();
        assertThat(pinsAfterForce()).isEqualTo(expectedPins);
    }

    private void assertForceAllowedWithoutPins() {
        assertThat(forceRefusal()).isEmpty();
        assertThat(pinsAfterForce()).isEmpty();
    }
}
