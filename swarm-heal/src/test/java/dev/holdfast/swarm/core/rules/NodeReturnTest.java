package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.NodeBuilder;
import dev.holdfast.swarm.core.ServiceBuilder;
import dev.holdfast.swarm.core.TaskBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.Reachability;
import dev.holdfast.swarm.core.cluster.SharedVolume;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.gate.HeartbeatFactory;
import dev.holdfast.swarm.core.peer.ForceReport;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.HoldReason;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.recovery.Hold;
import dev.holdfast.swarm.core.recovery.NodeHolds;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the absence and return of a node, without a forced recovery. */
class NodeReturnTest extends NodeReturnFixture {
    @ParameterizedTest
    @ValueSource(ints = {1, ServiceBuilder.GLOBAL})
    void keepsNodeWithoutAgentPausedUntilItsOldTaskHasEnded(int replicas) {
        deploy(database().replicas(replicas));
        assertThat(markDown().actionLog()).isEqualTo("pause host4");
        assertThat(returnNode().runSeconds(120).actionLog()).isEqualTo("pause host4");
        assertThat(endOldTask().runSeconds(1).actionLog()).isEqualTo(PAUSED_AND_ACTIVATED);
    }

    @Test
    void countsTheTimeoutFromTheReturnOfAManagerThatRaftHasNotReachedYet() {
        markDown();
        NodeBuilder manager =
                new NodeBuilder(4).inRaft(Reachability.UNREACHABLE, false).pausedByHoldfast();
        host.putNode(manager.state(NodeState.DOWN).build()).runSeconds(400);

        assertThat(host.putNode(manager.state(NodeState.READY).build())
                        .runSeconds(290)
                        .actionLog())
                .isEqualTo("pause host4");
        assertThat(host.runSeconds(20).actionLog()).isEqualTo(PAUSED_AND_ACTIVATED);
    }

    @Test
    void keepsNodePausedWhileItsRemovedManagerStillRuns() {
        markDown();
        endOldTask()
                .builder
                .receiveReports(new ManagerReportBuilder(4).leader("m1").build());

        host.putNode(
                new NodeBuilder(4).role(NodeRole.MANAGER).pausedByHoldfast().build());
        assertThat(host.runSeconds(30).actionLog()).isEqualTo("pause host4");
        assertThat(agentReports().runSeconds(2).actionLog()).isEqualTo(PAUSED_AND_ACTIVATED);
    }

    @Test
    void pausesNodeWithWriterUntilItsRemovedManagerIsBackInRaft() {
        host.builder.receiveReports(new ManagerReportBuilder(4).leader("m1").build());
        host.putNode(new NodeBuilder(4).role(NodeRole.MANAGER).build());
        assertThat(host.runSeconds(1).actionLog()).isEqualTo("pause host4");
        assertThat(agentReports("db").runSeconds(40).actionLog()).isEqualTo("pause host4");

        host.putNode(new NodeBuilder(4)
                .inRaft(Reachability.REACHABLE, false)
                .pausedByHoldfast()
                .build());
        assertThat(host.runSeconds(30).actionLog()).isEqualTo(PAUSED_AND_ACTIVATED);
    }

    @ParameterizedTest
    @CsvSource({"true, pause host4, pause host4; activate host4", "false, '', ''"})
    void pausesNodeWhileAnEvictedWriterStops(boolean localData, String whileItRuns, String afterwards) {
        deploy(localData ? database() : new ServiceBuilder("db"));
        host.tasks.set(
                1,
                oldTask()
                        .desired(TaskState.SHUTDOWN)
                        .state(TaskState.REJECTED)
                        .error(SwarmTask.EVICTED)
                        .updatedAt(host.builder.world().now().wall())
                        .build());

        assertThat(agentReports("db").runSeconds(1).actionLog()).isEqualTo(whileItRuns);
        assertThat(host.runSeconds(60).actionLog()).isEqualTo(whileItRuns);
        assertThat(agentReports().runSeconds(20).actionLog()).isEqualTo(afterwards);
    }

