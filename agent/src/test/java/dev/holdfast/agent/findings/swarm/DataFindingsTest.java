package dev.holdfast.agent.findings.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.data.DataFixture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests which services count as stateful, and as at risk of losing their data. In the {@link DataFixture}, the agent
 * runs on host1 (node m1), and the service db has its volume on host3 (node m3).
 */
class DataFindingsTest {
    private final DataFixture swarm = new DataFixture();

    @Test
    void warnsOfBlockedRecoveryHoweverManyServicesAreUnpinned() {
        IntStream.range(0, 30).forEach(number -> swarm.otherServices.add("app" + number));
        swarm.replicas = 2;
        swarm.runsOn("m1", "m3").poll();
        assertThat(findingText(swarm, FindingCode.SERVICE_NOT_PINNED))
                .contains("A recovery could not protect db, so Holdfast may not recover a lost quorum automatically.");
    }

    @Test
    void doesNotWarnIfAllOtherNodesAreDrained() {
        swarm.setAvailability(/* hostNumber= */ 1, Availability.DRAIN)
                .setAvailability(/* hostNumber= */ 2, Availability.DRAIN)
                .poll();
        assertThat(findingText(swarm, FindingCode.SERVICE_NOT_PINNED)).isEmpty();
    }

    @Test
    void reportsReplicaThatMovedToHostOfAnotherReplica() {
        swarm.replicas = 3;
        swarm.runsOn("m1", "m2", "m3")
                .poll()
                .nodeDown(3)
                .runsOn("m1", "m2", "m1")
                .poll();
        assertThat(findingText(swarm, FindingCode.DATA_LEFT_BEHIND))
                .contains("A replica of db", "old volume is on host3");
    }

    @Test
    void doesNotReportDataLeftBehindAfterScalingDown() {
        swarm.replicas = 3;
        swarm.runsOn("m1", "m2", "m3").poll();
        swarm.replicas = 2;
        swarm.poll().runsOn("m1", "m2").poll();
        assertThat(findingText(swarm, FindingCode.DATA_LEFT_BEHIND)).isEmpty();
    }

    @Test
    void ignoresAnonymousVolume() {
        swarm.localVolume = false;
        swarm.unnamedVolume = true;
        swarm.runsOn("m1").poll();
        assertThat(DataFindings.of(swarm.builder.world())).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # desired state of the task, actual state
            RUNNING,                     PENDING
            SHUTDOWN,                    REJECTED
            SHUTDOWN,                    COMPLETE
            """)
    void ignoresServiceThatNeverRanOrHasCompleted(TaskState desired, TaskState state) {
        swarm.removeTasks().addTask("m3", desired, state).poll();
        assertThat(DataFindings.of(swarm.builder.world())).isEmpty();
    }

    @Test
    void ignoresServiceWithOneReplicaOnEveryNode() {
        swarm.replicas = 3;
        swarm.onePerNode = true;
        swarm.runsOn("m1", "m2", "m3").poll();
        assertThat(DataFindings.of(swarm.builder.world())).isEmpty();
    }

    @Test
    void ignoresServiceOnSharedStorage() {
        swarm.localVolume = false;
        swarm.sharedStorage = true;
        swarm.poll().runsOn("m2").poll();
        assertThat(DataFindings.of(swarm.builder.world())).isEmpty();
    }

    /** Returns the texts and remedies of the current findings with the given code, which is empty if there are none. */
    static String findingText(DataFixture swarm, FindingCode code) {
        return DataFindings.of(swarm.builder.world()).stream()
                .filter(finding -> finding.code() == code)
                .map(finding -> finding.text() + "\n" + String.join("\n", finding.remedy()))
                .collect(Collectors.joining("\n"));
    }
}
