package dev.holdfast.swarm.core.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.ForceFixtures;
import dev.holdfast.swarm.core.NodeBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.ManagerReportBuilder;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the life cycle of a pin, the temporary placement constraint that keeps a service on the host with its data
 * after a forced recovery. In the {@link DataFixture}, the agent runs on host1 (node m1), and the service db has its
 * volume on host3 (node m3).
 *
 * <p>A chain of calls is a sequence of events among three managers. Each {@code poll()} shows the agent the Swarm as
 * it is at that point. {@code loseLeader()} loses both other nodes. Each test starts after a first poll. An empty plan
 * means that there is none.
 */
class PinsTest {
    /** How long the agent keeps its own pin after the pin is no longer needed. */
    private static final int OWN_PIN_GRACE_SECONDS = 15;
    /** The same delay for a pin that another agent has added. */
    private static final int FOREIGN_PIN_GRACE_SECONDS = 300;
    /** Longer than the agent waits for an old task without data. */
    private static final int LONG_WAIT_SECONDS = 90;

    private static final int BEYOND_ALL_TIMEOUTS_SECONDS = 900;

    private final DataFixture swarm = new DataFixture().poll();

    @Test
    void doesNotPinInHealthySwarm() {
        assertThat(swarm.describePlan(Rules.PIN)).isEmpty();
    }

    @Test
    void neverRemovesUsersOwnConstraint() {
        swarm.constraints.add("node.hostname == host3");

        swarm.poll().advanceSeconds(BEYOND_ALL_TIMEOUTS_SECONDS);
        assertThat(swarm.describePlan(Rules.UNPIN)).isEmpty();
    }

    /** Even a failed forced recovery may have stopped tasks. Only a canceled one never reached Docker. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # result of the force, expected plan
            SUCCESS,               pin db on host3
            UNKNOWN,               pin db on host3
            FAILURE,               pin db on host3
            CANCELED,              would-pin db on host3
            """)
    void pinsAfterForceEvenAfterAgentRestartAndUnderObservePolicy(Result result, String expectedPlan) {
        swarm.loseLeader().force(result);
        swarm.builder.restartAgent().withPolicy(RecoveryPolicy.OBSERVE);
        swarm.poll();
        assertThat(swarm.describePlan(Rules.PIN)).isEqualTo(expectedPlan);
    }

    /** The service may have been taking writes on its new host for as long as the agent was away. */
    @ParameterizedTest
    @ValueSource(ints = {15, 60, 600})
    void keepsServiceThatMovedAfterForceWithItsNewData(int secondsSinceForce) {
        swarm.loseLeader().force(Result.SUCCESS);
        swarm.builder.advanceClock(Duration.ofSeconds(secondsSinceForce)).restartAgent();
        swarm.runsOn("m1").poll();
        assertThat(swarm.describePlan(Rules.PIN)).isEqualTo("pin db on host1");
    }

    /**
     * Swarm may have moved the service for an unrelated reason, and the service has since written to its new volume.
     */
    @ParameterizedTest
    @CsvSource({"m3", "m1"})
    void doesNotMoveServiceBackIfResultOfForceIsUnknown(String originalNode) {
        swarm.runsOn(originalNode).poll().loseLeader().force(Result.UNKNOWN);
        swarm.builder.advanceClock(Duration.ofMinutes(2)).restartAgent();
        swarm.nodes.set(0, NodeBuilder.manager(1));
        swarm.nodes.set(1, NodeBuilder.leader(2));
        swarm.runsOn("m2").poll();
        assertThat(swarm.describePlan(Rules.PIN)).isEqualTo("pin db on host2");
    }

    @Test
    void doesNotRestorePinOfWatchdogThatAnotherManagerHasRemoved() {
        swarm.runsOn("m1")
                .poll()
                .loseLeader()
                .force(Result.SUCCESS)
                .pinnedTo("host1")
                .poll();
        var restart = new Operation.RestartDocker(Set.of(), List.of(), /* daemonRunId= */ Optional.empty());
        swarm.builder.recordAction(new Plan.Act(restart, Reason.RECOVERING, RequiredPolicy.ANY), Result.SUCCESS);
        swarm.poll().advanceSeconds(360);

        swarm.redeploy().poll();

        assertThat(swarm.describePlan(Rules.PIN)).isEmpty();
    }

    @Test
    void prefersCurrentTaskListOverSavedPlacement() {
        swarm.loseLeader().runsOn("m2").force(Result.SUCCESS).poll();
        assertThat(swarm.describePlan(Rules.PIN)).isEqualTo("pin db on host2");
    }

    @Test
    void keepsServiceThatMovedWhileAgentWasStoppedWithItsNewData() {
        swarm.runsOn("m1").poll().loseLeader();
        swarm.runsOn("m3").force(Result.SUCCESS);
        swarm.builder
                .withLeader(swarm.nodes.toArray(SwarmNode[]::new))
                .stub(new Query.ListServices(), new ApiReply.NotSent<>());
        assertThat(swarm.describePlan(Rules.PIN)).isEmpty();

        swarm.poll();
        assertThat(swarm.describePlan(Rules.PIN)).isEqualTo("pin db on host3");
    }