    @Test
    void waitsForContainerThatSwarmHasForgotten() {
        markDown().tasks.removeLast();
        assertThat(returnNode().runSeconds(10).actionLog()).isEqualTo("pause host4");
        assertThat(agentReports("db").runSeconds(60).actionLog()).isEqualTo("pause host4");
        assertThat(agentReports().runSeconds(2).actionLog()).isEqualTo(PAUSED_AND_ACTIVATED);
    }

    @Test
    void endsThePauseOfAnotherAgent() {
        endOldTask()
                .putNode(new NodeBuilder(4)
                        .state(NodeState.DOWN)
                        .pausedByHoldfast()
                        .build())
                .runSeconds(5);

        assertThat(returnNode().runSeconds(2).actionLog()).isEqualTo("activate host4");
    }

    @Test
    void leavesNodeWithoutLocalDataAlone() {
        deploy(new ServiceBuilder("db"));

        assertThat(markDown().runSeconds(60).actionLog()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"PAUSE", "DRAIN"})
    void leavesTheOperatorsAvailabilityAlone(Availability chosen) {
        host.withNode(4, NodeState.DOWN, chosen).runSeconds(30);

        assertThat(endOldTask()
                        .withNode(4, NodeState.READY, chosen)
                        .runSeconds(400)
                        .actionLog())
                .isEmpty();
    }

    @Test
    void pausesSilentNodeBeforeItIsMarkedDownAndActivatesItIfOnlyItsAgentDied() {
        agentReports("db").runSeconds(2).builder.stopReports("a4");

        assertThat(host.runSeconds(7).actionLog()).isEqualTo("pause host4");
        assertThat(host.runSeconds(13).actionLog()).isEqualTo("pause host4");
        assertThat(host.runSeconds(200).actionLog()).isEqualTo(PAUSED_AND_ACTIVATED);
    }

    @Test
    void doesNotPauseNodeWhoseDockerRespondsWhileItsAgentIsSilent() {
        host.reachableNodes = Set.of("m2", "m3", "m4");
        agentReports("db").runSeconds(2).builder.stopReports("a4");

        assertThat(host.runSeconds(60).actionLog()).isEmpty();
    }

    /** An agent can be silent for a long time, for example if its host fails again before it has finished booting. */
    @ParameterizedTest
    @ValueSource(ints = {10, 120})
    void pausesNodeWithSilentAgentOnceItsDockerStopsResponding(int silentSeconds) {
        host.reachableNodes = Set.of("m2", "m3", "m4");
        agentReports("db").runSeconds(2).builder.stopReports("a4");
        assertThat(host.runSeconds(silentSeconds).actionLog()).isEmpty();

        host.reachableNodes = Set.of("m2", "m3");
        assertThat(host.runSeconds(2).actionLog()).isEqualTo("pause host4");
    }

    @Test
    void drainsPausedNodeWhoseGlobalTaskMissedAnUpdate() {
        host.tasks.set(1, oldTask().slot(0).build());
        deploy(database().replicas(ServiceBuilder.GLOBAL));
        updateDuringPause();

        assertThat(host.runSeconds(120).actionLog()).isEqualTo("pause host4; drain host4");
        host.tasks.removeLast();
        assertThat(agentReports().runSeconds(2).actionLog()).isEqualTo("pause host4; drain host4; activate host4");
    }

    @Test
    void waitsForTheOutdatedTaskToStopIfTheDrainFollowsALongPause() {
        host.tasks.set(1, oldTask().slot(0).build());
        deploy(database().replicas(ServiceBuilder.GLOBAL));
        host.outdatedTasks = Set.of("old");
        // A job delays the drain until the pause is older than the timeout for old tasks.
        host.tasks.add(new TaskBuilder("run", "job").nodeId("m4").build());
        host.otherServices = List.of(
                host.otherServices.getFirst(),
                new ServiceBuilder("job").withRestartPolicyNone().build());
        host.runSeconds(20);
        returnNode().runSeconds(600).tasks.removeLast();

        assertThat(host.runSeconds(200).actionLog()).isEqualTo("drain host4");
        assertThat(host.runSeconds(900).actionLog()).isEqualTo("drain host4; activate host4");
    }

