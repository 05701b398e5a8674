package dev.holdfast.agent.findings.swarm;

import static dev.holdfast.agent.findings.swarm.DataFindingsTest.findingText;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.NodeBuilder;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.data.LostHostFixture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the findings about a stateful service whose host is lost while the Swarm keeps its quorum. */
class LostHostFindingsTest extends LostHostFixture {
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
    @CsvSource({"REJECTED, true", "SHUTDOWN, true", "REJECTED, false", "SHUTDOWN, false"})
    void reportsAStartElsewhereThatOnlyTheAgentThereHasSeen(TaskState listedState, boolean hasStarted) {
        loseHost3().applyPin().advanceSeconds(60);
        swarm.addTask("m2", TaskState.SHUTDOWN, listedState);
        if (hasStarted) {
            reportContainers(2, "db");
        }
        reportContainers(2).advanceSeconds(60);
        assertThat(findingText(swarm, FindingCode.DATA_HOST_UNAVAILABLE)).contains("host3");

        swarm.nodes.set(2, NodeBuilder.manager(3));
        swarm.addTask("m3", TaskState.RUNNING, TaskState.RUNNING);
        reportContainers(3, "db").advanceSeconds(16);
        assertThat(findingText(swarm, FindingCode.DATA_LEFT_BEHIND)
                        .contains("The data that it wrote in the meantime is in a volume on host2"))
                .isEqualTo(hasStarted);
    }
}
