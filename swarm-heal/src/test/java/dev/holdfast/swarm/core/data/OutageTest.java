package dev.holdfast.swarm.core.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.Query;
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
 * help. In the {@link DataFixture}, the agent runs on host1 (node m1), web runs on m1 and m2, and db runs only on m3.
 *
 * <p>A chain of calls is a sequence of events among three managers. Each {@code poll()} shows the agent the Swarm as
 * it is at that point. {@code loseLeader()} loses both other nodes. In the tables, the constraint {@code
 * node.id!=none} allows every node, and an empty cell means "none".
 */
class OutageTest {
    private final DataFixture swarm = new DataFixture();

    /** Without a volume, a leader could start db on any node that its constraints allow. */
    @BeforeEach
    void makeDbStateless() {
        swarm.localVolume = false;
    }

    @Test
    void countsServiceAsStoppedOnlyIfAllItsNodesAreLost() {
        Outage outage = swarm.poll().loseLeader().outage();
        assertThat(outage.known()).isTrue();
        assertThat(outage.stoppedServices()).containsExactly("db");
        assertThat(outage.degradedServices()).containsExactly("web");
        assertThat(outage.runningServices()).isEqualTo(1);
        assertThat(outage.localContainers()).hasValue(1);
        assertThat(outage.expectedBack()).isEmpty();
        assertThat(outage.unschedulable()).isEmpty();
        assertThat(outage.nonEssential()).isEmpty();
        assertThat(swarm.outage().describe())
                .contains("without a running task: db", "stop 1 container and restart Docker");

        swarm.reachable("m3");
        assertThat(swarm.outage().runningServices()).isEqualTo(2);
        swarm.reachable("m2");
        assertThat(swarm.outage().degradedServices()).isEmpty();
    }

