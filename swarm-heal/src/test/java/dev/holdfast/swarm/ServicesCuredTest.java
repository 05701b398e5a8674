package dev.holdfast.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.api.ApiReply;
import dev.holdfast.swarm.cluster.ConnectionFault;
import dev.holdfast.swarm.cluster.SwarmService;
import dev.holdfast.swarm.cluster.SwarmTask;
import dev.holdfast.swarm.cluster.TaskContainer;
import dev.holdfast.swarm.config.HealMode;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.plan.Reason;
import dev.holdfast.swarm.services.FakeServices;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A Swarm with a leader, and a service that clients do not reach. */
class ServicesCuredTest {

    @TempDir
    Path stateDir;

    private final List<String> done = new ArrayList<>();
    private boolean nameIsRight = true;
    private boolean cureHelps = true;
    private int replicas = 1;
    private ApiReply<String> reply = new ApiReply.Ok<>("done");
    private Rig rig;

    @BeforeEach
    void aServiceRunsHere() {
        rig = new Rig(stateDir);
        rig.services = new FakeServices() {
            @Override
            public ApiReply<List<SwarmService>> services() {
                return new ApiReply.Ok<>(List.of(new SwarmService(
                        "web", "web", replicas, Map.of(), List.of(), done.size(), false, false, false)));
            }

            @Override
            public ApiReply<List<SwarmTask>> tasks() {
                return new ApiReply.Ok<>(List.of(new SwarmTask(
                        "t1", "web", "m1", 1, "running", "running", "", Instant.EPOCH, Map.of("n", "10.0.1.3"))));
            }

            @Override
            public ApiReply<List<TaskContainer>> containers() {
                return new ApiReply.Ok<>(List.of(new TaskContainer("c1", "t1", "web", "web", "m1", false, false)));
            }

            @Override
            public ApiReply<String> runInside(String containerId, String script, List<String> words) {
                return new ApiReply.Ok<>("name web\n" + (nameIsRight ? "10.0.1.3" : "10.0.1.9") + "\nasked\n");
            }

            @Override
            public ApiReply<String> refresh(String serviceId) {
                done.add("refresh " + serviceId);
                nameIsRight = cureHelps;
                return reply;
            }
        };
        rig.newHealer(HealMode.GUARDED);
        rig.engine = () -> Swarms.hasLeader(3, 1);
        rig.master();
    }

    /** A manager comes back, which is when names go stale. */
    private void somebodyReturns() {
        rig.engine = () -> Swarms.hasLeader(2, 1);
        rig.runSeconds(20);
        rig.engine = () -> Swarms.hasLeader(3, 1);
    }

    @Test
    void aNameThatWentStaleIsCuredByARefreshOfItsService() {
        rig.runSeconds(30);
        nameIsRight = false;
        somebodyReturns();
        rig.runSeconds(80);
        assertThat(done).isEmpty();
        assertThat(rig.healer.status().services())
                .isNotNull()
                .satisfies(health -> assertThat(health.faults()).isNotEmpty());
        rig.runSeconds(60);
        assertThat(done).containsExactly("refresh web");
        rig.runSeconds(30);
        assertThat(rig.healer.status().services())
                .isNotNull()
                .satisfies(health -> assertThat(health.faults()).isEmpty());
    }

    @Test
    void nothingIsRefreshedWhileAnotherAgentSeesAFirewall() {
        rig.gossipBlocked = true;
        nameGoesStale();
        assertThat(done).isEmpty();
        rig.gossipBlocked = false;
        rig.runSeconds(75);
        assertThat(done).as("gossip gets time to mend the name").isEmpty();
        rig.runSeconds(120);
        assertThat(done).containsExactly("refresh web");
    }

    @Test
    void aCureThatDoesNotHelpIsNotTriedAgain() {
        cureHelps = false;
        rig.runSeconds(30);
        nameIsRight = false;
        somebodyReturns();
        rig.runSeconds(4_000);
        assertThat(done).containsExactly("refresh web");
        assertThat(rig.healer.status().cure().reason()).isEqualTo(Reason.NO_CURE);
    }

