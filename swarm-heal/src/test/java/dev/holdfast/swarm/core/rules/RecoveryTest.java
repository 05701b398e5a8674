package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.NodeBuilder;
import dev.holdfast.swarm.core.SnapshotBuilder;
import dev.holdfast.swarm.core.TaskBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.DaemonInfo;
import dev.holdfast.swarm.core.cluster.DockerFault;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.Overlay;
import dev.holdfast.swarm.core.cluster.Reachability;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.gate.HeartbeatFactory;
import dev.holdfast.swarm.core.peer.ForceReport;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.recovery.NodeHolds;
import dev.holdfast.swarm.core.recovery.Recovery;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the {@link Recovery} that follows a forced recovery: drain the nodes, write a Raft snapshot, restart Docker
 * ({@code restart-docker}) and activate the node again.
 *
 * <p>In the {@link RecoveryFixture}, host 1 runs the service "web" and the standalone container "proxy", and forces a
 * new cluster after losing hosts 2 and 3. It executes one step per second. Durations without a name are simply long
 * enough for all due actions to run. The journal records {@link Result#UNKNOWN} if the agent crashes during an action.
 */
class RecoveryTest {
    private static final String FULL_RECOVERY = "drain host1, host2, host3; snapshot; restart-docker; activate host1";
    private static final int SECONDS_BEFORE_RESTART = 2;
    private static final int SECONDS_INCLUDING_RESTART = 3;
    private static final int FULL_RECOVERY_SECONDS = 4;

    /** A recovery that makes no progress for this long no longer counts as running. */
    private static final int STALL_TIMEOUT_SECONDS = 90;
    /** How long a restart or an activation waits for the tasks of a drained node to end. */
    private static final int TASK_TIMEOUT_SECONDS = 30;

    private static final Set<String> GOSSIP_WITH_WORKER = Set.of("10.0.0.1", "10.0.0.4");
    private static final Set<String> GOSSIP_WITHOUT_WORKER = Set.of("10.0.0.1", "10.0.0.2");

    private final RecoveryFixture host = new RecoveryFixture();

    @ParameterizedTest
    @EnumSource(names = {"SUCCESS", "FAILURE", "UNKNOWN"})
    void recoversOnceWhateverTheResultOfTheForce(Result forceResult) {
        assertThat(host.force(forceResult).runSeconds(FULL_RECOVERY_SECONDS).actionLog())
                .isEqualTo(FULL_RECOVERY);
        assertThat(host.runSeconds(400).actionLog()).isEqualTo(FULL_RECOVERY);
    }

    @Test
    void doesNothingAfterAFailedForceAndAnOrdinaryElection() {
        assertThat(host.recordForce(Result.FAILURE, Duration.ZERO)
                        .withReachableManagers(3)
                        .runSeconds(200)
                        .actionLog())
                .isEmpty();
    }

    @Test
    void doesNothingAfterAFailedForceAndTheDemotionOfTheOtherManagers() {
        host.recordForce(Result.FAILURE, Duration.ZERO).withReachableManagers(3).runSeconds(200);
        host.putNode(new NodeBuilder(2).role(NodeRole.WORKER).build())
                .putNode(new NodeBuilder(3).role(NodeRole.WORKER).build());

        assertThat(host.runSeconds(200).actionLog()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"first, INCOMPLETE, ''", "forced, SUCCESS, restart-docker"})
    void infersResultOfInterruptedForceFromGossipNameOnceAllManagersAreBack(
            String name, Result result, String actions) {
        host.recordForce(Result.UNKNOWN, Duration.ZERO).builder.restartAgent();
        host.gossipName = name;

        assertThat(host.withReachableManagers(3).runSeconds(200).actionLog()).isEqualTo(actions);
        assertThat(host.builder.world().history().entries().getFirst().result()).isEqualTo(result);
    }

    @Test
    void leavesRestartToOperatorIfNothingShowsWhetherTheForceHappened() {
        host.recordForce(Result.UNKNOWN, Duration.ZERO).builder.restartAgent();
        host.builder.stub(new Query.InspectOverlay(), new ApiReply.Ok<>(new Overlay(Set.of(), Set.of())));

        assertThat(host.withReachableManagers(3).runSeconds(200).actionLog()).isEmpty();
        assertThat(host.plan(Rules.RECOVER)).isEqualTo("refuse result-unknown");
    }

    @Test
    void doesNotCountDrainsThatWereNeverSent() {
        recoverWithSurvivingWorker();
        for (int crash = 0; crash < 4; crash++) {
            workerRequestsDrain();
            crashDuringNextStep(/* stepTakesEffect= */ false);
        }
        workerRequestsDrain();
        host.runSeconds(5);

        assertThat(clearedForRestart()).containsExactly("m4");
    }

    @Test
    void finishesUnderObservePolicy() {
        assertThat(host.force()
                        .switchToObservePolicy()
                        .runSeconds(FULL_RECOVERY_SECONDS)
                        .actionLog())
                .isEqualTo(FULL_RECOVERY);
    }

    /**
     * An interrupted step is repeated unless Docker's state shows that it took effect. A snapshot is not visible in
     * that state, so it is always repeated.
     */
    @ParameterizedTest(name = "{0}, took effect: {2}")
    @CsvSource(textBlock = """
            # interrupted step, steps before it, it took effect, total number of actions
            drain,    0, true,  4
            drain,    0, false, 5
            snapshot, 1, true,  5
            snapshot, 1, false, 5
            restart,  2, true,  4
            restart,  2, false, 5
            activate, 3, true,  4
            activate, 3, false, 5
            """)
    void resumesAfterACrashInEachStep(String step, int stepsBefore, boolean tookEffect, int expectedActions) {
        host.force().runSeconds(stepsBefore);

        crashDuringNextStep(tookEffect);
        host.runSeconds(25);

        assertThat(host.executed).hasSize(expectedActions);
        assertThat(host.executed.stream().map(Plan.Act::action).distinct())
                .containsExactly(Action.DRAIN, Action.SNAPSHOT, Action.RESTART_DOCKER, Action.ACTIVATE);
    }

    private void crashDuringNextStep(boolean stepTakesEffect) {
        host.actionResult = Result.UNKNOWN;
        host.actionsTakeEffect = stepTakesEffect;
        host.runSeconds(1);
        host.builder.restartAgent();
        host.actionResult = Result.SUCCESS;
        host.actionsTakeEffect = true;
    }

    @Test
    void keepsVipDuringOwnRestartUnlessDockerStaysDown() {
        host.force().runSeconds(SECONDS_BEFORE_RESTART);
        // The restart command succeeds, but the daemon does not come back.
        host.actionsTakeEffect = false;
        host.runSeconds(1);
        host.builder.withDocker(SwarmState.DOCKER_DOWN);

        host.runSeconds(10);
        assertThat(Recovery.shouldKeepVip(host.builder.world())).isTrue();

        host.runSeconds(STALL_TIMEOUT_SECONDS);
        assertThat(Recovery.shouldKeepVip(host.builder.world())).isFalse();
    }

    @Test
    void pinsServiceWithLocalDataToItsHostBeforeDraining() {
        host.web = RecoveryFixture.webService().withLocalData().build();
        assertThat(host.runSeconds(1).force().plan(Rules.HOLD)).isEqualTo("pin pin-needed");
    }

    @ParameterizedTest
    @EnumSource(names = {"DRAIN", "PAUSE"})
    void leavesTheAvailabilityThatAnOperatorChose(Availability availability) {
        host.force()
                .withNode(1, NodeState.READY, availability)
                .withNode(2, NodeState.UNKNOWN, availability)
                .runSeconds(10);
        assertThat(host.withNode(2, NodeState.READY, availability)
                        .runSeconds(100)
                        .actionLog())
                .isEqualTo("drain host3; snapshot; restart-docker");
    }

    @Test
    void activatesAReturningNodeOnceItsOldTasksHaveEnded() {
        host.force().runSeconds(100);
        host.tasks.add(RecoveryFixture.webTask("old")
                .nodeId("m2")
                .desired(TaskState.SHUTDOWN)
                .updatedAt(host.now())
                .build());
        assertThat(host.withReturnedNode(2)
                        .runSeconds(TASK_TIMEOUT_SECONDS - 10)
                        .actionLog())
                .isEqualTo(FULL_RECOVERY);
        host.tasks.removeLast();
        assertThat(host.runSeconds(1).actionLog()).isEqualTo(FULL_RECOVERY + "; activate host2");
    }

    @Test
    void givesStoppingTasksHalfAMinuteBeforeTheRestart() {
        host.force();
        host.builder.stub(
                new Query.ListTaskContainers(),
                new ApiReply.Ok<>(List.of(RuleFixtures.localContainer("web", /* paused= */ false))));
        assertThat(host.runSeconds(TASK_TIMEOUT_SECONDS).actionLog()).endsWith("snapshot");
        assertThat(host.runSeconds(2).actionLog()).contains("snapshot; restart-docker");
    }

    @Test
    void skipsTheRestartIfDockerHasRestartedMeanwhile() {
        assertThat(host.force().restartDaemon().runSeconds(60).actionLog()).isEqualTo("drain host2, host3");
    }

    @Test
    void neverRestartsADaemonThatWouldNotStartAgain() {
        host.force();
        DaemonInfo misconfigured = new DaemonInfo(
                /* runId= */ Optional.of("first"), List.of("invalid"), /* restartObstacle= */ Optional.empty());
        host.builder.stub(new Query.InspectDaemon(), new ApiReply.Ok<>(misconfigured));
        assertThat(host.runSeconds(60).actionLog()).isEqualTo("drain host2, host3");
        assertThat(host.plan(Rules.RECOVER)).isEqualTo("refuse docker-would-not-start");
    }

    @Test
    void letsHealNowExitBeforeTheRestart() {
        host.forceReason = Reason.OPERATOR_REQUEST;
        assertThat(host.force().runSeconds(4).count(Action.RESTART_DOCKER)).isZero();
        assertThat(host.runSeconds(3).count(Action.RESTART_DOCKER)).isOne();
    }

    @Test
    void staysFinishedIfTheNodeIsDrainedAgainLater() {
        assertThat(host.force().runSeconds(300).actionLog()).isEqualTo(FULL_RECOVERY);

        host.withReturnedNode(1).builder.runSeconds(1);

        assertThat(Recovery.of(host.builder.world()).map(Recovery::phase)).contains(Recovery.Phase.DONE);
        assertThat(host.runSeconds(10).actionLog()).isEqualTo(FULL_RECOVERY + "; activate host1");
    }

    @Test
    void activatesTheNodeIfTheRestartKeepsFailing() {
        host.force().runSeconds(SECONDS_BEFORE_RESTART);
        host.actionResult = Result.FAILURE;
        // With their backoff, the three allowed attempts run after 0, 2 and 6 seconds.
        assertThat(host.runSeconds(7).count(Action.RESTART_DOCKER)).isEqualTo(3);
        host.actionResult = Result.SUCCESS;
        assertThat(host.runSeconds(1).actionLog()).endsWith("activate host1");
        assertThat(host.plan(Rules.RECOVER)).isEqualTo("refuse cannot-restart");
    }

    @Test
    void doesNotRestartOneOfTwoManagersBecauseQuorumWouldBeLost() {
        host.force().withReachableManagers(2).runSeconds(60);
        assertThat(host.actionLog()).isEmpty();
    }

    @Test
    void restartsWithoutDrainIfAllManagersHaveRejoined() {
        host.force().withReachableManagers(3).runSeconds(60);
        assertThat(host.actionLog()).isEqualTo("restart-docker");
    }

    @Test
    void restartsADaemonThatTheForceLeftWithoutANode() {
        host.force(Result.FAILURE, Duration.ofSeconds(60));
        host.builder.withDocker(new SnapshotBuilder(SwarmState.BROKEN)
                .dockerFault(DockerFault.NODE_LOST)
                .build());
        assertThat(host.runSeconds(60).actionLog()).isEqualTo("restart-docker");
    }

    @Test
    void restartsADaemonWhoseManagerNeverFinishesStopping() {
        host.builder.withDocker(stoppingManager());

        assertThat(host.runSeconds(85).actionLog()).isEmpty();
        assertThat(host.runSeconds(15).actionLog()).isEqualTo("restart-docker");
    }

    @Test
    void doesNotCountAnEarlierElectionTowardTheTimeThatAManagerTakesToStop() {
        host.builder.withDocker(SwarmState.ELECTING);
        host.runSeconds(300);
        host.builder.withDocker(stoppingManager());

        assertThat(host.runSeconds(30).actionLog()).isEmpty();
        assertThat(host.plan(Rules.RECOVER)).startsWith("nothing");
    }

    private static SwarmSnapshot stoppingManager() {
        return new SnapshotBuilder(SwarmState.ELECTING)
                .dockerFault(DockerFault.MANAGER_STOPPING)
                .build();
    }

    @Test
    void startsContainerThatTheRestartLeftStoppedOnlyOnce() {
        host.proxy = RecoveryFixture.proxyContainer(/* running= */ true, /* startedAt= */ Instant.EPOCH);
        host.force().runSeconds(SECONDS_INCLUDING_RESTART);

        host.proxy = RecoveryFixture.proxyContainer(/* running= */ false, /* startedAt= */ Instant.EPOCH);

        assertThat(host.runSeconds(60).actionLog()).containsOnlyOnce("start-container proxy");
    }

    @Test
    void clearsATimedOutAttachmentBeforeActivatingTheNodeAndStartsTheContainerAfterward() {
        host.proxy = RecoveryFixture.proxyContainer(/* running= */ true, /* startedAt= */ Instant.EPOCH);
        host.force().runSeconds(SECONDS_INCLUDING_RESTART);

        host.proxy = RecoveryFixture.unattachedProxyContainer(/* attachTimedOut= */ true);

        assertThat(host.runSeconds(60).actionLog())
                .endsWith("restart-docker; clear-attachment proxy; activate host1; start-container proxy");
    }

    @Test
    void leavesTheTimedOutAttachmentOfAContainerThatWasStoppedBeforeTheRestart() {
        host.proxy = RecoveryFixture.proxyContainer(/* running= */ false, /* startedAt= */ Instant.EPOCH);
        host.force().runSeconds(SECONDS_INCLUDING_RESTART);

        host.proxy = RecoveryFixture.unattachedProxyContainer(/* attachTimedOut= */ true);

        assertThat(host.runSeconds(60).actionLog()).isEqualTo(FULL_RECOVERY);
    }

    @Test
    void clearsATimedOutAttachmentAfterABoot() {
        bootWithoutLeader();
        host.proxy = RecoveryFixture.unattachedProxyContainer(/* attachTimedOut= */ true);

        assertThat(host.withReachableManagers(3).runSeconds(10).actionLog())
                .isEqualTo("clear-attachment proxy; start-container proxy");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # paused by Holdfast, node runs a task, expected plan
            true,                 true,             nothing-to-do nothing-to-repair
            false,                true,             nothing-to-do nothing-to-repair
            true,                 false,            clear-attachment started-too-early
            false,                false,            clear-attachment started-too-early
            """)
    void clearsATimedOutAttachmentOnAPausedNodeOnlyIfNoTaskRuns(boolean byHoldfast, boolean runsTask, String plan) {
        bootWithoutLeader();
        host.proxy = RecoveryFixture.unattachedProxyContainer(/* attachTimedOut= */ true);
        NodeBuilder self = new NodeBuilder(1).inRaft(Reachability.REACHABLE, /* isLeader= */ true);
        host.withReachableManagers(3)
                .putNode((byHoldfast ? self.pausedByHoldfast() : self.availability(Availability.PAUSE)).build());
        List<TaskContainer> containers =
                runsTask ? List.of(RuleFixtures.localContainer("web", /* paused= */ false)) : List.of();
        host.builder
                .stub(new Query.ListTaskContainers(), new ApiReply.Ok<>(containers))
                .runSeconds(10);

        assertThat(host.plan(Rules.RESTORE_CONTAINERS)).isEqualTo(plan);
    }

    @Test
    void stopsContainerThatTheRestartStartedOnlyOnce() {
        host.proxy = RecoveryFixture.proxyContainer(/* running= */ false, /* startedAt= */ Instant.EPOCH);
        host.force().runSeconds(SECONDS_INCLUDING_RESTART);

        host.proxy = RecoveryFixture.proxyContainer(/* running= */ true, /* startedAt= */ host.now());

        assertThat(host.runSeconds(60).actionLog()).containsOnlyOnce("stop-container proxy");
    }

    private void bootWithoutLeader() {
        host.proxy = RecoveryFixture.unattachedProxyContainer(/* attachTimedOut= */ false);
        host.builder.withDocker(SwarmState.STARTING);
        assertThat(host.runSeconds(300).actionLog()).isEmpty();
    }

    @Test
    void startsContainerThatAwaitsItsNetworkOnceThereIsALeader() {
        bootWithoutLeader();
        assertThat(host.withReachableManagers(3).runSeconds(10).actionLog()).isEqualTo("start-container proxy");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # activated worker, expected actions
            m1,                 start-container proxy
            m4,                 ''
            """)
    void startsContainerOnAWorkerOnceAManagerReportsItsActivation(String worker, String actions) {
        host.builder.withDocker(SwarmState.WORKER);
        host.runSeconds(300).proxy = RecoveryFixture.unattachedProxyContainer(/* attachTimedOut= */ false);
        assertThat(host.runSeconds(300).actionLog()).isEmpty();

        host.builder.receiveReports(
                new ManagerReportBuilder(2).leader("m2").activatedWorker(worker).build());

        assertThat(host.runSeconds(30).actionLog()).isEqualTo(actions);
    }

    @Test
    void reportsTheActivationOfAWorkerForALimitedTime() {
        host.withReachableManagers(3)
                .putNode(new NodeBuilder(4).availability(Availability.DRAIN).build());
        assertThat(activatedWorkers(host.runSeconds(10))).isEmpty();

        host.runSeconds(300).putNode(new NodeBuilder(4).build());

        assertThat(activatedWorkers(host.runSeconds(20))).containsExactly("m4");
        assertThat(activatedWorkers(host.runSeconds(300))).isEmpty();
    }

    @Test
    void reportsNoActivationOfAWorkerThatWasActiveWhenFirstListed() {
        host.withReachableManagers(3).putNode(new NodeBuilder(4).build());

        assertThat(activatedWorkers(host.runSeconds(20))).isEmpty();
    }

    private static Set<String> activatedWorkers(RecoveryFixture manager) {
        return HeartbeatFactory.create("a1", manager.builder.world())
                .healing()
                .activatedWorkers()
                .orElseThrow();
    }

    @Test
    void startsNoContainerAfterABootUnderObservePolicy() {
        bootWithoutLeader();
        assertThat(host.switchToObservePolicy()
                        .withReachableManagers(3)
                        .runSeconds(10)
                        .actionLog())
                .isEmpty();
    }

    @Test
    void keepsContainerThatAwaitedItsNetworkUntilTheRestartStartedIt() {
        bootWithoutLeader();
        host.force().runSeconds(SECONDS_INCLUDING_RESTART);
        host.proxy = RecoveryFixture.proxyContainer(/* running= */ true, /* startedAt= */ host.now());
        assertThat(host.runSeconds(60).actionLog()).isEqualTo(FULL_RECOVERY);
    }

    @Test
    void restartsDockerOnlyAfterDrainHasReplacedTaskWithHostPortAndNoNetwork() {
        host.web = RecoveryFixture.webService()
                .ports(List.of(new SwarmService.PublishedPort("tcp", 80, /* ingress= */ false)))
                .build();
        assertThat(host.force().runSeconds(10).count(Action.RESTART_DOCKER)).isZero();

        host.tasks.clear();

        assertThat(host.runSeconds(3).count(Action.RESTART_DOCKER)).isOne();
    }

    @Test
    void leavesAContainerThatWasStoppedAfterTheRestart() {
        host.force().runSeconds(10);
        host.proxy = RecoveryFixture.proxyContainer(/* running= */ false, /* startedAt= */ host.now());
        assertThat(host.runSeconds(60).actionLog()).isEqualTo(FULL_RECOVERY);
    }

    @Test
    void drainsWorkerOnRequestUntilItIsBackInGossip() {
        recoverWithSurvivingWorker();
        host.gossipPeers = GOSSIP_WITHOUT_WORKER;

        workerRequestsDrain();
        assertThat(clearedForRestart()).as("before the drain").isEmpty();
        host.runSeconds(10);
        assertThat(clearedForRestart()).as("after the drain").containsExactly("m4");
        workerReports(/* needsRestart= */ false);
        assertThat(host.runSeconds(30).actionLog()).doesNotContain("activate host4");

        host.gossipPeers = GOSSIP_WITH_WORKER;
        assertThat(host.runSeconds(10).actionLog()).isEqualTo(FULL_RECOVERY + "; drain host4; activate host4");
    }

    @ParameterizedTest
    @CsvSource({"1680, nothing-to-do nothing-to-repair", "40, wait grace"})
    void attributesGossipGapToForceOnlyIfManagerWasNotSeenSince(int forceAgeSeconds, String expectedPlan) {
        ManagerReportBuilder recoveringManager = new ManagerReportBuilder(2).leader("m1");
        host.builder.receiveReports(recoveringManager.forcedSecondsAgo(60).build());
        host.runSeconds(1).builder.advanceClock(Duration.ofMinutes(27));

        host.gossipPeers = Set.of("10.0.0.1", "10.0.0.3");
        host.builder.receiveReports(
                recoveringManager.forcedSecondsAgo(forceAgeSeconds).build());

        assertThat(host.runSeconds(5).plan(Rules.REJOIN_GOSSIP)).isEqualTo(expectedPlan);
    }

    @Test
    void doesNotDrainReturnedNodeThatFailsAgainMuchLater() {
        host.force().withNode(2, NodeState.READY).runSeconds(10).builder.advanceClock(Duration.ofMinutes(28));
        assertThat(host.withNode(2, NodeState.DOWN).runSeconds(10).actionLog())
                .isEqualTo("drain host1, host3; snapshot; restart-docker; activate host1");
    }

    @Test
    void clearsWorkerThatHasNotFoundTheLeaderAsSoonAsItIsDrained() {
        recoverWithSurvivingWorker();
        host.tasks.set(0, taskOnWorker().build());
        host.withNode(4, NodeState.DOWN);

        workerRequestsDrain();

        assertThat(host.runSeconds(2).actionLog()).endsWith("drain host4");
        assertThat(clearedForRestart()).containsExactly("m4");
    }

    @Test
    void restartsItsOwnDockerBeforeItDrainsAWorkerOnRequest() {
        host.reachableNodes = Set.of("m4");
        host.force().withNode(4, NodeState.READY);
        // The restart waits for this container to stop.
        host.builder.stub(
                new Query.ListTaskContainers(), new ApiReply.Ok<>(List.of(RuleFixtures.localContainer("web", false))));
        workerRequestsDrain();

        assertThat(host.runSeconds(60).actionLog())
                .startsWith("drain host1, host2, host3; snapshot; restart-docker; drain host4");
    }

    @Test
    void drainsWorkerOnRequestIfItsOwnRestartWouldCostTheQuorum() {
        host.reachableNodes = Set.of("m4");
        host.force().withReachableManagers(2).withNode(4, NodeState.READY);
        workerRequestsDrain();

        assertThat(host.runSeconds(60).actionLog()).isEqualTo("drain host4");
    }

    @Test
    void givesUpAfterThreeDrainsForTheSameRestart() {
        recoverWithSurvivingWorker();
        workerRequestsDrain();

        assertThat(host.runSeconds(600).actionLog())
                .isEqualTo(FULL_RECOVERY + "; drain host4; activate host4".repeat(3));
        assertThat(host.plan(Rules.HOLD)).isEqualTo("refuse cannot-drain");
    }

    @Test
    void startsServiceThatTheDrainOfAWorkerHasStopped() {
        recoverWithSurvivingWorker();
        host.tasks.set(0, taskOnWorker().build());
        workerRequestsDrain();
        host.runSeconds(1);

        // The drain has used up the task's max_attempts, so Swarm does not replace the task.
        host.tasks.set(
                0,
                taskOnWorker()
                        .desired(TaskState.SHUTDOWN)
                        .state(TaskState.SHUTDOWN)
                        .build());
        workerReports(/* needsRestart= */ false);

        assertThat(host.runSeconds(100).actionLog()).endsWith("drain host4; start-service web; activate host4");
    }

    @Test
    void doesNotDrainWorkerWhoseServiceHasRestartPolicyNone() {
        host.web = RecoveryFixture.webService().withRestartPolicyNone().build();
        recoverWithSurvivingWorker();
        host.tasks.set(0, taskOnWorker().build());

        workerRequestsDrain();

        assertThat(host.runSeconds(101).actionLog()).endsWith("activate host1");
    }

    /** Completes a recovery that host 4 (10.0.0.4) survives. By default that host is missing from the gossip. */
    private void recoverWithSurvivingWorker() {
        host.reachableNodes = Set.of("m4");
        host.force().withNode(4, NodeState.READY).runSeconds(60);
    }

    /** Host 4 asks to be drained, so that it can restart Docker and rejoin the overlay networks' gossip. */
    private void workerRequestsDrain() {
        workerReports(/* needsRestart= */ true);
    }

    private void workerReports(boolean needsRestart) {
        Heartbeat worker = WorldBuilder.report(4, SwarmState.WORKER);
        var noTasks = new Heartbeat.Containers(
                Optional.of(Set.of()),
                /* dataLocations= */ Optional.empty(),
                Set.of(),
                /* unreadyTasks= */ Set.of(),
                /* standaloneData= */ Optional.empty(),
                /* volumes= */ Optional.empty(),
                /* addressClashes= */ Optional.empty());
        var healing = new Heartbeat.Healing(
                RecoveryPolicy.GUARDED,
                /* intent= */ Optional.empty(),
                /* blocker= */ Optional.empty(),
                /* foreignForce= */ Optional.empty(),
                ForceReport.EMPTY,
                /* clearedForRestart= */ Set.of(),
                needsRestart,
                /* activatedWorkers= */ Optional.empty());
        host.builder.receiveReports(
                new Heartbeat(worker.agent(), worker.master(), worker.swarm(), noTasks, healing, worker.serving()));
    }

    private Set<String> clearedForRestart() {
        return NodeHolds.clearedForRestart(host.builder.runRound().world());
    }

    private TaskBuilder taskOnWorker() {
        return RecoveryFixture.webTask("t4").nodeId("m4").updatedAt(host.now());
    }
}
