package dev.holdfast.swarm.core.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.NodeBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.gate.HeartbeatFactory;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.rules.OwnManagerReport;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a stateful service waits for its host while the Swarm keeps its quorum. In the {@link DataFixture}, the
 * agent runs on the leader host1, and the service db has its volume on host3. An empty plan means that there is none.
 */
class LostHostPinsTest extends LostHostFixture {
    private static final String PIN = "pin db on host3";

    private String plan() {
        return swarm.describePlan(Rules.PIN);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # agent on host3, Docker responds, seconds, expected plan
            # A power failure, a shutdown, and Docker stopping without and with socket activation
            silent,           false,           5,       pin db on host3
            shut down,        false,           1,       pin db on host3
            docker down,      false,           0,       pin db on host3
            docker hangs,     false,           0,       pin db on host3
            # A hiccup
            silent,           false,           4,       ''
            # Only the agent has crashed, is restarting, or cannot use Docker's socket
            silent,           true,            60,      ''
            shut down,        true,            60,      ''
            docker down,      true,            60,      ''
            # A firewall blocks the probe, in the second case of a node that Swarm keeps listing as ready
            healthy,          false,           60,      ''
            silent,           false,           60,      ''
            """)
    void pinsBeforeSwarmMarksTheNodeDown(String agent, boolean dockerResponds, int seconds, String expectedPlan) {
        switch (agent) {
            case "silent" -> swarm.builder.stopReports("a3");
            case "shut down" -> swarm.builder.receiveShutdown("a3");
            case "docker down" -> swarm.managerReports(3, SwarmState.DOCKER_DOWN, Duration.ZERO, Optional.empty());
            case "docker hangs" -> swarm.managerReports(3, SwarmState.HAS_LEADER, LONG, Optional.empty());
            default -> {}
        }
        if (!dockerResponds) {
            openGossipPorts.remove("10.0.0.3");
        }
        swarm.advanceSeconds(seconds);
        assertThat(plan()).isEqualTo(expectedPlan);
    }

    @ParameterizedTest
    @CsvSource({"500, true", "1000, false"})
    void stopsVouchingForContainersThatDockerDoesNotListAfterAnEvent(int millis, boolean reportsContainers) {
        WorldBuilder agent = swarm.builder.advanceClock(Duration.ofMillis(1));
        agent.apply(new Observation.DockerEvent(
                        Query.EventType.DAEMON, agent.world().now()))
                .advanceClock(Duration.ofMillis(millis));
        assertThat(HeartbeatFactory.create("a1", agent.world())
                        .containers()
                        .dataLocations()
                        .isPresent())
                .isEqualTo(reportsContainers);
    }

    @ParameterizedTest
    @CsvSource({"GUARDED, pin db on host3", "MANUAL, pin db on host3", "OBSERVE, would-pin db on host3"})
    void pinsWhenTheNodeIsDownUnlessThePolicyIsObserve(RecoveryPolicy policy, String expectedPlan) {
        swarm.builder.withPolicy(policy);
        loseHost3();
        assertThat(plan()).isEqualTo(expectedPlan);
    }

    @ParameterizedTest
    @CsvSource({"true, ''", "false, pin db on host3"})
    void pinsAfterAnElectionOnlyIfTheHostIsGone(boolean hostIsUp, String expectedPlan) {
        swarm.builder.withDocker(SwarmState.ELECTING);
        if (!hostIsUp) {
            swarm.builder.receiveShutdown("a3");
            openGossipPorts.remove("10.0.0.3");
        }
        swarm.replaceNode(3, node -> node.state(NodeState.UNKNOWN)).poll().advanceSeconds(1);
        assertThat(plan()).isEqualTo(expectedPlan);
    }

    /** Old managers that return together elect a leader, while the other nodes stay with the forced cluster. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # host2's leader, its epoch, host3's node, host3's leader, expected plan
            # A worker names no leader, and a manager names that of the forced cluster
            m2,               1,         UNKNOWN,      ,               pin db on host3
            m2,               1,         UNKNOWN,      m2,             pin db on host3
            # host3 has registered with this side's leader, or is about to
            m2,               1,         READY,        ,               ''
            m2,               1,         UNKNOWN,      m1,             ''
            # After an ordinary election, a report can still name the previous leader
            m2,               0,         UNKNOWN,      ,               ''
            # The forced cluster has no leader that could keep host3
            ,                 1,         UNKNOWN,      ,               ''
            """)
    void pinsAtOnceIfTheHostMayFollowTheOtherSideOfAForcedRecovery(
            String otherLeader, long otherEpoch, NodeState state, String leaderOfHost, String expectedPlan) {
        swarm.builder.receiveReports(reportOf(2, otherLeader, otherEpoch));
        swarm.builder.receiveReports(reportOf(3, leaderOfHost, /* epoch= */ 0));
        swarm.replaceNode(3, node -> node.state(state)).poll().advanceSeconds(1);
        assertThat(plan()).isEqualTo(expectedPlan);
    }