    @Test
    void keepsNodePausedIfTheDrainForAnOutdatedTaskWouldEndAJob() {
        host.tasks.add(new TaskBuilder("run", "job").nodeId("m4").build());
        host.otherServices = List.of(
                database().replicas(ServiceBuilder.GLOBAL).build(),
                new ServiceBuilder("job").withRestartPolicyNone().build());
        host.runSeconds(20);
        updateDuringPause();

        assertThat(host.runSeconds(600).actionLog()).isEqualTo("pause host4");
        assertThat(host.builder.plan(Rules.HOLD).explanation())
                .isEqualTo(
                        "a node needs to be drained, but Holdfast cannot do that safely (a drain would permanently stop job, whose restart policy is none;"
                                + " host4 stays paused until you use docker stop on that host to stop the container of the global service that was updated during the pause)");
        assertThat(endOldTask().runSeconds(2).actionLog()).isEqualTo(PAUSED_AND_ACTIVATED);
    }

    @Test
    void journalsTheReasonOfEachHoldAndGivesItADeadlineOnceTheNodeIsBack() {
        markDown();
        assertThat(host.executed).map(Plan.Act::reason).containsExactly(Reason.NODE_MAY_BE_DOWN);
        assertThat(holdsOfHost4())
                .containsExactly(new Hold(HoldReason.NODE_MAY_BE_DOWN, Availability.PAUSE, Optional.empty()));

        Timestamp deadline = returnNode().builder.world().now().plus(Duration.ofMinutes(5));
        host.runSeconds(10);
        assertThat(holdsOfHost4())
                .containsExactly(new Hold(HoldReason.OLD_TASKS_RUNNING, Availability.PAUSE, Optional.of(deadline)));
    }

    private List<Hold> holdsOfHost4() {
        World world = host.builder.world();
        return NodeHolds.of(world.node("m4").orElseThrow(), world);
    }

    @Test
    void pausesAnotherNodeWhileAnActivationKeepsFailing() {
        host.putNode(new NodeBuilder(5).drainedByHoldfast().build()).actionResult = Result.FAILURE;
        host.runSeconds(30).actionResult = Result.SUCCESS;

        assertThat(markDown().actionLog()).endsWith("activate host5; pause host4");
    }

    @Test
    void activatesANodeWhileAnotherActivationWaitsForItsGracePeriod() {
        followHost2().builder.stopReports("a2");
        host.runSeconds(30).putNode(new NodeBuilder(5).drainedByHoldfast().build());
        endOldTask().putNode(new NodeBuilder(4).pausedByHoldfast().build());

        assertThat(host.runSeconds(10).actionLog()).isEqualTo("activate host4");
        assertThat(host.runSeconds(100).actionLog()).isEqualTo("activate host4; activate host5");
    }

    @Test
    void activatesANodeUnderObservePolicyWhileAnotherWouldBePaused() {
        host.switchToObservePolicy()
                .putNode(new NodeBuilder(5).drainedByHoldfast().build());

        assertThat(markDown().runSeconds(5).actionLog()).isEqualTo("activate host5");
    }

    @ParameterizedTest
    @CsvSource({"1, false", ServiceBuilder.GLOBAL + ", true"})
    void doesNotDrainForAnUpdateOfAReplicatedOrStartFirstService(int replicas, boolean startFirst) {
        ServiceBuilder service = database().replicas(replicas);
        deploy(startFirst ? service.startFirst() : service);
        updateDuringPause();

        assertThat(host.runSeconds(120).actionLog()).isEqualTo(PAUSED_AND_ACTIVATED);
    }

    @Test
    void activatesWorkerThatGossipsFromAnotherAddressAtOnce() {
        host.reachableNodes = Set.of("m2", "m3", "m4");
        host.gossipPeers = Set.of("10.0.0.1", "10.0.0.2", "10.0.0.3", "10.0.0.4");
        markDown();
        endOldTask();
        agentReports();

        // The agent reports the advertised address, 10.0.0.4. The leader lists the source address of the session.
        host.putNode(new NodeBuilder(4).address("10.0.0.44").pausedByHoldfast().build());
        assertThat(host.runSeconds(2).actionLog()).isEqualTo(PAUSED_AND_ACTIVATED);
    }

