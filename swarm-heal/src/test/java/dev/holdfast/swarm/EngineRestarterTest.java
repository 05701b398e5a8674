package dev.holdfast.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.EngineReplies;
import dev.holdfast.swarm.core.cluster.EngineReplies.EngineInfo;
import dev.holdfast.swarm.core.cluster.LoadBalancer;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.journal.ForceResult;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.services.FakeServices;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A service has an ingress port. As in Docker, a force renames the engine's gossip, and only a restart renews its load balancer. */
class EngineRestarterTest {

    @TempDir
    Path stateDir;

    private Rig rig;
    private Instant created = Instant.EPOCH;
    private String gossip = "first";
    private String gossipAfterForce = "forced";
    private String taskNode = "m1";
    private Map<String, String> taskAddresses = Map.of();
    private String risk = "";
    private String riskOfStart = "";
    private int secondsToStop;
    private Runnable onListing = () -> {};
    private String riskOfNewTask = "";
    private Instant stopsAt = Instant.EPOCH;
    private Set<String> users = Set.of("web");
    private List<TaskContainer> frozen = List.of();
    private StandaloneContainer proxy = new StandaloneContainer("c9", "proxy", true, true, Instant.EPOCH);
    private final List<String> started = new ArrayList<>();

    @BeforeEach
    void aServiceHasAnIngressPort() {
        rig = new Rig(stateDir);
        rig.services = new FakeServices() {
            @Override
            public ApiReply<List<SwarmService>> services() {
                return new ApiReply.Ok<>(
                        List.of(new SwarmService("web", "web", 1, Map.of(), List.of(), 1, false, false, false)));
            }

            @Override
            public ApiReply<List<SwarmTask>> tasks() {
                return new ApiReply.Ok<>(List.of(new SwarmTask(
                        "t1", "web", taskNode, 1, "running", "running", "", Instant.EPOCH, taskAddresses)));
            }

            @Override
            public ApiReply<List<TaskContainer>> containers() {
                return new ApiReply.Ok<>(List.of());
            }

            @Override
            public ApiReply<List<TaskContainer>> allContainers() {
                return new ApiReply.Ok<>(frozen);
            }

            @Override
            public ApiReply<List<LoadBalancer>> loadBalancers(String nodeAddress) {
                return new ApiReply.Ok<>(List.of(new LoadBalancer(
                        "ingress", "made " + created, created, gossip.isEmpty() ? Set.of() : Set.of(gossip), users)));
            }

            @Override
            public ApiReply<Set<String>> gossipPeers() {
                return new ApiReply.Ok<>(gossip.isEmpty() ? Set.of() : Set.of("10.0.0.1"));
            }

            @Override
            public ApiReply<List<StandaloneContainer>> standalone() {
                onListing.run();
                return new ApiReply.Ok<>(List.of(proxy));
            }

            @Override
            public ApiReply<String> start(String containerId) {
                started.add(containerId);
                return new ApiReply.Ok<>("done");
            }

            @Override
            public ApiReply<String> startRisk() {
                return new ApiReply.Ok<>(riskOfStart);
            }

            @Override
            public ApiReply<String> slowStopRisk() {
                return new ApiReply.Ok<>(rig.clock.now().isBefore(stopsAt) ? "it would kill db" : "");
            }

            @Override
            public ApiReply<String> standaloneRisk() {
                return new ApiReply.Ok<>(risk);
            }

            @Override
            public ApiReply<String> engineRestartRisk() {
                return new ApiReply.Ok<>(risk + riskOfNewTask + slowStopRisk().text());
            }
        };
        rig.onForce = _ -> {
            gossip = gossipAfterForce;
            stopsAt = rig.clock.now().plusSeconds(secondsToStop);
            rig.engine = () -> Swarms.hasLeader(1, 1);
            return new ApiReply.Ok<>("m1");
        };
        rig.onCommand = () -> {
            gossip = "restarted";
            created = rig.clock.now();
            rig.engine = () -> Swarms.hasLeader(1, 1);
        };
        rig.newHealer(HealMode.GUARDED);
        rig.master();
    }

    private void heal() {
        rig.runSeconds(30);
        rig.engine = () -> Swarms.noLeader(2);
        for (int i = 0; i < 300 && rig.forced.isEmpty(); i++) {
            rig.runSeconds(1);
        }
        assertThat(rig.forced).hasSize(1);
    }

    private void othersReturnAndTakeTheTask() {
        taskNode = "m2";
        rig.engine = () -> Swarms.hasLeader(3, 1);
        rig.runSeconds(120);
    }

