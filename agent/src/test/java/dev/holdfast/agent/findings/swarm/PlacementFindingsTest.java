package dev.holdfast.agent.findings.swarm;

import static dev.holdfast.agent.findings.swarm.DataFindingsTest.findingText;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.NodeBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.data.DataFixture;
import dev.holdfast.swarm.core.data.PinCandidate.Status;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the findings about where a stateful service runs, and about the pins and holds that keep it with its data. In
 * the {@link DataFixture}, the agent runs on host1 (node m1), and the service db has its volume on host3 (node m3).
 * Each test starts after a first poll.
 */
class PlacementFindingsTest {
    /** How long the agent keeps its own pin after the pin is no longer needed. */
    private static final int OWN_PIN_GRACE_SECONDS = 15;
    /** Longer than the agent waits for an old task without data. */
    private static final int LONG_WAIT_SECONDS = 90;

    private static final int BEYOND_ALL_TIMEOUTS_SECONDS = 900;

    /** A pin is a service update, so it replaces the spec that a rollback would restore. */
    private static final String ROLLBACK_WARNING = "the version that docker service rollback would restore";

    private final DataFixture swarm = new DataFixture().poll();

    @Test
    void warnsOfUnpinnedServiceInHealthySwarm() {
        assertThat(findingText(swarm, FindingCode.SERVICE_NOT_PINNED)).isEqualTo("""
                db is not permanently pinned to the host with its data. After a crash, an update or a drain, Swarm may start db on a host that does not have its data.
                sudo holdfast pin --all""");
    }

    @Test
    void acceptsUsersOwnConstraint() {
        swarm.constraints.add("node.hostname == host3");
        assertThat(DataFindings.of(swarm.poll().builder.world())).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {15, 60, 600})
    void reportsServiceThatMovedAfterForce(int secondsSinceForce) {
        swarm.loseLeader().force(Result.SUCCESS);
        swarm.builder.advanceClock(Duration.ofSeconds(secondsSinceForce)).restartAgent();
        swarm.runsOn("m1").poll();
        assertThat(findingText(swarm, FindingCode.DATA_LEFT_BEHIND)).contains("old volume is on host3");
    }

    @Test
    void followsTemporaryPinFromForceToRemoval() {
        swarm.forceAndPinToLostHost().advanceSeconds(BEYOND_ALL_TIMEOUTS_SECONDS);
        assertThat(findingText(swarm, FindingCode.DATA_HOST_UNAVAILABLE))
                .contains(
                        "db is down until host3 is available",
                        "Do not run docker stack deploy",
                        "sudo docker service update --constraint-rm node.hostname==host3 --label-add holdfast.abandon=host3 db");

        // host3 returns and runs db, but its coming rejoin will stop the task again.
        swarm.managerOutsideRaft(3).runsOn("m3").poll();
        swarm.advanceSeconds(60);
        assertThat(findingText(swarm, FindingCode.TEMPORARY_PIN)).contains(ROLLBACK_WARNING);

        // host3 rejoins under a new node ID, and its old entry stays in the list.
        SwarmNode oldEntry = swarm.nodeDown(3).node(3);
        swarm.nodes.add(oldEntry);
        swarm.replaceWithWorker(/* hostNumber= */ 3, "m3-rejoined", "host3")
                .runsOn("m3-rejoined")
                .poll();
        swarm.advanceSeconds(OWN_PIN_GRACE_SECONDS);

        // Once removed, the pin leaves no finding.
        swarm.builder.recordAction((Plan.Act) swarm.builder.plan(Rules.UNPIN), Result.SUCCESS);
        swarm.redeploy().poll();
        assertThat(findingText(swarm, FindingCode.DATA_LEFT_BEHIND)).isEmpty();
    }

    @Test
    void reportsServiceThatMovedAfterDeployRemovedItsPin() {
        swarm.forceAndPinToLostHost()
                .advanceSeconds(BEYOND_ALL_TIMEOUTS_SECONDS)
                .redeploy()
                .poll();

        swarm.runsOn("m1").poll().advanceSeconds(5);
        assertThat(findingText(swarm, FindingCode.DATA_LEFT_BEHIND)).contains("moved to host1", "on host3");
    }

