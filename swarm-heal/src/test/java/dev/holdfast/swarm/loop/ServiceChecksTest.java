package dev.holdfast.swarm.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.MemoryFiles;
import dev.holdfast.swarm.Swarms;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the periodic service checks in the real {@link Reconciler}, with one service that runs on this host. */
class ServiceChecksTest {

    private final Rig fixture = new Rig(new MemoryFiles());
    private int checkCount;

    @BeforeEach
    void deployServiceOnThisHost() {
        fixture.answering.add(new Endpoint("10.0.0.2", Endpoint.GOSSIP_PORT));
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
                new SwarmTask("t1", "web", "m1", 1, "running", "running", "", Instant.EPOCH, Map.of("n", "10.0.1.3")));
        stubContainer(/* paused= */ false);
        // Each service check calls this method exactly once.
        fixture.methods.put("checkStandalone", _ -> {
            checkCount++;
            return List.of();
        });
        fixture.run(70);
        checkCount = 0;
    }

    private void stubContainer(boolean paused) {
        stubList("containers", new TaskContainer("c1", "t1", "web", "web", "m1", paused));
    }

    private void stubList(String method, Object item) {
        fixture.methods.put(method, _ -> new ApiReply.Ok<>(List.of(item)));
    }

    @Test
    void checksEveryTenMinutesAndAfterNodesChange() {
        fixture.run(3600);
        assertThat(checkCount).isEqualTo(6);
        fixture.engine = () -> Swarms.hasLeader(1, 1);
        fixture.run(30);
        assertThat(checkCount).isEqualTo(7);
    }

    @Test
    void reportsPausedContainerAsFault() {
        stubContainer(/* paused= */ true);
        fixture.loop.tell(new Observation.Changed(Question.Change.CONTAINER, fixture.clock.moment()));
        assertThat(ServiceHealth.of(fixture.run(10).loop.world()).orElseThrow().text())
                .contains("docker unpause c1");
    }
}
