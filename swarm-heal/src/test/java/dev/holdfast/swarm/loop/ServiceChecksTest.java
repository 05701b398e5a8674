package dev.holdfast.swarm.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.InMemoryStateFolder;
import dev.holdfast.swarm.SwarmFixtures;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Query;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the periodic checks of whether services work, in the real {@link Reconciler} with a fake clock. The
 * Swarm has two healthy managers, and one service whose container "c1" runs on this host.
 */
class ServiceChecksTest {

    private final ReconcilerFixture fixture = new ReconcilerFixture(new InMemoryStateFolder());
    private int checkCount;

    @BeforeEach
    void deployServiceOnThisHost() {
        // The other node's overlay gossip port is open, so the network looks healthy.
        fixture.reachableEndpoints.add(new Endpoint("10.0.0.2", Endpoint.GOSSIP_PORT));
        stubList("listServices", SwarmFixtures.statelessService("web", /* replicas= */ 1, /* ports= */ List.of()));
        stubList("listTasks", SwarmFixtures.runningTask("web", /* onOverlay= */ true));
        stubContainer(/* paused= */ false);
        // Each service check calls this method exactly once.
        fixture.stubs.put("checkStandaloneContainers", _ -> {
            checkCount++;
            return List.of();
        });
        // Let the checks that follow the agent's start pass, and do not count them.
        fixture.runSeconds(70);
        checkCount = 0;
    }

    private void stubContainer(boolean paused) {
        stubList("listTaskContainers", new TaskContainer("c1", "t1", "web", "web", "m1", paused));
    }

    private void stubList(String method, Object item) {
        fixture.stubs.put(method, _ -> new ApiReply.Ok<>(List.of(item)));
    }

    @Test
    void checksEveryTenMinutesAndAfterNodesChange() {
        int checksPerHour = 6;
        fixture.runSeconds(3600);
        assertThat(checkCount).isEqualTo(checksPerHour);

        // The other manager disappears from the node list.
        fixture.dockerReplies = () -> SwarmFixtures.soleManager();
        fixture.runSeconds(30);
        assertThat(checkCount).isEqualTo(checksPerHour + 1);
    }

    @Test
    void reportsPausedContainerAsFault() {
        stubContainer(/* paused= */ true);
        fixture.reconciler.submit(new Observation.DockerEvent(Query.EventType.CONTAINER, fixture.clock.timestamp()));
        fixture.runSeconds(10);

        ServiceHealth health = ServiceHealth.of(fixture.reconciler.world()).orElseThrow();
        assertThat(health.text()).contains("docker unpause c1");
    }
}
