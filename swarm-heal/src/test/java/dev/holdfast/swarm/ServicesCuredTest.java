package dev.holdfast.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.services.FakeServices;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A Swarm with a leader, and a container that says that its name and its task are broken. */
class ServicesCuredTest {

    @TempDir
    Path stateDir;

    private final List<String> done = new ArrayList<>();
    private int entered;
    private boolean localData;
    private Rig rig;

    @BeforeEach
    void aServiceRunsHere() {
        rig = new Rig(stateDir);
        rig.services = new FakeServices() {
            @Override
            public ApiReply<List<SwarmService>> services() {
                return new ApiReply.Ok<>(List.of(
                        new SwarmService("web", "web", 1, Map.of(), List.of(), done.size(), false, localData, false)));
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
                entered++;
                return new ApiReply.Ok<>("name web\n10.0.1.9\naddress 10.0.1.3\nsilent 10.0.1.3\nasked\n");
            }

            @Override
            public ApiReply<String> refresh(String serviceId) {
                done.add("refresh " + serviceId);
                return new ApiReply.Ok<>("done");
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

    private void force() {
        rig.runSeconds(30);
        rig.engine = () -> Swarms.noLeader(3);
        for (int i = 0; i < 900 && rig.forced.isEmpty(); i++) {
            rig.runSeconds(1);
        }
        assertThat(rig.forced).hasSize(1);
    }

    @Test
    void noContainerIsEnteredAsARoutine() {
        rig.runSeconds(30);
        somebodyReturns();
        rig.runSeconds(4_000);
        assertThat(entered).isZero();
    }

    @Test
    void aTestEntersOnceAndOnlyReports() {
        rig.runSeconds(30);
        rig.healer.requestServiceCheck();
        rig.runSeconds(60);
        assertThat(rig.healer.status().services().text()).contains("10.0.1.9", "docker service update --force web");
        rig.runSeconds(4_000);
        assertThat(entered).isOne();
        assertThat(done).isEmpty();
    }

    @Test
    void afterAForceContainersAreAskedForAWhileAndDecideNothing() {
        force();
        rig.runSeconds(180);
        assertThat(entered).isPositive();
        entered = 0;
        rig.runSeconds(4_000);
        assertThat(entered).isZero();
        assertThat(done).isEmpty();
        assertThat(rig.commands).isEmpty();
    }

    @Test
    void aDeadNetworkThatNoForceCausedIsOnlyReported() {
        rig.networkAlive = false;
        rig.runSeconds(4_000);
        assertThat(rig.commands).isEmpty();
        assertThat(rig.healer.status().services().text()).contains("systemctl restart docker");
    }

    @Test
    void aForceAllowsOneLaterRestartAlsoIfTheAgentRestarts() {
        force();
        rig.networkAlive = false;
        rig.runSeconds(200);
        assertThat(rig.commands).hasSize(1);
        rig.newHealer(HealMode.GUARDED);
        rig.master();
        rig.runSeconds(1_000);
        assertThat(rig.commands).hasSize(1);
        assertThat(rig.healer.status().cure().reason()).isEqualTo(Reason.NO_CURE);
    }

    @Test
    void underObserveNothingIsDone() {
        force();
        rig.healer.setPolicy(HealMode.OBSERVE);
        rig.networkAlive = false;
        rig.runSeconds(600);
        assertThat(rig.commands).isEmpty();
        assertThat(rig.healer.status().cure().kind()).isEqualTo("would-restart-engine");
    }

    @ParameterizedTest
    @EnumSource(names = {"GUARDED", "EAGER"})
    void onlyAnOperatorForcesWhileAServiceCouldLoseItsData(HealMode mode) {
        localData = true;
        rig.runSeconds(30);
        rig.engine = () -> Swarms.noLeader(3);
        rig.newHealer(mode);
        rig.master();
        rig.runSeconds(2_000);
        assertThat(rig.forced).isEmpty();
        assertThat(rig.healer.status().plan().reason()).isEqualTo(Reason.DATA_AT_RISK);
        var order = rig.healer.order();
        rig.runSeconds(1);
        assertThat(order.join().plan().detail()).contains("overruled: data-at-risk");
        assertThat(rig.forced).hasSize(1);
    }
}