    @Test
    void neverAsksForARestartOfANodeWhoseGossipPortIsBlocked() {
        markDown().gossipPeers = Set.of("10.0.0.1", "10.0.0.2", "10.0.0.3");
        endOldTask();
        agentReports();
        returnNode();

        for (int second = 0; second < 7; second++) {
            assertThat(nodesToldToRestart(host.runSeconds(1))).isEmpty();
        }
        assertThat(host.actionLog()).isEqualTo(PAUSED_AND_ACTIVATED);
    }

    @Test
    void doesNotRestartIfTheGossipPortOfTheManagerIsBlocked() {
        host.gossipPeers = Set.of("10.0.0.1");
        host.reachableNodes = Set.of();
        host.builder.receiveReports(
                new ManagerReportBuilder(2).leader("m1").clearsForRestart("m1").build());

        assertThat(host.runSeconds(60).actionLog()).isEmpty();
    }

    @Test
    void doesNotAskForADrainUnderObservePolicy() {
        host.switchToObservePolicy().builder.withDocker(SwarmState.WORKER);
        host.gossipPeers = Set.of("10.0.0.2", "10.0.0.3");

        assertThat(HeartbeatFactory.create("a1", host.runSeconds(60).builder.world())
                        .healing()
                        .needsRestart())
                .isFalse();
    }

    private static Set<String> nodesToldToRestart(RecoveryFixture manager) {
        return HeartbeatFactory.create("a1", manager.builder.world()).healing().clearedForRestart();
    }

    @Test
    void ignoresAgentThatAnnouncedItsShutdown() {
        agentReports("db").runSeconds(2).builder.stopReports("a4").receiveShutdown("a4");

        assertThat(host.runSeconds(60).actionLog()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"node.hostname==host4, pause host4", "node.hostname!=none, pause host4"})
    void pausesNodeThatMissesNewLeader(String constraint, String actions) {
        deploy(database().constraints(constraint));

        assertThat(host.withNode(4, NodeState.UNKNOWN).runSeconds(10).actionLog())
                .isEmpty();
        assertThat(host.runSeconds(15).actionLog()).isEqualTo(actions);
    }

    /** Stops the reports of host 4's agent, and makes a new leader list the node as unknown before it can be paused. */
    private RecoveryFixture missElection() {
        agentReports("db").runSeconds(2).builder.stopReports("a4");
        return host.runSeconds(3).withNode(4, NodeState.UNKNOWN);
    }

    @ParameterizedTest
    @CsvSource({"false, pause host4", "true, ''"})
    void pausesNodeAtOnceAfterAnElectionIfItsAgentAndDockerAreSilent(boolean dockerResponds, String actions) {
        host.reachableNodes = dockerResponds ? Set.of("m2", "m3", "m4") : Set.of("m2", "m3");

        assertThat(missElection().runSeconds(4).actionLog()).isEqualTo(actions);
    }

    @ParameterizedTest
    @CsvSource({
        "1, false, pause host4; drain host4",
        ServiceBuilder.GLOBAL + ", false, pause host4; drain host4",
        "1, true, pause host4"
    })
    void drainsAbsentNodeOnWhichANewLeaderWouldStartAnUpdatedWriterEarly(
            int replicas, boolean startFirst, String actions) {
        ServiceBuilder service = database().replicas(replicas);
        deploy(startFirst ? service.startFirst() : service);
        assignUpdatedTask();

        assertThat(missElection().runSeconds(25).actionLog()).isEqualTo(actions);
    }

    @Test
    void doesNotDrainHealthyNodeForAnElectionDuringAnUpdate() {
        host.reachableNodes = Set.of("m2", "m3", "m4");
        assignUpdatedTask();

        assertThat(agentReports("db")
                        .withNode(4, NodeState.UNKNOWN)
                        .runSeconds(10)
                        .actionLog())
                .isEmpty();
    }