    @Test
    void doesNotMistakeAnUnrelatedSwarmForTheOtherSide() {
        swarm.builder.receiveReports(reportOf(9, "another-cluster", "m9", /* epoch= */ 1));
        swarm.builder.receiveReports(reportOf(3, /* leaderId= */ null, /* epoch= */ 0));
        swarm.replaceNode(3, node -> node.state(NodeState.UNKNOWN)).poll().advanceSeconds(1);
        assertThat(plan()).isEmpty();
    }

    private static Heartbeat reportOf(int hostNumber, String leaderId, long epoch) {
        return reportOf(hostNumber, WorldBuilder.CLUSTER.id(), leaderId, epoch);
    }

    private static Heartbeat reportOf(int hostNumber, String clusterId, String leaderId, long epoch) {
        Heartbeat report =
                WorldBuilder.report(hostNumber, leaderId == null ? SwarmState.WORKER : SwarmState.HAS_LEADER);
        Heartbeat.SwarmStatus usual = report.swarm();
        var status = new Heartbeat.SwarmStatus(
                usual.state(),
                LONG.toMillis(),
                usual.nodeId(),
                usual.nodeAddress(),
                Optional.of(clusterId),
                Optional.ofNullable(leaderId),
                new StateVersion(epoch, usual.stateVersion().index()),
                usual.lastLogIndex());
        return new Heartbeat(
                report.agent(), report.master(), status, report.containers(), report.healing(), report.serving());
    }

    @Test
    void givesTheLeadersAgentAHeadStart() {
        swarm.nodes.set(0, NodeBuilder.manager(1));
        swarm.nodes.set(1, NodeBuilder.leader(2));
        loseHost3();
        assertThat(plan()).startsWith("wait");
        swarm.advanceSeconds(2);
        assertThat(plan()).isEqualTo(PIN);
    }