    @Test
    void aRefusedCureIsOnRecordAsAFailureAndTriedThreeTimesAtMost() throws Exception {
        reply = new ApiReply.Refused<>(500, "update out of sequence");
        cureHelps = false;
        nameGoesStale();
        assertThat(rig.healer.journal(100))
                .filteredOn(line -> line.contains("out of sequence"))
                .allMatch(line -> line.contains("\"result\":\"failure\""))
                .hasSize(3);
    }

    /** Its image may be gone, for example: the task that is left would not come back either. */
    @Test
    void aServiceWhoseTasksDoNotAllStartKeepsThoseThatRun() {
        replicas = 2;
        nameGoesStale();
        assertThat(done).isEmpty();
        assertThat(rig.healer.status().cure().reasonLabel()).isEqualTo("restart-unsafe");
    }

    private void nameGoesStale() {
        rig.runSeconds(30);
        nameIsRight = false;
        somebodyReturns();
        rig.runSeconds(1_500);
    }

    @Test
    void whatNeverWorkedIsLeftAlone() {
        nameIsRight = false;
        rig.runSeconds(4_000);
        assertThat(done).isEmpty();
    }

    @Test
    void anEngineWhoseOverlayNetworkIsDeadIsRestartedAgainOnlyIfThatHelped() {
        rig.networkAlive = false;
        rig.runSeconds(20);
        assertThat(rig.commands).isEmpty();
        rig.runSeconds(3_000);
        assertThat(rig.commands).containsExactly(List.of("/bin/restart"));
        rig.newHealer(HealMode.GUARDED);
        rig.master();
        rig.runSeconds(1_000);
        assertThat(rig.commands).hasSize(1);
        assertThat(rig.healer.status().cure().detail()).contains("did not help");
        rig.networkAlive = true;
        rig.runSeconds(20);
        rig.networkAlive = false;
        rig.runSeconds(100);
        assertThat(rig.commands).hasSize(2);
    }

    @Test
    void aRestartCommandThatDidNotStartIsTriedAgainAfterAnHour() {
        rig.commandResult = new ApiReply.Failed<>(ConnectionFault.NOT_RUNNING, "no such file");
        rig.networkAlive = false;
        rig.runSeconds(4_000);
        assertThat(rig.commands).hasSize(2);
    }

    /** The engine may have stopped all its containers before the command failed. */
    @Test
    void aRestartCommandThatRanAndFailedIsNotRepeated() {
        rig.commandResult = new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, "timed out");
        rig.networkAlive = false;
        rig.runSeconds(8_000);
        assertThat(rig.commands).hasSize(1);
    }

    @Test
    void underObserveNothingIsDone() {
        rig.newHealer(HealMode.OBSERVE);
        rig.master();
        rig.runSeconds(30);
        nameIsRight = false;
        rig.networkAlive = false;
        somebodyReturns();
        rig.runSeconds(600);
        assertThat(done).isEmpty();
        assertThat(rig.commands).isEmpty();
        assertThat(rig.healer.status().cure().kind()).isEqualTo("would-restart-engine");
    }

    @Test
    void observeStopsACureWhileTheJournalIsWritten() {
        StateFolder disk = rig.store;
        rig.store = (StateFolder) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {StateFolder.class}, (_, method, arguments) -> {
                    if (method.getName().equals("append")
                            && arguments[1].toString().contains("refresh-service")) {
                        rig.healer.reconfigure(Rig.config(HealMode.OBSERVE));
                    }
                    return method.invoke(disk, arguments);
                });
        rig.newHealer(HealMode.GUARDED);
        rig.master();
        rig.runSeconds(30);
        nameIsRight = false;
        somebodyReturns();
        rig.runSeconds(600);
        assertThat(stateDir.resolve(Journal.FILE)).content().contains("refresh-service");
        assertThat(done).isEmpty();
    }

    @Test
    void theStatusSaysWhatAnImageWithoutPingLeavesUnchecked() {
        rig.runSeconds(60);
        assertThat(rig.healer.status().services().text()).contains("not checked: tasks of web", "ping");
    }
}
