package dev.holdfast.agent.findings.swarm;

import static dev.holdfast.agent.findings.swarm.DataFindingsTest.findingText;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.NodeBuilder;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.data.LostHostFixture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the findings about a stateful service whose host is lost while the Swarm keeps its quorum. */
class LostHostFindingsTest extends LostHostFixture {
    private static final String LEFT_ON_HOST2 = "in a volume on host2. Its original data is on host3.";

    @ParameterizedTest
    @CsvSource({"53, true", "80, true", "443, true", "5432, false"})
    void warnsThatEntryPointsMove(int port, boolean moves) {
        swarm.ports.add(new SwarmService.PublishedPort("tcp", port, /* ingress= */ true));
        loseHost3();
        assertThat(findingText(swarm, FindingCode.SERVICE_NOT_PINNED).contains("if its host fails or reboots"))
                .isEqualTo(moves);
    }

    @ParameterizedTest
    @CsvSource({"temporary, 5432", "permanent, 5432", "permanent, 443"})
    void warnsThatADeployRemovesThePin(String pin, int port) {
        loseHost3OfPinnedService(pin, port);
        assertThat(findingText(swarm, FindingCode.DATA_HOST_UNAVAILABLE)).contains("Do not run docker stack deploy");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 4, 5, 600})
    void reportsServiceThatHasStartedElsewhereAtOnce(int seconds) {
        loseHost3().applyPin().advanceSeconds(60).redeploy().poll();
        replaceTask("m2", TaskState.RUNNING).poll().advanceSeconds(seconds);
        assertThat(findingText(swarm, FindingCode.DATA_LEFT_BEHIND)).contains("moved to host2");
    }

    /** Swarm has assigned the task before the pin took effect, and it starts while there is no leader. */
    @ParameterizedTest
    @CsvSource({"REJECTED, 1", "SHUTDOWN, 1", "REJECTED, 2", "SHUTDOWN, 2"})
    void reportsAStartElsewhereThatOnlyTheAgentThereHasSeen(TaskState listedState, int replicas) {
        swarm.replicas = replicas;
        loseHost3().applyPin().advanceSeconds(60).addTask("m2", TaskState.SHUTDOWN, listedState);
        reportContainers(2, "db");
        reportContainers(2).advanceSeconds(60);
        assertThat(findingText(swarm, FindingCode.DATA_HOST_UNAVAILABLE)).contains("host3");
        assertThat(findingText(swarm, FindingCode.DATA_LEFT_BEHIND)).contains(LEFT_ON_HOST2);

        returnHost3();
        assertThat(findingText(swarm, FindingCode.DATA_LEFT_BEHIND)).contains(LEFT_ON_HOST2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void ignoresATaskElsewhereThatNeverServedAClient(boolean hasUnreadyContainer) {
        loseHost3().applyPin().advanceSeconds(60).addTask("m2", TaskState.SHUTDOWN, TaskState.REJECTED);
        if (hasUnreadyContainer) {
            swarm.unreadyTasks.add(swarm.lastTaskId());
            reportContainers(2, "db");
        }
        reportContainers(2);
        returnHost3();
        assertThat(findingText(swarm, FindingCode.DATA_LEFT_BEHIND)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"m1, host1", "m2, host2"})
    void remembersWhichDataIsTheOriginalWhenAServiceMovesAgain(String node, String host) {
        loseHost3();
        replaceTask("m2", TaskState.RUNNING).poll().applyPin();
        swarm.removeTasks().addTask("m2", TaskState.SHUTDOWN, TaskState.SHUTDOWN);
        returnHost3();
        assertThat(findingText(swarm, FindingCode.DATA_LEFT_BEHIND)).contains(LEFT_ON_HOST2);

        reportContainers(3).redeploy();
        replaceTask(node, TaskState.RUNNING).poll();
        assertThat(findingText(swarm, FindingCode.DATA_LEFT_BEHIND))
                .contains("moved to " + host, "To return to the data on host3");
    }

    @Test
    void doesNotRecommendALeftoverVolumeOverARestoredBackup() {
        loseHost3().applyPin().advanceSeconds(60).addTask("m2", TaskState.SHUTDOWN, TaskState.REJECTED);
        reportContainers(2, "db");
        reportContainers(2).redeploy().labels.put(SwarmService.ABANDON_LABEL, "host3");
        replaceTask("m1", TaskState.RUNNING).poll();
        assertThat(findingText(swarm, FindingCode.DATA_LEFT_BEHIND))
                .contains("in a volume on host2")
                .doesNotContain("==host2");
    }

    private void returnHost3() {
        swarm.nodes.set(2, NodeBuilder.manager(3));
        swarm.addTask("m3", TaskState.RUNNING, TaskState.RUNNING);
        reportContainers(3, "db").advanceSeconds(16);
    }
}
