package dev.holdfast.agent.findings.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.findings.RootCauses;
import dev.holdfast.swarm.core.ServiceBuilder;
import dev.holdfast.swarm.core.TaskBuilder;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.SharedVolume;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.gate.HeartbeatFactory;
import dev.holdfast.swarm.core.rules.ManagerReportBuilder;
import dev.holdfast.swarm.core.rules.NodeReturnFixture;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that what Holdfast leaves to the operator when a node returns is reported, with a safe remedy. */
class NodeReturnFindingsTest extends NodeReturnFixture {
    @Test
    void leavesTheDrainForAnOutdatedTaskToTheOperatorUnderObservePolicy() {
        host.tasks.set(1, oldTask().slot(0).build());
        deploy(database().replicas(ServiceBuilder.GLOBAL));
        updateDuringPause();

        assertThat(host.switchToObservePolicy().runSeconds(600).actionLog()).isEqualTo("pause host4");
        assertThat(findings(FindingCode.REPAIR_BLOCKED)).hasSize(1);
        assertThat(host.builder.plan(Rules.HOLD).explanation())
                .isEqualTo(
                        "a node needs to be drained, but Holdfast cannot do that safely (the observe policy does not allow Holdfast to stop tasks;"
                                + " host4 stays paused until you use docker stop on that host to stop the container of the global service that was updated during the pause)");
        assertThat(endOldTask().runSeconds(2).actionLog()).isEqualTo(PAUSED_AND_ACTIVATED);
    }