    @Test
    void theEngineIsRestartedOnceInTheRoundOfTheForce() {
        heal();
        assertThat(rig.commands).hasSize(1);
        assertThat(rig.heard).contains("forced success");
        othersReturnAndTakeTheTask();
        assertThat(rig.commands).hasSize(1);
        assertThat(rig.healer.status().services().faults()).isEmpty();
        assertThat(stateDir.resolve(Journal.FILE)).content().doesNotContain("force again by itself");
    }

    @Test
    void anEngineThatTheForceLeavesWithoutGossipIsRestarted() {
        users = Set.of();
        gossipAfterForce = "";
        heal();
        assertThat(rig.commands).hasSize(1);
        assertThat(rig.revived).isZero();
        assertThat(rig.heard).contains("forced success");
    }

    @Test
    void anEngineThatStaysWithoutGossipIsNotCalledHealed() {
        users = Set.of();
        gossipAfterForce = "";
        taskAddresses = Map.of("backend", "10.0.1.3");
        risk = "it would not start db again";
        heal();
        rig.runSeconds(120);
        assertThat(rig.commands).isEmpty();
        assertThat(rig.healer.status().forces()).containsEntry(ForceResult.NETWORK_DEAD, 1L);
        assertThat(rig.healer.status().services().text()).contains("has no gossip");
        risk = "";
        rig.runSeconds(120);
        assertThat(rig.commands).hasSize(1);
    }

    @Test
    void deadGossipThatOutlivesARestartIsNotBlamedOnLoadBalancers() {
        users = Set.of();
        gossipAfterForce = "";
        taskAddresses = Map.of("backend", "10.0.1.3");
        rig.onCommand = () -> {};
        heal();
        rig.runSeconds(3 * 3600);
        assertThat(rig.commands).as("one after the force, and one as a cure").hasSize(2);
        assertThat(stateDir.resolve(Journal.FILE)).content().doesNotContain("load balancers");
    }

    /** The engine is asked for its containers after the journal was written, and that can take seconds. */
    @Test
    void observeStopsARestartUpToTheLastMoment() {
        onListing = () -> rig.healer.setPolicy(HealMode.OBSERVE);
        heal();
        assertThat(rig.commands).isEmpty();
    }

    @Test
    void aManagerThatJoinsInTheLastMomentStopsTheRestart() {
        onListing = () -> rig.engine = () -> Swarms.hasLeader(2, 1);
        heal();
        assertThat(rig.commands).isEmpty();
    }

    @Test
    void withoutARestartTheOperatorIsToldThatDockerMayForceAgain() {
        users = Set.of();
        heal();
        assertThat(rig.commands).isEmpty();
        assertThat(stateDir.resolve(Journal.FILE)).content().contains("force again by itself");
    }

    private void stopProxy() {
        proxy = new StandaloneContainer(proxy.id(), proxy.name(), false, proxy.meantToRun(), proxy.startedAt());
    }

    /** The command may return while the old engine still runs. */
    @Test
    void aContainerThatTheRestartLeavesStoppedIsStartedOnce() {
        heal();
        rig.runSeconds(10);
        stopProxy();
        rig.runSeconds(60);
        assertThat(started).containsExactly("c9");
    }

    @Test
    void aContainerThatCameBackAndWasThenStoppedStaysStopped() {
        heal();
        proxy = new StandaloneContainer("c9", "proxy", false, true, rig.clock.now());
        rig.runSeconds(60);
        assertThat(started).isEmpty();
    }

    @Test
    void aContainerThatWasStoppedBeforeStaysStopped() {
        stopProxy();
        heal();
        rig.runSeconds(60);
        assertThat(started).isEmpty();
    }

    @Test
    void aContainerThatIsStoppedMuchLaterStaysStopped() {
        heal();
        rig.runSeconds(200);
        stopProxy();
        rig.runSeconds(60);
        assertThat(started).isEmpty();
    }

    @Test
    void aJobIsNotRunAgain() {
        proxy = new StandaloneContainer("c9", "migration", true, false, Instant.EPOCH);
        heal();
        stopProxy();
        rig.runSeconds(60);
        assertThat(started).isEmpty();
    }