    /**
     * Here db may not run on m1, so a leader helps only if db has stopped and m2 or m3 is alive. A report is forged if
     * host2 claims to be m3. An empty "running" cell is a report without a list of services.
     */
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
        swarm.poll().loseLeaderButReach(reachableNode);
        if (runningService == null) {
            swarm.agentReports(reportingHost, nodeId);
        } else {
            swarm.agentReportsRunning(reportingHost, nodeId, runningService);
        }
        assertThat(swarm.outage().needsLeader()).as(name).isEqualTo(needsLeader);
    }

    /** The evidence is a report that db runs (first row), or a reply from db's node (second row). */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # service that host2 reports, reachable node
            db,
            web,                          m3
            """)
    void countsServiceAsRunningForThirtySecondsAfterLastEvidence(String reportedService, String reachableNode) {
        swarm.poll()
                .agentReportsRunning(/* hostNumber= */ 2, "m2", reportedService)
                .loseLeaderButReach(reachableNode);
        swarm.builder.stopReports("a2").advanceClock(Duration.ofSeconds(29));
        swarm.noNodeReachable();
        assertThat(swarm.outage().needsLeader()).isFalse();

        swarm.builder.advanceClock(Duration.ofSeconds(1));
        assertThat(swarm.outage().needsLeader()).isTrue();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
        # constraint of db,  host, availability, reachable,   needs leader
        node.id==m3,         1,    ACTIVE,       m2,          false
        node.id!=m1,         1,    ACTIVE,       ,            false
        node.id!=m1,         1,    ACTIVE,       m2,          true
        node.id!=m2,         1,    ACTIVE,       ,            true
        node.ip==10.0.0.0/8, 1,    ACTIVE,       ,            true
        node.id!=m1,         2,    DRAIN,        m2,          false
        node.id!=m1,         2,    PAUSE,        m2,          false
        node.id!=none,       1,    PAUSE,        ,            false
        node.id!=none,       1,    DRAIN,        m2,          true
        node.id!=none,       3,    PAUSE,        ,            true
        node.id==m3,         3,    PAUSE,        m2,          false
        """)
    void needsLeaderOnlyIfSurvivingNodeCanRunService(
            String constraint, int host, Availability availability, String reachableNode, boolean needsLeader) {
        // The availability applies to the given host. Host1 always survives, as does the reachable node.
        swarm.constraints.add(constraint);
        swarm.setAvailability(host, availability).poll().loseLeaderButReach(reachableNode);
        assertThat(swarm.outage().needsLeader()).isEqualTo(needsLeader);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # restart policy is "none", has a volume on the lost host, essential, expected text
            true,                       false,                         true,      a recovery would not restore db
            false,                      true,                          true,      a recovery would not restore db
            false,                      false,                         false,     'not essential: db'
            """)
    void needsNoLeaderForUnschedulableOrNonEssentialService(
            boolean oneShot, boolean hasVolume, String essential, String expectedText) {
        swarm.oneShot = oneShot;
        swarm.localVolume = hasVolume;
        swarm.labels.put("holdfast.essential", essential);
        swarm.poll().loseLeaderButReach("m2");
        assertThat(swarm.outage().needsLeader()).isFalse();
        assertThat(swarm.outage().describe()).contains("without a running task: db", expectedText);
    }

    @Test
    void needsLeaderIfServiceStoppedOnReachableDataHost() {
        swarm.localVolume = true;
        // host3 is alive, and reports that it runs no services.
        swarm.poll().loseLeaderButReach("m3").agentReportsRunning(/* hostNumber= */ 3, "m3");
        assertThat(swarm.outage().needsLeader()).isTrue();
    }

    @Test
    void expectsRecentlyDrainedOrShutDownManagerBack() {
        // Polling only the node list is enough for the agent to persist the drain.
        swarm.poll().setAvailability(/* hostNumber= */ 2, Availability.DRAIN);
        swarm.builder.withLeader(swarm.nodes.toArray(SwarmNode[]::new));
        Timestamp now = swarm.loseLeader().builder.world().now();
        var shutDownPeer = KnownPeers.Peer.of(WorldBuilder.report(3, SwarmState.NO_LEADER), now)
                .withShutdown(now);
        swarm.builder.apply(new Observation.Tick(
                now,
                new KnownPeers(
                        /* channelDisabled= */ false,
                        /* memberCount= */ 3,
                        List.of(shutDownPeer),
                        Set.of("a3"),
                        /* byAddress= */ Map.of())));
        assertThat(swarm.outage().expectedBack()).containsExactly("10.0.0.2 was drained", "10.0.0.3 was shut down");

        swarm.reachable("m2", "m3");
        assertThat(swarm.outage().expectedBack()).isEmpty();

        swarm.builder.advanceClock(Duration.ofHours(1));
        swarm.poll().loseLeader();
        assertThat(swarm.outage().expectedBack())
                .as("a drain that is an hour old counts as permanent")
                .isEmpty();
    }

    @Test
    void reportsUnknownWithoutSavedTasks() {
        // The agent has never polled the tasks.
        swarm.loseLeader();
        assertThat(swarm.outage().known()).isFalse();
        assertThat(DataSafety.checkForce(swarm.builder.world()))
                .map(Plan::reason)
                .hasValue(Reason.DATA_UNKNOWN);
    }

    @Test
    void reportsUnknownWithoutContainerList() {
        swarm.poll().loseLeader();
        swarm.builder.stub(new Query.ListTaskContainers(), new ApiReply.NotSent<>());
        assertThat(swarm.outage().describe())
                .contains("not known", "would stop the service containers and restart Docker");
    }

    @Test
    void keepsLastPlacementIfListingServicesFails() {
        swarm.poll();
        swarm.builder.stub(new Query.ListServices(), new ApiReply.NotSent<>());
        swarm.loseLeader();
        assertThat(swarm.outage().stoppedServices()).containsExactly("db");
    }

    @Test
    void doesNotCountServiceWhoseNodeWasRemoved() {
        swarm.poll().removeTasks();
        swarm.nodes.remove(swarm.node(3));
        swarm.poll().loseLeader();
        assertThat(swarm.outage().stoppedServices()).isEmpty();
    }

    /** A surviving node starts its task without a leader, and a leader does not help a service that keeps crashing. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # node of the starting task (only m3 is lost), previous task failed, needs leader
            m3,                                            false,                true
            m3,                                            true,                 false
            m2,                                            false,                false
            m1,                                            false,                false
            """)
    void countsTaskStartingOnLostNodeUnlessItFailedRecently(
            String nodeId, boolean previousTaskFailed, boolean needsLeader) {
        swarm.removeTasks()
                .addTask(
                        nodeId,
                        /* desired= */ TaskState.SHUTDOWN,
                        /* state= */ previousTaskFailed ? TaskState.FAILED : TaskState.SHUTDOWN)
                .addTask(nodeId, /* desired= */ TaskState.RUNNING, /* state= */ TaskState.STARTING);
        swarm.poll().loseLeaderButReach("m2");
        assertThat(swarm.outage().needsLeader()).isEqualTo(needsLeader);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # minutes without a task, needs leader
            1,                        true
            11,                       false
            """)
    void needsNoLeaderIfPreviousLeaderFailedToReplaceTaskForTenMinutes(int minutes, boolean needsLeader) {
        swarm.poll().removeTasks().nodeDown(3).poll();
        swarm.builder.advanceClock(Duration.ofMinutes(minutes));
        swarm.poll().loseLeader();
        assertThat(swarm.outage().needsLeader()).isEqualTo(needsLeader);
    }
}