    @Test
    void onlyWarnsUnderObservePolicy() {
        host.switchToObservePolicy();

        assertThat(markDown().runSeconds(30).actionLog()).isEmpty();
        assertThat(findings(FindingCode.NODE_RETURN_UNPROTECTED))
                .map(Finding::text)
                .containsExactly(
                        "When host4 returns, two tasks may share a volume. These services may still be running on it: db. Holdfast does not pause the node, because the policy is observe.");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # second peer, expected findings
            # A node with an agent, and one without
            10.0.0.3,      1
            192.0.2.2,     1
            # This host, at either of its addresses
            10.0.0.1,      0
            192.0.2.1,     0
            """)
    void reportsWorkerThatHasDroppedItself(String secondPeer, int count) {
        addSecondAddress("192.0.2.1");
        host.builder.withDocker(SwarmState.WORKER);
        host.gossipPeers = Set.of("10.0.0.2", secondPeer);

        assertThat(host.runSeconds(60).actionLog()).isEmpty();
        assertThat(findings(FindingCode.OVERLAY_BROKEN)).hasSize(count);
        assertThat(HeartbeatFactory.create("a1", host.builder.world()).healing().needsRestart())
                .isEqualTo(count > 0);

        host.builder.receiveReports(
                new ManagerReportBuilder(2).leader("m2").clearsForRestart("m1").build());
        assertThat(host.runSeconds(30).actionLog()).isEqualTo(count > 0 ? "restart-docker" : "");
    }

    @Test
    void raisesNoErrorForTaskThatWaitsForItsPredecessor() {
        markDown()
                .tasks
                .add(new TaskBuilder("next", "db")
                        .nodeId(null)
                        .state(TaskState.PENDING)
                        .build());

        assertThat(returnNode().runSeconds(120).health().describeMissingTasks())
                .containsExactly("db will start when host4 accepts tasks again");
        assertThat(findings(FindingCode.SERVICE_DEGRADED)).isEmpty();
    }

    @Test
    void onlyRecommendsTheFixIfItWouldResumeAPausedUpdate() {
        host.tasks.add(new TaskBuilder("other", "db").slot(2).build());
        deploy(database().replicas(2).constraints().updating());
        returnWithPendingTask();

        assertThat(host.runSeconds(100).actionLog()).isEqualTo(PAUSED_AND_ACTIVATED);
        assertThat(findings(FindingCode.SERVICE_DEGRADED))
                .flatMap(Finding::remedy)
                .containsExactly("sudo docker service update --force db");
    }

    @ParameterizedTest
    @CsvSource({"false, start-service db", "true, ''"})
    void restartsServiceWhoseDnsNameIsLostOrRecommendsTheFix(boolean observe, String actions) {
        if (observe) {
            host.switchToObservePolicy();
        }
        host.builder.stub(
                new Query.CheckStandaloneContainers(),
                List.of(CheckResult.ofService(CheckResult.Kind.SERVICE_NAME, "db", false, "lost")));

        assertThat(findings(FindingCode.SERVICE_UNREACHABLE))
                .flatMap(Finding::remedy)
                .containsExactly("sudo docker service update --force db");
        assertThat(host.runSeconds(1).actionLog()).isEqualTo(actions);
    }

    @Test
    void namesTheContainerToKillWhileBothStillRun() {
        report(SharedVolume.State.OVERLAPPING, SharedVolume.State.ENDED);

        assertThat(findings(FindingCode.VOLUME_SHARED)).singleElement().satisfies(finding -> {
            assertThat(finding.isError()).isTrue();
            assertThat(finding.text())
                    .isEqualTo(
                            "Two containers of db are running on the same volume. Swarm has replaced container 0123456789ab on host1, but both it and its replacement are still running. That can corrupt the data, so verify the most recent writes afterward.");
            assertThat(finding.remedyForNotification())
                    .containsExactly(
                            "sudo docker kill 0123456789ab   # on host1; do not use docker stop, because a clean shutdown can overwrite newer data");
            assertThat(finding.asRemote("host1").remedyForNotification()).isEqualTo(finding.remedyForNotification());
        });
    }

    @Test
    void warnsAboutAnEndedOverlapUnlessTheServiceAsksForIt() {
        report(SharedVolume.State.ENDED);
        assertThat(findings(FindingCode.VOLUME_SHARED)).singleElement().satisfies(finding -> {
            assertThat(finding.severity()).isEqualTo(FindingCode.Severity.WARNING);
            assertThat(finding.text())
                    .isEqualTo(
                            "Two containers of db used the same volume at once. The replacement of container 0123456789ab on host1 started before that container had stopped, which can corrupt the data.");
        });

        deploy(database().startFirst());
        assertThat(findings(FindingCode.VOLUME_SHARED)).isEmpty();
    }

    @Test
    void doesNotRecommendStartingAServiceWhoseContainerWasRestartedByHand() {
        host.tasks.set(
                1, oldTask().desired(TaskState.SHUTDOWN).state(TaskState.FAILED).build());
        host.runSeconds(120);
        assertThat(findings(FindingCode.SERVICE_DEGRADED))
                .singleElement()
                .extracting(Finding::text)
                .asString()
                .contains("service update");

        report(SharedVolume.State.LEFTOVER);
        host.runSeconds(20);
        assertThat(findings(FindingCode.SERVICE_DEGRADED))
                .singleElement()
                .extracting(Finding::text)
                .asString()
                .doesNotContain("service update");
    }

    @Test
    void neitherRestartsAServiceWithALeftoverContainerNorRecommendsThat() {
        report(SharedVolume.State.LEFTOVER);
        host.builder.stub(
                new Query.CheckStandaloneContainers(),
                List.of(CheckResult.ofService(CheckResult.Kind.SERVICE_NAME, "db", false, "lost")));

        assertThat(host.runSeconds(30).actionLog()).isEmpty();
        Finding first = RootCauses.group(Findings.of(host.builder.runRound(), "host1")).stream()
                .filter(finding -> finding.subject().startsWith("db"))
                .findFirst()
                .orElseThrow();
        assertThat(first.flatten())
                .map(Finding::code)
                .containsExactly(FindingCode.CONTAINER_LEFT_RUNNING, FindingCode.SERVICE_UNREACHABLE);
        assertThat(first.flatten())
                .flatMap(Finding::remedy)
                .singleElement()
                .asString()
                .startsWith("sudo docker kill ");
    }

    private List<Finding> findings(FindingCode code) {
        return Findings.of(host.builder.runRound(), "host1").stream()
                .filter(finding -> finding.code() == code)
                .toList();
    }
}