    @Test
    void acceptsThatOperatorRemovesPinAndAbandonsData() {
        swarm.forceAndPinToLostHost();
        swarm.constraints.clear();
        swarm.poll();

        // With this label, the operator abandons the data on host3.
        swarm.labels.put("holdfast.abandon", "host3");
        swarm.runsOn("m1").poll();
        assertThat(findingText(swarm, FindingCode.DATA_LEFT_BEHIND)).isEmpty();
    }

    @Test
    void notesNodeThatHoldfastKeepsDrained() {
        swarm.constraints.add("node.hostname==host3");
        swarm.nodeDown(3)
                .removeTasks()
                .addTask("m3", /* desired= */ TaskState.SHUTDOWN, /* state= */ TaskState.RUNNING)
                .poll();

        swarm.loseLeader().force(Result.SUCCESS).poll();

        // Both nodes carry the label that marks Holdfast's drain, and host3 returns.
        swarm.replaceNode(2, node -> node.state(NodeState.DOWN).drainedByHoldfast());
        swarm.replaceNode(3, node -> node.role(NodeRole.MANAGER).version(12).drainedByHoldfast());
        swarm.poll().advanceSeconds(LONG_WAIT_SECONDS);
        assertThat(findingText(swarm, FindingCode.NODE_ON_HOLD)).contains("host3");
    }

    @Test
    void reportsWaitingOnlyOnceDataHostIsMarkedDown() {
        swarm.constraints.add("node.hostname == host3");
        swarm.poll();

        swarm.replaceNode(3, node -> node.state(NodeState.UNKNOWN)).poll();
        assertThat(findingText(swarm, FindingCode.DATA_HOST_UNAVAILABLE)).isEmpty();

        swarm.nodeDown(3).poll();
        assertThat(findingText(swarm, FindingCode.DATA_HOST_UNAVAILABLE))
                .contains("--constraint-rm 'node.hostname == host3'");
    }

    @Test
    void advisesActivatingDrainedDataHost() {
        swarm.poll()
                .advanceSeconds(1)
                .setAvailability(/* hostNumber= */ 3, Availability.DRAIN)
                .runsOn("m2")
                .poll();
        assertThat(findingText(swarm, FindingCode.DATA_LEFT_BEHIND))
                .containsSubsequence("--availability active host3", "--constraint-add node.hostname==host3");
        assertThat(swarm.pinCandidate().pin())
                .as("must not offer a pin to the empty volume")
                .isEmpty();

        swarm.constraints.add("node.hostname==host3");
        swarm.removeTasks().poll();
        assertThat(findingText(swarm, FindingCode.DATA_HOST_UNAVAILABLE))
                .contains("--availability active host3", "--constraint-rm node.hostname==host3");
        assertThat(findingText(swarm, FindingCode.DATA_LEFT_BEHIND)).isEmpty();
    }

    /** The host has no old container of db left, from which its agent could tell whose volume that is. */
    @ParameterizedTest
    @CsvSource({"db_data, false", "/srv/uploads, false", "other_data, true"})
    void offersTheMoveBackOnlyWhileNoStandaloneContainerUsesTheOldData(String mounted, boolean offered) {
        swarm.labels.put(
                SwarmService.DATA_KEY, SwarmService.dataKey("db_data") + "," + SwarmService.dataKey("/srv/uploads/"));
        swarm.runsOn("m2").poll().agentReportsStandaloneContainer(/* hostNumber= */ 3, mounted);
        assertThat(findingText(swarm, FindingCode.DATA_LEFT_BEHIND))
                .contains(offered ? "--constraint-add node.hostname==host3" : "cannot safely start on host3")
                .doesNotContain(offered ? "cannot safely start on host3" : "--constraint-add node.hostname==host3");
    }

    @Test
    void remembersDataHostWhenServiceIsRecreated() {
        // The service is removed, and then created with the same name and a new ID.
        swarm.builder.stub(
                new Query.ListServices(),
                new ApiReply.Ok<>(new Workload(List.of(), List.of(), /* includesEndedTasks= */ true)));
        swarm.serviceId = "recreated";
        swarm.runsOn("m2").poll();
        assertThat(findingText(swarm, FindingCode.DATA_LEFT_BEHIND)).contains("on host3");
    }

