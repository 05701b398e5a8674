package dev.holdfast.swarm.core.world.services;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.LocalVolume;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.cluster.Workload;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The service "db" has used a volume on host h, whose node was n1. A reinstalled h joins as n2 at time 500. */
class KnownVolumesTest {
    private static final TaskMap HOSTS =
            new TaskMap(Optional.empty(), Map.of("n1", node("n1", 0), "n2", node("n2", 500)), List.of(), Map.of());

    private KnownVolumes known = KnownVolumes.EMPTY;
    private final List<SwarmTask> tasks = new ArrayList<>();

    private static TaskMap.Node node(String id, long joinedAt) {
        return new TaskMap.Node(
                id,
                "h",
                Optional.empty(),
                1,
                true,
                Instant.ofEpochSecond(joinedAt),
                Optional.empty(),
                Optional.empty());
    }

    private boolean reportsLoss(String nodeId, LocalVolume volume, Map<String, String> labels) {
        SwarmService service = new SwarmService(
                volume.serviceId(),
                "db",
                new SwarmService.Mode.Replicated(1),
                labels,
                List.of(),
                1,
                /* updating= */ false,
                /* localData= */ true,
                /* oneShot= */ false,
                new SwarmService.Template(List.of(), List.of(), Placements.Resources.ZERO, false, false, 0, false));
        known = known.merge(
                Map.of(nodeId, Set.of(volume)), HOSTS, new Workload(List.of(service), List.copyOf(tasks), true));
        return known.volumes().stream().anyMatch(KnownVolumes.Volume::replaced);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # case,                      service, key, node, created, for task, is lost
            same volume,                 s1,      a,   n1,   100,     false,    false
            rejoined host,               s1,      a,   n2,   100,     true,     false
            pruned while stopped,        s1,      a,   n1,   600,     true,     true
            reinstalled host,            s1,      a,   n2,   600,     true,     true
            restored after the join,     s1,      a,   n2,   600,     false,    false
            restored before the join,    s1,      a,   n2,   400,     false,    false
            restored while stopped,      s1,      a,   n1,   600,     false,    false
            deployed again,              s2,      a,   n1,   600,     true,     false
            renamed in the spec,         s1,      b,   n1,   600,     true,     false
            """)
    void tellsLossFromIntention(
            String name, String service, String key, String node, long createdAt, boolean forTask, boolean isLost) {
        assertThat(reportsLoss("n1", new LocalVolume("s1", "a", 100, true), Map.of()))
                .isFalse();
        assertThat(reportsLoss(node, new LocalVolume(service, key, createdAt, forTask), Map.of()))
                .as(name)
                .isEqualTo(isLost);
    }

    @Test
    void reportsLossIfFirstTaskOnReinstalledHostHasEndedUnseen() {
        reportsLoss("n1", new LocalVolume("s1", "a", 100, true), Map.of());
        tasks.add(new SwarmTask(
                "t",
                "s1",
                Optional.of("n2"),
                1,
                TaskState.SHUTDOWN,
                TaskState.FAILED,
                Optional.empty(),
                Instant.EPOCH,
                false));
        assertThat(reportsLoss("n2", new LocalVolume("s1", "a", 600, false), Map.of()))
                .isTrue();
    }

    @Test
    void remembersLossUntilThatVolumeIsAccepted() {
        Map<String, String> accepted = Map.of(SwarmService.ACCEPT_LABEL, "600");
        reportsLoss("n1", new LocalVolume("s1", "a", 100, true), Map.of());
        reportsLoss("n1", new LocalVolume("s1", "a", 600, true), Map.of());
        LocalVolume afterRestart = new LocalVolume("s1", "a", 600, false);
        assertThat(reportsLoss("n1", afterRestart, Map.of())).isTrue();
        assertThat(reportsLoss("n1", afterRestart, accepted)).isFalse();
        assertThat(reportsLoss("n1", afterRestart, Map.of()))
                .as("after a deploy")
                .isFalse();
        assertThat(reportsLoss("n1", new LocalVolume("s1", "a", 900, true), accepted))
                .isTrue();
    }
}
