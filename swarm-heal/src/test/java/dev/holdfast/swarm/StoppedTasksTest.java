package dev.holdfast.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.services.FakeServices;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A force stops the task of db, which ends with 0 as databases do. Its restart policy does not replace it. */
class StoppedTasksTest {

    @TempDir
    Path stateDir;

    private final List<String> started = new ArrayList<>();
    private final List<SwarmTask> tasks = new ArrayList<>();
    private boolean oneShot;
    private boolean delayed;
    private String dataRisk = "";
    private boolean forceStopsIt = true;
    private ApiReply<String> reply = new ApiReply.Ok<>("done");
    private Runnable beforeTheForce = () -> {};
    private int nodesAfter = 1;
    private Rig rig;

    private static SwarmTask task(String id, int slot, String desired, String state, Instant at) {
        return new SwarmTask(id, "db", "m1", slot, desired, state, "", at, Map.of());
    }

    private void complete() {
        tasks.set(0, task("t1", 1, "shutdown", "complete", rig.clock.now()));
    }

    @BeforeEach
    void aDatabaseRunsHere() {
        tasks.add(task("t1", 1, "running", "running", Instant.EPOCH));
        rig = new Rig(stateDir);
        rig.services = new FakeServices() {
            @Override
            public ApiReply<List<SwarmService>> services() {
                int replicas =
                        (int) tasks.stream().map(SwarmTask::slot).distinct().count();
                return new ApiReply.Ok<>(
                        List.of(new SwarmService("db", "db", replicas, Map.of(), List.of(), 1, false, false, oneShot)));
            }

            @Override
            public ApiReply<List<SwarmTask>> tasks() {
                return new ApiReply.Ok<>(List.copyOf(tasks));
            }

            @Override
            public ApiReply<List<TaskContainer>> containers() {
                return new ApiReply.Ok<>(List.of(new TaskContainer("c1", "t1", "db", "db", "m1", false, false)));
            }

            @Override
            public ApiReply<String> dataRisk(String serviceId) {
                return new ApiReply.Ok<>(dataRisk);
            }

            @Override
            public ApiReply<List<TaskContainer>> allContainers() {
                beforeTheForce.run();
                return containers();
            }

            @Override
            public ApiReply<String> refresh(String serviceId) {
                started.add(serviceId);
                if (reply instanceof ApiReply.Ok<String>) {
                    tasks.add(task("t2", 1, "running", "running", rig.clock.now()));
                }
                return reply;
            }
        };
        rig.onForce = request -> {
            if (forceStopsIt) {
                complete();
                if (delayed) {
                    tasks.add(
                            task("next", 1, "ready", "waiting", rig.clock.now().plusSeconds(1)));
                }
            }
            rig.engine = () -> Swarms.hasLeader(nodesAfter, 1);
            return new ApiReply.Ok<>("m1");
        };
        rig.newHealer(HealMode.EAGER);
    }

    private void heal() {
        rig.runSeconds(30);
        rig.master();
        rig.engine = () -> Swarms.noLeader(2);
        rig.runSeconds(400);
        assertThat(rig.forced).hasSize(1);
    }

    private List<String> missing() {
        return Objects.requireNonNull(rig.healer.status().services()).missing();
    }

    @Test
    void itIsStartedAgain() {
        heal();
        assertThat(started).containsExactly("db");
        assertThat(missing()).isEmpty();
    }

    /** The engine restarts right after the force, and its last attempt goes to a task that had not started yet. */
    @Test
    void itIsStartedAgainIfItsReplacementLostItsContainer() {
        var force = rig.onForce;
        rig.onForce = request -> {
            Instant later = rig.clock.now().plusSeconds(9);
            tasks.add(new SwarmTask(
                    "next", "db", "m1", 1, "shutdown", "failed", "No such container: db.1", later, Map.of()));
            return force.apply(request);
        };
        heal();
        assertThat(started).containsExactly("db");
    }

    @Test
    void oneThatMustNeverRestartIsOnlyReportedAlsoByTheNextAgent() {
        oneShot = true;
        heal();
        rig.newHealer(HealMode.EAGER);
        rig.runSeconds(30);
        assertThat(started).isEmpty();
        assertThat(missing()).singleElement().asString().contains("db 0/1", "docker service update --force db");
    }

    @Test
    void tasksThatRunAreNotRestartedForIt() {
        tasks.add(task("other", 2, "running", "running", Instant.EPOCH));
        heal();
        assertThat(started).isEmpty();
        assertThat(missing()).singleElement().asString().contains("db 1/2", "docker service update --force db");
    }

    @Test
    void oneThatEndsByItselfLaterIsDone() {
        forceStopsIt = false;
        heal();
        complete();
        rig.runSeconds(60);
        assertThat(started).isEmpty();
        assertThat(missing()).isEmpty();
    }

    @Test
    void aRefusedStartIsTriedThreeTimes() {
        reply = new ApiReply.Refused<>(500, "update out of sequence");
        heal();
        assertThat(started).hasSize(3);
    }

    @Test
    void oneWithAVolumeIsStartedOnlyWhereNoOtherNodeCanGetIt() {
        dataRisk = "a volume";
        nodesAfter = 2;
        heal();
        assertThat(started).isEmpty();
        rig.engine = () -> Swarms.hasLeader(1, 1);
        rig.runSeconds(30);
        assertThat(started).containsExactly("db");
    }

    @Test
    void tasksThatHadCompletedDoNotRunAgain() {
        tasks.add(task("other", 2, "shutdown", "complete", Instant.EPOCH));
        heal();
        assertThat(started).isEmpty();
        assertThat(missing()).hasSize(1);
    }

    @Test
    void aForceThatIsCancelledHasStoppedNothing() {
        beforeTheForce = () -> rig.engine = () -> Swarms.hasLeader(2, 2);
        rig.runSeconds(30);
        rig.master();
        rig.engine = () -> Swarms.noLeader(2);
        rig.runSeconds(60);
        assertThat(rig.healer.status().state()).isEqualTo(SwarmState.HAS_LEADER);
        complete();
        rig.runSeconds(60);
        assertThat(rig.forced).isEmpty();
        assertThat(started).isEmpty();
        assertThat(missing()).isEmpty();
    }

    @Test
    void aLongRestartDelayIsNotWaitedFor() {
        delayed = true;
        heal();
        assertThat(started).containsExactly("db");
    }
}
