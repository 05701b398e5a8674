package dev.holdfast.swarm.core.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests which services count as stopped after the Swarm has lost its leader, and whether a new leader would
 * help. In the {@link Shop}, the agent runs on host1 (node m1), web runs on m1 and m2, and db runs only on m3.
 */
class OutageTest {
    private final Shop swarm = new Shop();

    @BeforeEach
    void makeDbStateless() {
        swarm.data = false;
    }

    @Test
    void countsServiceAsStoppedOnlyIfAllItsNodesAreLost() {
        Outage outage = swarm.look().lose().outage();
        assertThat(outage.known()).isTrue();
        assertThat(outage.missing()).containsExactly("db");
        assertThat(outage.running()).isEqualTo(1);
        assertThat(outage.here()).isEqualTo(1);
        assertThat(outage.expectedBack()).isEmpty();
        assertThat(outage.unschedulable()).isEmpty();
        assertThat(outage.dispensable()).isEmpty();
        assertThat(swarm.outage().text()).contains("without a running task: db", "stop 1 container here");
        assertThat(swarm.answer("m3").outage().running()).isEqualTo(2);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(textBlock = """
        # case,                                  reporting host, claimed node, running, reachable, needs leader
        only the agent of db's host answers,     3,              m3,           ,        ,          false
        db has moved,                            2,              m2,           db,      ,          false
        db's host has rebooted,                  3,              m3,           web,     ,          true
        db has crashed,                          3,              m3,           web,     m3,        true
        another host does not run db,            2,              m2,           web,     m3,        false
        a forged report cannot mark db stopped,  2,              m3,           web,     m3,        false
        a forged report cannot revive db's node, 2,              m3,           web,     ,          false
        """)
    void usesServicesReportedByPeerAgents(
            String name,
            int reportingHost,
            String nodeId,
            String runningService,
            String reachableNode,
            boolean needsLeader) {
        swarm.constraints.add("node.id!=m1");
        swarm.look().loseLeaderButReach(reachableNode);
        if (runningService == null) {
            swarm.agentReports(reportingHost, nodeId);
        } else {
            swarm.agentReportsRunning(reportingHost, nodeId, runningService);
        }
        assertThat(swarm.outage().needsLeader()).as(name).isEqualTo(needsLeader);
    }

    @ParameterizedTest
    @CsvSource({"db,", "web, m3"})
    void countsServiceAsRunningForThirtySecondsAfterLastEvidence(String reportedService, String reachableNode) {
        swarm.look().agentReportsRunning(2, "m2", reportedService).loseLeaderButReach(reachableNode);
        swarm.scene.silent("a2").tick(Duration.ofSeconds(29));
        assertThat(swarm.answer().outage().needsLeader()).isFalse();
        swarm.scene.tick(Duration.ofSeconds(1));
        assertThat(swarm.outage().needsLeader()).isTrue();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
        # constraint of db,  host, availability, reachable,   needs leader
        node.id==m3,         1,    active,       m2,          false
        node.id!=m1,         1,    active,       ,            false
        node.id!=m1,         1,    active,       m2,          true
        node.id!=m2,         1,    active,       ,            true
        node.ip==10.0.0.0/8, 1,    active,       ,            true
        node.id!=m1,         2,    drain,        m2,          false
        node.id!=m1,         2,    pause,        m2,          false
        node.id!=none,       1,    pause,        ,            false
        node.id!=none,       1,    drain,        m2,          true
        node.id!=none,       3,    pause,        ,            true
        node.id==m3,         3,    pause,        m2,          false
        """)
    void needsLeaderOnlyIfSurvivingNodeCanRunService(
            String constraint, int host, String availability, String reachableNode, boolean needsLeader) {
        swarm.constraints.add(constraint);
        swarm.availability(host, availability).look().loseLeaderButReach(reachableNode);
        assertThat(swarm.outage().needsLeader()).isEqualTo(needsLeader);
    }

    @ParameterizedTest
    @CsvSource({
        "true, false, true, a leader could not start db",
        "false, true, true, a leader could not start db",
        "false, false, false, 'not essential: db'"
    })
    void needsNoLeaderForUnschedulableOrNonEssentialService(
            boolean oneShot, boolean hasVolume, String essential, String expectedText) {
        swarm.oneShot = oneShot;
        swarm.data = hasVolume;
        swarm.labels.put("holdfast.essential", essential);
        assertThat(swarm.look().loseLeaderButReach("m2").outage().needsLeader()).isFalse();
        assertThat(swarm.outage().text()).contains("without a running task: db", expectedText);
    }

    @Test
    void needsLeaderIfServiceStoppedOnReachableDataHost() {
        swarm.data = true;
        swarm.look().loseLeaderButReach("m3").agentReportsRunning(3, "m3");
        assertThat(swarm.outage().needsLeader()).isTrue();
    }

    @Test
    void expectsRecentlyDrainedOrShutDownManagerBack() {
        // Polling only the node list is enough for the agent to persist the drain.
        swarm.look().availability(2, "drain");
        swarm.scene.leader(swarm.nodes.toArray(SwarmNode[]::new));
        Moment now = swarm.lose().scene.world().now();
        var shutDownPeer =
                Hosts.Host.of(Scene.report(3, SwarmState.NO_LEADER, null), now).leaves(now);
        swarm.scene.tell(new Observation.Tick(now, new Hosts(false, 3, List.of(shutDownPeer), Set.of("a3"), Map.of())));
        assertThat(swarm.outage().expectedBack()).containsExactly("10.0.0.2 was drained", "10.0.0.3 was shut down");
        assertThat(swarm.answer("m2", "m3").outage().expectedBack()).isEmpty();
        swarm.scene.tick(Duration.ofHours(1));
        assertThat(swarm.look().lose().outage().expectedBack())
                .as("a drain that is an hour old counts as permanent")
                .isEmpty();
    }

    @Test
    void reportsUnknownWithoutSavedTasksOrContainerList() {
        assertThat(swarm.lose().outage().known()).isFalse();
        assertThat(DataCheck.ofForce(swarm.scene.world()).reason()).isEqualTo(Reason.DATA_UNKNOWN);
        swarm.look().lose();
        swarm.scene.fact(new Question.Containers(), new ApiReply.NotAsked<>());
        assertThat(swarm.outage().text()).contains("not known", "would stop the service containers here");
    }

    @Test
    void keepsLastPlacementIfListingServicesFails() {
        swarm.look();
        swarm.scene.fact(new Question.Services(), new ApiReply.NotAsked<>());
        assertThat(swarm.lose().outage().missing()).containsExactly("db");
    }

    @Test
    void doesNotCountServiceWhoseNodeWasRemoved() {
        swarm.look().removeTasks();
        swarm.nodes.removeLast();
        assertThat(swarm.look().lose().outage().missing()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"m3, false, true", "m3, true, false", "m2, false, false", "m1, false, false"})
    void countsTaskStartingOnLostNodeUnlessItFailedRecently(
            String nodeId, boolean previousTaskFailed, boolean needsLeader) {
        swarm.removeTasks()
                .task(1, nodeId, "shutdown", previousTaskFailed ? "failed" : "shutdown")
                .task(1, nodeId, "running", "starting");
        assertThat(swarm.look().loseLeaderButReach("m2").outage().needsLeader()).isEqualTo(needsLeader);
    }

    @ParameterizedTest
    @CsvSource({"1, true", "11, false"})
    void needsNoLeaderIfPreviousLeaderFailedToReplaceTaskForTenMinutes(int minutes, boolean needsLeader) {
        swarm.look().removeTasks().down(3).look();
        swarm.scene.tick(Duration.ofMinutes(minutes));
        assertThat(swarm.look().lose().outage().needsLeader()).isEqualTo(needsLeader);
    }
}
