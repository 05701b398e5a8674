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

/** The whole loop with one service on this host. */
class ServiceChecksTest {

    private final Rig rig = new Rig(new MemoryFiles());
    private int rounds;

    @BeforeEach
    void aServiceRunsHere() {
        rig.answering.add(new Endpoint("10.0.0.2", Endpoint.GOSSIP_PORT));
        list(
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
        list(
                "tasks",
                new SwarmTask("t1", "web", "m1", 1, "running", "running", "", Instant.EPOCH, Map.of("n", "10.0.1.3")));
        list("containers", new TaskContainer("c1", "t1", "web", "web", "m1", false));
        rig.methods.put("checkStandalone", _ -> {
            rounds++;
            return List.of();
        });
        rig.run(70);
        rounds = 0;
    }

    private void list(String method, Object item) {
        rig.methods.put(method, _ -> new ApiReply.Ok<>(List.of(item)));
    }

    @Test
    void theRoutineIsSeldom() {
        rig.run(3600);
        assertThat(rounds).isEqualTo(6);
        rig.engine = () -> Swarms.hasLeader(1, 1);
        rig.run(30);
        assertThat(rounds).isEqualTo(7);
    }

    @Test
    void aPausedContainerIsAFault() {
        list("containers", new TaskContainer("c1", "t1", "web", "web", "m1", true));
        rig.loop.tell(new Observation.Changed(Question.Change.CONTAINER, rig.clock.moment()));
        assertThat(ServiceHealth.of(rig.run(10).loop.world()).orElseThrow().text())
                .contains("docker unpause c1");
    }
}