    @Test
    void aCommandThatStoppedNothingUndoesNoStop() {
        rig.onCommand = () -> {};
        rig.commandResult = new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, "exit status 5");
        heal();
        stopProxy();
        rig.runSeconds(60);
        assertThat(started).isEmpty();
    }

    @Test
    void anEngineThatWouldNotStartAgainIsNotRestartedEvenWithADeadNetwork() {
        riskOfStart = "live-restore";
        heal();
        rig.networkAlive = false;
        rig.runSeconds(200);
        assertThat(rig.commands).isEmpty();
        assertThat(rig.healer.status().cure().explanation()).contains("port 7946", "live-restore");
    }

    @Test
    void aTaskThatStopsSlowlyIsWaitedFor() {
        secondsToStop = 20;
        heal();
        assertThat(created).isAfterOrEqualTo(stopsAt);
    }

    @Test
    void aDatabaseThatStartedAgainDuringThatWaitIsNotStoppedASecondTime() {
        secondsToStop = 20;
        riskOfNewTask = "it would stop db: it must not run twice";
        heal();
        assertThat(rig.commands).isEmpty();
    }

    @Test
    void aTaskThatIsStillStoppingIsNotKilled() {
        secondsToStop = 100;
        heal();
        assertThat(rig.commands).isEmpty();
    }

    /** Otherwise a manager that returns would read "no leader" here, and could force too. */
    @Test
    void theStatusShowsTheLeaderBeforeTheRestart() {
        List<SwarmState> shown = new ArrayList<>();
        Runnable restart = rig.onCommand;
        rig.onCommand = () -> {
            shown.add(rig.healer.status().state());
            restart.run();
        };
        heal();
        assertThat(shown).containsExactly(SwarmState.HAS_LEADER);
    }

    @Test
    void aLoadBalancerThatNoServiceUsesIsNoReason() {
        users = Set.of();
        heal();
        othersReturnAndTakeTheTask();
        assertThat(rig.commands).isEmpty();
    }

    /** An engine that starts without a leader has no ingress network. */
    @Test
    void aLoadBalancerThatCameAfterTheForceIsNoReason() {
        rig.onForce = _ -> {
            rig.onCommand.run();
            return new ApiReply.Ok<>("m1");
        };
        heal();
        othersReturnAndTakeTheTask();
        assertThat(rig.commands).isEmpty();
    }

    @Test
    void aManagerThatHasJoinedMeanwhileKeepsItsQuorum() {
        rig.onForce = _ -> {
            rig.engine = () -> Swarms.hasLeader(2, 1);
            return new ApiReply.Ok<>("m1");
        };
        heal();
        assertThat(rig.commands).isEmpty();
    }

    @Test
    void anElectionAfterACallThatFailedLeavesTheLoadBalancersWhole() {
        rig.onForce = _ -> {
            rig.engine = () -> Swarms.hasLeader(3, 1);
            return new ApiReply.Refused<>(500, "no");
        };
        heal();
        othersReturnAndTakeTheTask();
        assertThat(rig.commands).isEmpty();
    }

    @Test
    void anEngineWithAFrozenTaskIsLeftRunning() {
        frozen = List.of(new TaskContainer("c1", "t0", "db", "db", "m1", true, false));
        heal();
        assertThat(rig.commands).isEmpty();
    }

    @Test
    void anUnsafeRestartIsLeftOutAndTheFaultIsToldOnceClientsMeetIt() {
        risk = "it would stop the container dns";
        heal();
        rig.runSeconds(120);
        assertThat(rig.healer.status().services().faults()).isEmpty();
        rig.newHealer(HealMode.GUARDED);
        rig.master();
        othersReturnAndTakeTheTask();
        assertThat(rig.commands).isEmpty();
        assertThat(rig.healer.status().services().text()).contains("network ingress", "restart of Docker");
        assertThat(rig.healer.status().cure().reason()).isEqualTo(Reason.RESTART_UNSAFE);
        risk = "";
        rig.runSeconds(120);
        assertThat(rig.commands).hasSize(1);
    }

    @Test
    void aForceByHandIsFoundByTheNewGossipNameAndOnlyReported() {
        rig.runSeconds(60);
        gossip = "forced by hand";
        othersReturnAndTakeTheTask();
        assertThat(rig.commands).isEmpty();
        assertThat(rig.healer.status().services().text()).contains("network ingress", "systemctl restart docker");
    }

    /** As seen on a slow host. */
    @Test
    void anEngineThatTheRevivalLeftStuckIsRestarted() {
        users = Set.of();
        rig.networkAlive = false;
        rig.onRevive = () -> rig.engine = () -> new EngineReplies(
                new ApiReply.Ok<>(new EngineInfo("active", true, "", "", "connection is closing", List.of(), null)),
                new ApiReply.NotAsked<>());
        heal();
        assertThat(rig.commands).hasSize(1);
        assertThat(rig.heard).contains("forced success");
    }
}
