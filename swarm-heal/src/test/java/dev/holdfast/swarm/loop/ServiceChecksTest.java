package dev.holdfast.swarm.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.swarm.MemoryFiles;
import dev.holdfast.swarm.Swarms;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The whole loop, and a container that says that its name and its task are broken. */
class ServiceChecksTest {

    private final Rig rig = new Rig(new MemoryFiles());
    private int entered;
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
        rig.methods.put("runInside", _ -> {
            entered++;
            return new ApiReply.Ok<>("name web\n10.0.1.9\naddress 10.0.1.3\nsilent 10.0.1.3\nasked\n");
        });
        rig.run(70);
        rounds = 0;
    }

    private void list(String method, Object item) {
        rig.methods.put(method, _ -> new ApiReply.Ok<>(List.of(item)));
    }

    @Test
    void theRoutineIsSeldomAndEntersNoContainer() {
        rig.run(3600);
        assertThat(rounds).isEqualTo(6);
        rig.engine = () -> Swarms.hasLeader(1, 1);
        rig.run(30);
        assertThat(rounds).isEqualTo(7);
        assertThat(entered).isZero();
    }

    @Test
    void aRequestEntersOnceAndOnlyReports() {
        rig.loop.answer("b", new PeerRequest.CheckServices());
        assertThat(ServiceHealth.of(rig.run(60).loop.world()).orElseThrow().text())
                .contains("10.0.1.9", "docker service update --force web");
        assertThat(rig.run(4000).loop.world().history().entries()).isEmpty();
        assertThat(entered).isOne();
    }

    @Test
    void requestsAreServedEveryFiveSecondsAtMost() {
        List<Moment> served = new ArrayList<>();
        rig.methods.put("checkStandalone", _ -> {
            served.add(rig.clock.moment());
            return List.of();
        });
        Moment start = rig.clock.moment();
        while (start.isWithin(Duration.ofMinutes(1), rig.clock.moment())) {
            rig.loop.answer("b", new PeerRequest.CheckServices());
            rig.run(1);
        }
        assertThat(served).hasSizeGreaterThanOrEqualTo(10);
        for (int i = 1; i < served.size(); i++) {
            assertThat(served.get(i).since(served.get(i - 1))).isGreaterThanOrEqualTo(Duration.ofSeconds(5));
        }
    }

    private void runUntilForced() {
        rig.loseLeader();
        for (int i = 0; i < 900 && rig.forced.isEmpty(); i++) {
            rig.run(1);
        }
    }

    @Test
    void afterAForceContainersAreAskedForAWhileAndDecideNothing() {
        runUntilForced();
        rig.run(180);
        assertThat(entered).isGreaterThan(1);
        entered = 0;
        assertThat(rig.run(4000).loop.world().history().entries()).hasSize(1);
        assertThat(entered).isZero();
    }

    /** Between the two calls of a revival the engine has no node. All that the next run needs is in the journal. */
    @ParameterizedTest
    @CsvSource({"0, 2", "2, 1"})
    void theNextRunFinishesARevivalWithoutItsMemoryButNotBesideAQuorum(int returned, int forces) throws IOException {
        rig.engine = () -> Swarms.hasLeader(3, 2);
        rig.methods.put("lastIndex", _ -> 100L);
        rig.methods.put("reviveNetwork", _ -> {
            rig.engine = Swarms::inactive;
            throw new InternalError("the agent is killed");
        });
        rig.run(30).master(true).engine = () -> Swarms.noLeader(3);
        rig.listens = false;
        assertThatThrownBy(() -> rig.run(900)).isInstanceOf(InternalError.class);
        IntStream.range(2, 2 + returned).mapToObj(Swarms::endpoint).forEach(rig.answering::add);
        rig.folder.replace(Reconciler.MEMORY_FILE, new byte[] {'{'});
        assertThat(rig.restart().run(120).forced).hasSize(forces).containsOnly(rig.forced.getFirst());
    }

    @Test
    void aPausedContainerIsAFault() {
        list("containers", new TaskContainer("c1", "t1", "web", "web", "m1", true));
        rig.loop.tell(new Observation.Changed(Question.Change.CONTAINER, rig.clock.moment()));
        assertThat(ServiceHealth.of(rig.run(10).loop.world()).orElseThrow().text())
                .contains("docker unpause c1");
    }
}
