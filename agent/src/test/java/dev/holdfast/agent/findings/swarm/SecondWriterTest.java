package dev.holdfast.agent.findings.swarm;

import static dev.holdfast.agent.findings.swarm.DataFindingsTest.findingText;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.findings.RootCauses;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.SharedVolume;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.data.DataFixture;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Instant;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests that no remedy starts a task on a volume that a running container uses. */
class SecondWriterTest {
    private static final Map<SharedVolume, Instant> LEFTOVER =
            Map.of(new SharedVolume("db", "0123456789ab", SharedVolume.State.LEFTOVER), Instant.EPOCH);

    private final DataFixture swarm = new DataFixture().poll();

    @Test
    void withholdsTheMoveBackWhileTheOldContainerRuns() {
        swarm.runsOn("m2").poll().agentReportsData(3, DataLocation.LOCAL);

        assertThat(findingText(swarm, FindingCode.DATA_LEFT_BEHIND)).isEqualTo("""
                db was moved to host2 without its data. The old volume is on host3.
                db cannot safely start on host3 while a container there is using its volume.
                To continue without the data on host3:
                sudo docker service update --constraint-add node.hostname==host2 --label-add holdfast.abandon=host3 db""");
    }

    @Test
    void withholdsTheMoveBackWhileAnyOtherContainerUsesTheVolume() {
        DataFixture moved = new DataFixture();
        moved.runsOn("m1").poll().runsOn("m2").poll();
        assertThat(findingText(moved, FindingCode.DATA_LEFT_BEHIND)).contains("node.hostname==host1");

        var report = new SharedVolume("db", "0123456789ab", SharedVolume.State.OTHER_USER);
        moved.builder.stub(new Query.FindSharedVolumes(), Map.of(report, Instant.EPOCH));

        assertThat(findingText(moved, FindingCode.DATA_LEFT_BEHIND)).doesNotContain("node.hostname==host1");
        assertThat(findingText(moved, FindingCode.VOLUME_SHARED)).isEmpty();
    }

    @Test
    void reportsALeftoverContainerFirstAndWithTheOnlyRemedy() {
        swarm.runsOn("m1").poll().runsOn("m2").poll();
        swarm.builder.stub(new Query.FindSharedVolumes(), LEFTOVER);

        assertThat(RootCauses.group(DataFindings.of(swarm.builder.world())).stream()
                        .flatMap(Finding::withVisibleEffects)
                        .flatMap(finding -> Stream.concat(Stream.of(finding.text()), finding.remedy().stream())))
                .containsExactly(
                        "An old container of db is still running on host1. Container 0123456789ab was restarted by hand, so Swarm no longer manages it. A task that starts on host1 would use the same volume, which can corrupt the data.",
                        "sudo docker kill 0123456789ab   # on host1; do not use docker stop, because a clean shutdown can overwrite newer data",
                        "db was moved to host2 without its data. The old volume is on host3, host1.");
    }

    @Test
    void keepsReportingALeftoverContainerWithoutALeader() {
        swarm.runsOn("m1").poll().loseLeader();
        swarm.builder.stub(new Query.FindSharedVolumes(), LEFTOVER);

        assertThat(DataFindings.of(swarm.builder.world()))
                .extracting(Finding::title)
                .containsExactly("An old container of db is still running on host1");
    }

    @Test
    void withholdsTheActivationOfAPausedNodeWhileTheOldContainerRuns() {
        swarm.constraints.add("node.hostname==host3");
        swarm.removeTasks().addTask("m3", TaskState.SHUTDOWN, TaskState.RUNNING);
        swarm.setAvailability(3, Availability.PAUSE).poll().agentReportsData(3, DataLocation.LOCAL);

        assertThat(findingText(swarm, FindingCode.DATA_HOST_UNAVAILABLE)).isEqualTo("""
                db is down until host3 is available. Its data is on host3.
                db cannot safely start on host3 while a container there is using its volume.
                Or, if host3 is permanently lost, start the service on another host without its data:
                sudo docker service update --constraint-rm node.hostname==host3 --label-add holdfast.abandon=host3 db""");
    }
}