    @Test
    void doesNotDrainForAnOldTaskThatIsStillListedBesideARunningReplacement() {
        host.tasks.set(1, oldTask().desired(TaskState.SHUTDOWN).build());
        host.tasks.add(new TaskBuilder("next", "db").nodeId("m4").build());

        assertThat(missElection().runSeconds(25).actionLog()).isEqualTo("pause host4");
    }

    private void assignUpdatedTask() {
        host.tasks.set(1, oldTask().desired(TaskState.SHUTDOWN).build());
        host.tasks.add(new TaskBuilder("next", "db")
                .nodeId("m4")
                .state(TaskState.ASSIGNED)
                .build());
    }

    @Test
    void keepsNodePausedUntilItJoinsTheGossip() {
        host.reachableNodes = Set.of("m2", "m3", "m4");
        markDown().gossipPeers = Set.of("10.0.0.1");
        endOldTask();
        agentReports();

        assertThat(returnNode().runSeconds(60).actionLog()).isEqualTo("pause host4");
        assertThat(nodesToldToRestart(host)).containsExactly("m4");
        host.gossipPeers = Set.of("10.0.0.1", "10.0.0.4");
        assertThat(host.runSeconds(1).actionLog()).isEqualTo(PAUSED_AND_ACTIVATED);
    }

    @ParameterizedTest
    @CsvSource({"2, false, restart-docker", "2, true, ''", "4, false, ''"})
    void restartsDockerOnceIfClearedByAManagerAndNoTaskRuns(int sender, boolean taskRuns, String actions) {
        host.putNode(NodeBuilder.worker(4)).gossipPeers = Set.of("10.0.0.1");
        host.builder.stub(
                new Query.ListTaskContainers(),
                new ApiReply.Ok<>(taskRuns ? List.of(RuleFixtures.localContainer("web", false)) : List.of()));
        host.builder.receiveReports(new ManagerReportBuilder(sender)
                .leader("m1")
                .clearsForRestart("m1")
                .build());

        assertThat(host.runSeconds(15).actionLog()).isEqualTo(actions);
        assertThat(host.runSeconds(70).actionLog()).isEqualTo(actions);
    }

    /** Docker reports an evicted manager as a worker, and makes it join Raft again about 32 s later. */
    @Test
    void doesNotRestartAnEvictedManagerWhileItMayBeJoiningRaft() {
        host.gossipPeers = Set.of("10.0.0.1");
        host.builder.withDocker(SwarmState.WORKER);
        host.builder.receiveReports(
                new ManagerReportBuilder(2).leader("m2").clearsForRestart("m1").build());

        assertThat(host.runSeconds(55).actionLog()).isEmpty();
        assertThat(host.plan(Rules.REJOIN_GOSSIP)).isEqualTo("wait joining-raft");
        assertThat(host.runSeconds(15).actionLog()).isEqualTo("restart-docker");
    }

    @ParameterizedTest
    @CsvSource({"10.0.0.4, restart-docker", "192.0.2.2, restart-docker", "192.0.2.1, ''"})
    void restartsManagerThatHasDroppedItselfUnlessItGossipsFromASecondAddress(String thirdPeer, String actions) {
        addSecondAddress("192.0.2.1");
        host.gossipPeers = Set.of("10.0.0.2", "10.0.0.3", thirdPeer);

        assertThat(host.runSeconds(60).actionLog()).isEqualTo(actions);
    }