    @Test
    void unpinsOnlyWhenServiceRunsOnFullyRejoinedHost() {
        swarm.forceAndPinToLostHost().advanceSeconds(BEYOND_ALL_TIMEOUTS_SECONDS);
        assertThat(swarm.describePlan(Rules.UNPIN)).isEmpty();

        // host3 returns and runs db, but its coming rejoin will stop the task again.
        swarm.managerOutsideRaft(3).runsOn("m3").poll();
        swarm.advanceSeconds(60);
        assertThat(swarm.describePlan(Rules.UNPIN))
                .as("host3 still has to rejoin")
                .isEmpty();

        // host3 rejoins under a new node ID, and its old entry stays in the list.
        SwarmNode oldEntry = swarm.nodeDown(3).node(3);
        swarm.nodes.add(oldEntry);
        swarm.replaceWithWorker(/* hostNumber= */ 3, "m3-rejoined", "host3")
                .runsOn("m3-rejoined")
                .poll();
        swarm.advanceSeconds(OWN_PIN_GRACE_SECONDS);
        assertThat(swarm.describePlan(Rules.UNPIN)).isEqualTo("unpin db on host3");

        // Once removed, the pin is not restored.
        swarm.builder.recordAction((Plan.Act) swarm.builder.plan(Rules.UNPIN), Result.SUCCESS);
        swarm.redeploy().poll();

        swarm.removeTasks().poll();
        assertThat(swarm.describePlan(Rules.PIN)).isEmpty();
    }

    @Test
    void removesOtherManagersPinAfterFiveMinutesUnlessServiceIsUpdating() {
        swarm.pinnedTo("host3").poll().advanceSeconds(FOREIGN_PIN_GRACE_SECONDS - 10);
        assertThat(swarm.describePlan(Rules.UNPIN)).startsWith("wait");

        swarm.advanceSeconds(10);
        assertThat(swarm.describePlan(Rules.UNPIN)).isEqualTo("unpin db on host3");

        swarm.updating = true;
        swarm.poll();
        assertThat(swarm.describePlan(Rules.UNPIN)).isEmpty();
    }

    /** Both sides of a split-brain can pin a service. Only the host that forced knows when its task has settled. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # this host has just forced, seconds since host2 forced, its agent still runs, expected plan after 90 s
            false,                       60,                         true,                 wait
            false,                       60,                         false,                wait
            false,                       3600,                       false,                unpin db on host3
            true,                        0,                          true,                 wait
            true,                        600,                        false,                unpin db on host3
            """)
    void leavesOwnPinToHostThatForcedLast(boolean forcedHere, int otherForceAge, boolean reports, String expectedPlan) {
        Operation pin = new Operation.Pin(DataSafety.pinsForForce(swarm.builder.world()));
        if (forcedHere) {
            swarm.builder.recordAction(ForceFixtures.forceOnHost1(Set.of(), List.of()), Result.SUCCESS);
        }
        swarm.builder.recordAction(new Plan.Act(pin, Reason.PIN_NEEDED, RequiredPolicy.ANY), Result.SUCCESS);
        swarm.builder.advanceClock(Duration.ofSeconds(1));
        swarm.builder.receiveReports(new ManagerReportBuilder(2)
                .leader("m1")
                .forcedSecondsAgo(otherForceAge)
                .build());
        if (!reports) {
            swarm.builder.stopReports("a2");
        }

        swarm.pinnedTo("host3").poll().advanceSeconds(LONG_WAIT_SECONDS);
        assertThat(swarm.describePlan(Rules.UNPIN)).startsWith(expectedPlan);

        swarm.advanceSeconds(FOREIGN_PIN_GRACE_SECONDS);
        assertThat(swarm.describePlan(Rules.UNPIN)).isEqualTo("unpin db on host3");
    }

    @Test
    void removesOwnPinOfMovableServiceAlthoughAnotherHostHasForced() {
        Operation pin = new Operation.Pin(DataSafety.pinsForForce(swarm.builder.world()));
        swarm.builder
                .recordAction(new Plan.Act(pin, Reason.PIN_NEEDED, RequiredPolicy.ANY), Result.SUCCESS)
                .receiveReports(new ManagerReportBuilder(2)
                        .leader("m1")
                        .forcedSecondsAgo(60)
                        .build());
        swarm.labels.put("holdfast.data", "movable");

        swarm.pinnedTo("host3").poll().advanceSeconds(LONG_WAIT_SECONDS);
        assertThat(swarm.describePlan(Rules.UNPIN)).isEqualTo("unpin db on host3");
    }

    @Test
    void restoresPinRemovedByDeployUnlessServiceHasMoved() {
        swarm.forceAndPinToLostHost()
                .advanceSeconds(BEYOND_ALL_TIMEOUTS_SECONDS)
                .redeploy()
                .poll();
        assertThat(swarm.describePlan(Rules.PIN)).isEqualTo("pin db on host3");

        swarm.runsOn("m1").poll().advanceSeconds(5);
        assertThat(swarm.describePlan(Rules.PIN)).isEmpty();
    }

    /** An operator removes only the constraint, whereas a deploy removes the pin's label too. */
    @Test
    void doesNotRestorePinRemovedByOperator() {
        swarm.forceAndPinToLostHost();
        swarm.constraints.clear();
        swarm.poll();
        assertThat(swarm.describePlan(Rules.PIN)).isEmpty();

        // With this label, the operator abandons the data on host3.
        swarm.labels.put("holdfast.abandon", "host3");
        swarm.runsOn("m1").poll();
        assertThat(swarm.describePlan(Rules.PIN)).isEmpty();
    }