    /** The request would block, and could delay a forced recovery. */
    @Test
    void sendsNoPinToALeaderThatIsLost() {
        swarm.nodes.set(0, NodeBuilder.manager(1));
        swarm.nodes.set(2, NodeBuilder.leader(3));
        swarm.poll().builder.stopReports("a3");
        openGossipPorts.remove("10.0.0.3");
        swarm.advanceSeconds(10);
        assertThat(plan()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # what has happened, expected plan
            # The host has rebooted during an election, or Docker has restarted between two probes
            election,            pin db on host3
            docker restart,      pin db on host3
            # The task has ended for a reason of its own
            crash,               ''
            update,              ''
            crash loop,          ''
            drain,               ''
            """)
    void pinsTaskThatAHostHasLostInARestart(String event, String expectedPlan) {
        replaceTask("m2", TaskState.READY);
        if (event.equals("docker restart")) {
            swarm.managerReports(3, SwarmState.HAS_LEADER, Duration.ofSeconds(2), Optional.of(Set.of()));
        } else if (!event.equals("crash")) {
            swarm.builder.withDocker(SwarmState.ELECTING);
        }
        switch (event) {
            case "update" -> swarm.updating = true;
            case "drain" -> swarm.setAvailability(3, Availability.DRAIN);
            case "crash loop" ->
                swarm.addTask("m3", TaskState.SHUTDOWN, TaskState.FAILED)
                        .addTask("m3", TaskState.SHUTDOWN, TaskState.FAILED);
            default -> {}
        }
        swarm.poll();
        assertThat(plan()).isEqualTo(expectedPlan);
    }

    /** After a power failure of all hosts, the leader lists the old tasks as running until their nodes report. */
    @ParameterizedTest
    @CsvSource({"true, ''", "false, pin db on host3"})
    void pinsAfterTheAgentsStartOnlyIfTheContainerIsGone(boolean containerRuns, String expectedPlan) {
        swarm.builder.restartAgent();
        swarm.managerReports(3, SwarmState.HAS_LEADER, LONG, Optional.of(containerRuns ? Set.of("db") : Set.of()))
                .poll();
        assertThat(plan()).isEqualTo(expectedPlan);
    }

    @ParameterizedTest
    @CsvSource({"53, ''", "80, ''", "443, ''", "5432, pin db on host3"})
    void letsEntryPointsMove(int port, String expectedPlan) {
        swarm.ports.add(new SwarmService.PublishedPort("tcp", port, /* ingress= */ true));
        loseHost3();
        assertThat(plan()).isEqualTo(expectedPlan);
    }

    @Test
    void letsServiceWithItsOwnVipMove() {
        swarm.labels.put(SwarmService.CLAIM_KEY, "10.0.0.70");
        loseHost3();
        assertThat(plan()).isEmpty();
    }

    @Test
    void ignoresTheOldNodeOfAHostThatHasRejoined() {
        swarm.nodes.add(swarm.nodeDown(3).node(3));
        swarm.replaceWithWorker(3, "m3-rejoined", "host3").runsOn("m3-rejoined").poll();
        assertThat(plan()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # pin,     port, what the deploy says, expected plan
            temporary, 5432, nothing,              pin db on host3
            permanent, 5432, nothing,              pin db on host3
            permanent, 443,  nothing,              pin db on host3
            temporary, 5432, abandon,              ''
            permanent, 443,  abandon,              ''
            temporary, 5432, movable,              ''
            temporary, 5432, exclude,              ''
            permanent, 443,  exclude,              ''
            """)
    void restoresPinThatADeployRemovesWhileTheHostIsAway(String pin, int port, String choice, String expectedPlan) {
        loseHost3OfPinnedService(pin, port);
        assertThat(plan()).isEmpty();

        swarm.redeploy();
        switch (choice) {
            case "abandon" -> swarm.labels.put(SwarmService.ABANDON_LABEL, "host3");
            case "movable" -> swarm.localVolume = false;
            case "exclude" -> swarm.constraints.add("node.hostname!=host3");
            default -> {}
        }
        swarm.poll();
        assertThat(plan()).isEqualTo(expectedPlan);
    }

    @Test
    void restoresPinWhileTheReturnedHostIsStillPaused() {
        loseHost3().applyPin().advanceSeconds(60);
        swarm.managerReports(3, SwarmState.WORKER, LONG, Optional.of(Set.of()))
                .replaceNode(3, NodeBuilder::pausedByHoldfast)
                .poll()
                .advanceSeconds(60);
        swarm.updating = true;
        swarm.redeploy().poll();
        assertThat(plan()).isEqualTo(PIN);
    }

    @Test
    void doesNotRestorePinThatADeployRemovesFromAHealthySwarm() {
        swarm.constraints.add("node.hostname==host3");
        swarm.labels.put(SwarmService.UNSAVED_LABEL, "node.hostname==host3");
        swarm.poll().advanceSeconds(5).redeploy();
        replaceTask("m2", TaskState.READY).poll();
        assertThat(plan()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"0, pin db on host3", "4, pin db on host3", "5, ''", "600, ''"})
    void bringsBackOnlyAServiceThatHasJustStartedElsewhere(int seconds, String expectedPlan) {
        loseHost3().applyPin().advanceSeconds(60).redeploy().poll();
        replaceTask("m2", TaskState.RUNNING).poll().advanceSeconds(seconds);
        assertThat(plan()).isEqualTo(expectedPlan);
    }

    /** The task's timestamp is new in both cases, but this agent cannot tell how long the service has been running. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void doesNotBringBackAServiceThatMovedUnobserved(boolean agentRestarts) {
        loseHost3().builder.advanceClock(Duration.ofSeconds(10));
        if (agentRestarts) {
            swarm.builder.restartAgent();
        }
        replaceTask("m2", TaskState.RUNNING).poll();
        assertThat(plan()).isEmpty();
    }

    @Test
    void restoresPinOfAServiceThatWasBroughtBackBefore() {
        loseHost3();
        replaceTask("m2", TaskState.RUNNING).poll().applyPin();
        swarm.removeTasks()
                .addTask("m3", TaskState.SHUTDOWN, TaskState.FAILED)
                .addTask("m2", TaskState.SHUTDOWN, TaskState.SHUTDOWN)
                .addTask(/* nodeId= */ null, TaskState.RUNNING, TaskState.PENDING);
        swarm.poll().advanceSeconds(60).redeploy().poll().advanceSeconds(10);
        assertThat(plan()).isEqualTo(PIN);
    }

    @Test
    void removesThePinOnceTheServiceRunsOnItsHostAgain() {
        loseHost3().applyPin().advanceSeconds(120);
        assertThat(swarm.describePlan(Rules.UNPIN)).isEmpty();

        swarm.nodes.set(2, NodeBuilder.manager(3));
        swarm.managerReports(3, SwarmState.HAS_LEADER, LONG, Optional.of(Set.of("db")))
                .runsOn("m3")
                .poll()
                .advanceSeconds(16);
        assertThat(swarm.describePlan(Rules.UNPIN)).isEqualTo("unpin db on host3");

        swarm.redeploy().poll();
        assertThat(plan()).isEmpty();
    }

    @Test
    void keepsAPinThatIsAboutToBeRemovedIfTheHostShutsDown() {
        swarm.pinnedTo("host3").poll().advanceSeconds(299).builder.receiveShutdown("a3");
        openGossipPorts.remove("10.0.0.3");
        swarm.advanceSeconds(2);
        assertThat(swarm.describePlan(Rules.UNPIN)).isEmpty();
    }

    @Test
    void removesThePinOfAWaitingServiceThatIsLabeledMovable() {
        loseHost3().applyPin().advanceSeconds(60);
        swarm.labels.put(SwarmService.DATA_LABEL, "movable");
        swarm.localVolume = false;
        swarm.poll().advanceSeconds(16);
        assertThat(swarm.describePlan(Rules.UNPIN)).isEqualTo("unpin db on host3");
    }

    /** A job with a long restart delay hardly ever runs, but its next task waits on the host. */
    @Test
    void removesThePinOfAJobThatWaitsOnItsHostAgain() {
        swarm.periodic = true;
        swarm.poll();
        loseHost3().applyPin().advanceSeconds(120);
        assertThat(swarm.describePlan(Rules.UNPIN)).isEmpty();

        swarm.nodes.set(2, NodeBuilder.manager(3));
        swarm.managerReports(3, SwarmState.HAS_LEADER, LONG, Optional.of(Set.of()));
        swarm.removeTasks()
                .addTask("m3", TaskState.SHUTDOWN, TaskState.COMPLETE)
                .addTask("m3", TaskState.READY, TaskState.WAITING)
                .poll()
                .advanceSeconds(16);
        assertThat(swarm.describePlan(Rules.UNPIN)).isEqualTo("unpin db on host3");

        swarm.redeploy().poll();
        assertThat(plan()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"443, false", "5432, true"})
    void comparesSidesOfAQuarantineOnlyByServicesThatWaitForTheirHost(int port, boolean isCompared) {
        swarm.ports.add(new SwarmService.PublishedPort("tcp", port, /* ingress= */ true));
        assertThat(OwnManagerReport.statefulServices(swarm.poll().builder.world())
                        .containsKey("db"))
                .isEqualTo(isCompared);
    }

    @ParameterizedTest
    @CsvSource({"false, host3", "true, ''"})
    void comparesSidesOfAQuarantineByTheLastHostOfAnIdleServiceButNotOfAJob(boolean isJob, String hosts) {
        swarm.oneShot = isJob;
        swarm.runsOn("m3").poll();
        swarm.removeTasks().addTask("m3", TaskState.SHUTDOWN, TaskState.SHUTDOWN);
        var replicas =
                OwnManagerReport.statefulServices(swarm.poll().builder.world()).get("db");
        assertThat(String.join(" ", replicas.hosts())).isEqualTo(hosts);
    }
}