    @Test
    void doesNotReportMoveAfterScalingOrRenamingHost() {
        swarm.replicas = 2;
        swarm.runsOn("m3", "m2").poll();
        swarm.replicas = 1;
        swarm.runsOn("m3")
                .poll()
                .replaceWithWorker(/* hostNumber= */ 3, "m3", "renamed")
                .poll();
        assertThat(findingText(swarm, FindingCode.DATA_LEFT_BEHIND)).isEmpty();
    }

    /**
     * The service is back on host3, and the task history has no trace of its time on host2. So no operator moved it
     * back: a forced recovery has replaced the state of the leader that had moved it.
     */
    @Test
    void reportsDataWrittenUnderSupersededLeader() {
        swarm.runsOn("m2").poll().runsOn("m3").poll();
        assertThat(findingText(swarm, FindingCode.DATA_LEFT_BEHIND))
                .contains("original data is on host3", "in a volume on host2")
                .doesNotContain("==host2");
    }

    @Test
    void keepsWarningWhileServiceHasOnlyTemporaryPin() {
        String warning = findingText(swarm, FindingCode.SERVICE_NOT_PINNED);
        assertThat(findingText(swarm.forceAndPinToLostHost(), FindingCode.SERVICE_NOT_PINNED))
                .isNotEmpty()
                .isEqualTo(warning);
    }

    @Test
    void doesNotReportWaitingOnceDataHostIsBack() {
        swarm.forceAndPinToLostHost();
        swarm.builder
                .stub(new Query.ListServices(), new ApiReply.NotSent<>())
                .withLeader(NodeBuilder.leader(1), NodeBuilder.worker(3));
        assertThat(findingText(swarm, FindingCode.DATA_HOST_UNAVAILABLE)).isEmpty();
    }

    @Test
    void remindsOfStackFileUntilNextDeployment() {
        swarm.constraints.add("node.hostname==host3");
        swarm.labels.put(SwarmService.UNSAVED_LABEL, "node.hostname==host3");
        assertThat(swarm.pinCandidate().status()).isEqualTo(Status.NOT_IN_STACK_FILE);
        assertThat(DataFindings.of(swarm.builder.world())).noneMatch(Finding::isProblem);
        assertThat(findingText(swarm, FindingCode.PIN_NOT_IN_STACK_FILE)).isEqualTo("""
                Some pins are not in your stack files yet. The next deploy removes them from: db.
                sudo holdfast pin   # prints the constraints to add""");
        assertThat(swarm.advanceSeconds(3600).describePlan(Rules.UNPIN)).isEmpty();

        assertThat(DataFindings.of(swarm.redeploy().poll().builder.world()))
                .extracting(Finding::code)
                .containsExactly(FindingCode.SERVICE_NOT_PINNED);
    }

    @ParameterizedTest
    @CsvSource({
        // node on which db ends up after host3 and host2, expected text
        "m2, on host3",
        "m1, 'on host3, host2'"
    })
    void reportsEveryHostWhereDataWasLeftBehind(String finalNode, String expectedText) {
        moveToHost2AndRestartAgent();
        assertThat(dataLeftBehindAfterRunningOn(finalNode)).contains(expectedText);
    }

    @Test
    void stopsReportingWhenOperatorMovesServiceBack() {
        moveToHost2AndRestartAgent();
        assertThat(dataLeftBehindAfterRunningOn("m3")).isEmpty();
    }

    @Test
    void stopsReportingWhenOperatorAbandonsOldData() {
        moveToHost2AndRestartAgent();
        swarm.labels.put("holdfast.abandon", "host3");
        assertThat(dataLeftBehindAfterRunningOn("m2")).isEmpty();
    }

    @Test
    void reportsInterimDataWhenPinMovesServiceBack() {
        moveToHost2AndRestartAgent();
        swarm.pinnedTo("host3");
        assertThat(dataLeftBehindAfterRunningOn("m3")).contains("on host2");
    }

    private void moveToHost2AndRestartAgent() {
        swarm.runsOn("m2").poll();
        swarm.builder.restartAgent();
    }

    /** Runs db on the node, with its ended task on host2 still in the task history, and returns the finding. */
    private String dataLeftBehindAfterRunningOn(String nodeId) {
        swarm.runsOn(nodeId)
                .addTask("m2", /* desired= */ TaskState.SHUTDOWN, /* state= */ TaskState.SHUTDOWN)
                .poll();
        return findingText(swarm, FindingCode.DATA_LEFT_BEHIND);
    }
}