    @ParameterizedTest
    @CsvSource({"GUARDED, true, drain host4", "MANUAL, true, drain host4", "OBSERVE, true, ''", "GUARDED, false, ''"})
    void drainsWorkerThatAsksForItIfARestartCanHelp(RecoveryPolicy policy, boolean gossipPortOpen, String actions) {
        host.reachableNodes = gossipPortOpen ? Set.of("m2", "m3", "m4") : Set.of("m2", "m3");
        Heartbeat worker = WorldBuilder.report(4, SwarmState.WORKER);
        host.putNode(new NodeBuilder(4).build());
        var asks = new Heartbeat.Healing(
                policy,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                ForceReport.EMPTY,
                Set.of(),
                /* needsRestart= */ true,
                /* activatedWorkers= */ Optional.empty());
        host.builder.receiveReports(
                new Heartbeat("a4", false, worker.swarm(), worker.containers(), asks, worker.serving()));

        assertThat(host.runSeconds(5).actionLog()).isEqualTo(actions);
        host.tasks.add(new TaskBuilder("next", "db")
                .nodeId(null)
                .state(TaskState.PENDING)
                .updatedAt(host.now())
                .build());
        assertThat(endOldTask().runSeconds(60).actionLog()).isEqualTo(actions);
        assertThat(agentReports().runSeconds(5).actionLog())
                .isEqualTo(actions.isEmpty() ? "" : actions + "; activate host4");
    }

    /** Makes the agent of a worker report its running services, and ask for a drain to restart Docker. */
    private RecoveryFixture workerAsksForDrain(String... runningServices) {
        var containers = new Heartbeat.Containers(
                Optional.of(Set.of(runningServices)),
                Optional.empty(),
                Set.of(),
                /* unreadyTasks= */ Set.of(),
                /* standaloneData= */ Optional.empty(),
                /* volumes= */ Optional.empty(),
                /* addressClashes= */ Optional.empty());
        return asksForDrain(WorldBuilder.report(4, SwarmState.WORKER), containers);
    }

    private RecoveryFixture asksForDrain(Heartbeat agent, Heartbeat.Containers containers) {
        host.reachableNodes = Set.of("m2", "m3", "m4");
        var asks = new Heartbeat.Healing(
                RecoveryPolicy.GUARDED,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                ForceReport.EMPTY,
                Set.of(),
                /* needsRestart= */ true,
                /* activatedWorkers= */ Optional.empty());
        host.builder.receiveReports(
                new Heartbeat(agent.agent(), false, agent.swarm(), containers, asks, agent.serving()));
        return host;
    }

    @Test
    void clearsNodeThatAnOperatorHasDrainedOnlyOnceItsTasksHaveEnded() {
        host.putNode(new NodeBuilder(4).availability(Availability.DRAIN).build());

        assertThat(nodesToldToRestart(workerAsksForDrain("db").runSeconds(60))).isEmpty();
        endOldTask();
        assertThat(nodesToldToRestart(workerAsksForDrain().runSeconds(20))).containsExactly("m4");
        assertThat(host.actionLog()).isEmpty();
    }

    @Test
    void leavesTimeForTheRestartAfterAWriterHasStoppedSlowly() {
        host.putNode(new NodeBuilder(4).build());
        assertThat(nodesToldToRestart(workerAsksForDrain("db").runSeconds(200))).isEmpty();

        host.tasks.add(new TaskBuilder("next", "db")
                .nodeId(null)
                .state(TaskState.PENDING)
                .updatedAt(host.now())
                .build());
        endOldTask();
        assertThat(workerAsksForDrain().runSeconds(80).actionLog()).isEqualTo("drain host4");
        assertThat(nodesToldToRestart(host)).containsExactly("m4");
        assertThat(host.runSeconds(15).actionLog()).startsWith("drain host4; activate host4");
    }

    /** Makes host 2 the leader, and host 1 a follower. */
    private RecoveryFixture followHost2() {
        return host.putNode(NodeBuilder.manager(1)).putNode(NodeBuilder.leader(2));
    }

    @Test
    void followerDrainsOnRequestOnlyIfTheLeaderHasNoAgent() {
        followHost2().putNode(new NodeBuilder(4).build());
        assertThat(workerAsksForDrain("db").runSeconds(60).actionLog()).isEmpty();

        host.builder.stopReports("a2");
        assertThat(host.runSeconds(10).actionLog()).isEqualTo("drain host4");
    }