    @Test
    void pinsServicesBeforeAllowingNodeToLeave() {
        swarm.managerOutsideRaft(3).poll().agentReports(/* hostNumber= */ 3, "m3");
        assertThat(swarm.describePlan(Rules.PIN)).isEmpty();

        // host3 asks to leave and rejoin. The check objects until db is pinned.
        swarm.builder.apply(new Observation.PeerRequested("a3", new PeerRequest.Readmit("m3", "proof")));
        assertThat(DataSafety.checkLeave(swarm.builder.world(), "m3")).isPresent();
        assertThat(DataSafety.checkLeave(swarm.applyPin().builder.world(), "m3"))
                .isEmpty();
    }

    /** If a returning node got a new task while its old one still runs, two tasks would write to one volume. */
    @Test
    void keepsLostNodeDrainedUntilItsOldTasksHaveEnded() {
        swarm.constraints.add("node.hostname==host3");
        swarm.nodeDown(3)
                .removeTasks()
                .addTask("m3", /* desired= */ TaskState.SHUTDOWN, /* state= */ TaskState.RUNNING)
                .poll();
        assertThat(swarm.describePlan(Rules.HOLD)).as("without a force").isEqualTo("pause host3");

        swarm.loseLeader().force(Result.SUCCESS).poll();
        assertThat(swarm.describePlan(Rules.HOLD)).isEqualTo("drain host2, host3");

        // Both nodes carry the label that marks Holdfast's drain, and host3 returns.
        swarm.replaceNode(2, node -> node.state(NodeState.DOWN).drainedByHoldfast());
        swarm.replaceNode(3, node -> node.role(NodeRole.MANAGER).version(12).drainedByHoldfast());
        swarm.poll().advanceSeconds(LONG_WAIT_SECONDS);
        assertThat(swarm.describePlan(Rules.HOLD)).startsWith("wait");

        // The leader no longer lists the old task, but host3's agent still reports it.
        swarm.removeTasks()
                .poll()
                .agentReportsRunning(/* hostNumber= */ 3, "m3", "db")
                .advanceSeconds(LONG_WAIT_SECONDS + 1);
        assertThat(swarm.describePlan(Rules.HOLD)).startsWith("wait");

        // The old task has ended.
        swarm.agentReportsRunning(/* hostNumber= */ 3, "m3", "web").advanceSeconds(LONG_WAIT_SECONDS);
        assertThat(swarm.describePlan(Rules.HOLD)).isEqualTo("activate host3");
    }

    /** An agent that has just started cannot trust its saved placement, so it waits briefly for the list. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void pinsLocalServicesWithoutServiceList(boolean agentRestarts) {
        swarm.runsOn("m1").poll().builder.withDocker(SwarmState.NO_LEADER);
        swarm.force(agentRestarts ? Result.UNKNOWN : Result.SUCCESS);
        if (agentRestarts) {
            swarm.builder.restartAgent().advanceClock(Duration.ofSeconds(2));
        }
        swarm.builder
                .withLeader(swarm.nodes.toArray(SwarmNode[]::new))
                .stub(new Query.ListServices(), new ApiReply.NotSent<>());
        assertThat(swarm.describePlan(Rules.PIN)).isEqualTo("pin db on host1");

        swarm.applyPin();
        assertThat(swarm.describePlan(Rules.PIN)).isEmpty();
    }

    /** The fast polling is brief: it still applies 4 s after a container event, but no longer after 8 s. */
    @Test
    void pollsContainersMoreOftenAfterEvent() {
        WorldBuilder builder = swarm.builder.apply(new Observation.DockerEvent(
                Query.EventType.CONTAINER, swarm.builder.world().now()));
        assertThat(builder.runSeconds(4).runRound().pollIntervals())
                .containsEntry(new Query.ListTaskContainers().key(), Duration.ofSeconds(2));
        assertThat(builder.runSeconds(4).runRound().pollIntervals())
                .containsEntry(new Query.ListTaskContainers().key(), Duration.ofMinutes(1));
    }
}
