package dev.holdfast.swarm.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.InMemoryStateFolder;
import dev.holdfast.swarm.SwarmFixtures;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Query;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the periodic service checks in the real {@link Reconciler}, with one service that runs on this host. */
class ServiceChecksTest {

    private final ReconcilerFixture fixture = new ReconcilerFixture(new InMemoryStateFolder());
    private int checkCount;

    @BeforeEach
    void deployServiceOnThisHost() {
        fixture.reachableEndpoints.add(new Endpoint("10.0.0.2", Endpoint.GOSSIP_PORT));
        stubList(
                "services",
                new SwarmService(
                        "web",
                        "web",
                        1,
                        Map.of(),
                        List.of(),
                        1,
                        false,
                        false,
                        false,
                        SwarmService.Template.of(List.of())));
        stubList(
                "tasks",
                new SwarmTask(
                        "t1",
                        "web",
                        "m1",
                        1,
                        TaskState.RUNNING,
                        TaskState.RUNNING,
                        Optional.empty(),
                        Instant.EPOCH,
                        /* onOverlay= */ true));
        stubContainer(/* paused= */ false);
        // Each service check calls this method exactly once.
        fixture.stubs.put("checkStandalone", _ -> {
            checkCount++;
            return List.of();
        });
        fixture.runSeconds(70);
        checkCount = 0;
    }

    private void stubContainer(boolean paused) {
        stubList("containers", new TaskContainer("c1", "t1", "web", "web", "m1", paused));
    }

    private void stubList(String method, Object item) {
        fixture.stubs.put(method, _ -> new ApiReply.Ok<>(List.of(item)));
    }

    @Test
    void checksEveryTenMinutesAndAfterNodesChange() {
        fixture.runSeconds(3600);
        assertThat(checkCount).isEqualTo(6);
        fixture.dockerReplies = () -> SwarmFixtures.hasLeader(1, 1);
        fixture.runSeconds(30);
        assertThat(checkCount).isEqualTo(7);
    }

    @Test
    void reportsPausedContainerAsFault() {
        stubContainer(/* paused= */ true);
        fixture.reconciler.submit(new Observation.DockerEvent(Query.EventType.CONTAINER, fixture.clock.timestamp()));
        assertThat(ServiceHealth.of(fixture.runSeconds(10).reconciler.world())
                        .orElseThrow()
                        .text())
                .contains("docker unpause c1");
    }
}