    @Test
    void followerDrainsTheLeaderOnRequest() {
        followHost2().gossipPeers = Set.of("10.0.0.1", "10.0.0.3", "10.0.0.4");
        asksForDrain(new ManagerReportBuilder(2).leader("m2").build(), Heartbeat.Containers.EMPTY);

        assertThat(host.runSeconds(30).actionLog()).isEqualTo("drain host2");
    }

    @Test
    void drainsManagerOnRequestOnlyIfItIsMissingFromTheGossip() {
        asksForDrain(new ManagerReportBuilder(2).leader("m1").build(), Heartbeat.Containers.EMPTY);
        assertThat(host.runSeconds(60).actionLog()).isEmpty();

        host.gossipPeers = Set.of("10.0.0.1", "10.0.0.3", "10.0.0.4");
        assertThat(host.runSeconds(5).actionLog()).isEqualTo("drain host2");
    }

    @Test
    void restartsAgainAfterANewForce() {
        host.gossipPeers = Set.of("10.0.0.1");
        ManagerReportBuilder manager = new ManagerReportBuilder(2).leader("m1").clearsForRestart("m1");
        host.builder.receiveReports(manager.build());
        host.runSeconds(100).builder.receiveReports(manager.forcedSecondsAgo(30).build());

        assertThat(host.runSeconds(15).actionLog()).isEqualTo("restart-docker; restart-docker");
    }

    private Operation nextOperation() {
        int earlier = host.executed.size();
        for (int second = 0; second < 15 && host.executed.size() == earlier; second++) {
            host.runSeconds(1);
        }
        return host.executed.get(earlier).operation();
    }

    @Test
    void requeuesStrandedTaskOnceAndRemovesItsConstraint() {
        returnWithPendingTask();
        assertThat(nextOperation()).isEqualTo(new Operation.Requeue("db", true));

        host.tasks.set(
                2,
                new TaskBuilder("new", "db")
                        .nodeId(null)
                        .state(TaskState.PENDING)
                        .updatedAt(host.now())
                        .build());
        host.otherServices = List.of(database()
                .constraints("node.hostname==host4", SwarmService.REQUEUE_CONSTRAINT)
                .build());
        assertThat(nextOperation()).isEqualTo(new Operation.Requeue("db", false));

        host.otherServices = List.of(database().build());
        assertThat(host.runSeconds(300).actionLog()).isEqualTo(PAUSED_AND_ACTIVATED + "; requeue db; requeue db");
    }

    @Test
    void pausesEarlyForAnUnpinnedServiceToo() {
        deploy(database().constraints());
        agentReports("db").runSeconds(20).builder.stopReports("a4");
        assertThat(host.runSeconds(7).actionLog()).isEqualTo("pause host4");
    }

    /** Docker has registered but rejects every task, and the host's agent only starts after Docker has. */
    @Test
    void pausesReturningNodeOnlyOnceWhileItsRejectedTasksComeAndGo() {
        agentReports("db").runSeconds(2).builder.stopReports("a4");
        host.tasks.removeLast();
        host.withNode(4, NodeState.DOWN)
                .runSeconds(700)
                .withNode(4, NodeState.READY)
                .executed
                .clear();
        for (int second = 0; second < 60; second++) {
            host.tasks.removeIf(task -> task.isOn("m4"));
            if (host.builder.world().node("m4").orElseThrow().acceptsTasks()) {
                host.tasks.add(oldTask().state(TaskState.ASSIGNED).build());
            }
            host.runSeconds(1);
        }
        assertThat(host.actionLog()).isEqualTo(PAUSED_AND_ACTIVATED);
    }

    @Test
    void leavesPendingTaskThatFitsNoNode() {
        deploy(database().constraints("node.labels.gpu==yes"));
        returnWithPendingTask();

        assertThat(host.runSeconds(100).actionLog()).isEqualTo(PAUSED_AND_ACTIVATED);
    }

    @Test
    void neverPutsAMalformedContainerIdIntoACommand() {
        assertThat(new SharedVolume("db", "$(reboot)abc", SharedVolume.State.LEFTOVER).containerId())
                .isEqualTo("CONTAINER");
    }
}
