package dev.holdfast.swarm.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.InMemoryStateDirectory;
import dev.holdfast.swarm.SwarmFixtures;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DaemonInfo;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.RecoveryLosses;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.peer.HypotheticalLoss;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests what the agent does about the data that a recovery would lose despite all pins. */
class RecoveryLossesTest {
    private static final RecoveryLosses LOSSES = new RecoveryLosses(List.of("anon"), Optional.of(List.of("scratch")));

    private final ReconcilerFixture fixture = new ReconcilerFixture(new InMemoryStateDirectory());
    private final List<String> calls = new ArrayList<>();
    private long settingsVersion = 1;

    @BeforeEach
    void stubDocker() {
        TaskContainer task = new TaskContainer(
                "c1",
                "t1",
                "s1",
                "anon",
                "m1",
                /* paused= */ false,
                DataLocation.NONE,
                /* hasAnonymousVolume= */ true,
                /* ready= */ true,
                /* pausedPorts= */ List.of(),
                /* volumes= */ List.of(),
                /* misplacedMount= */ Optional.empty());
        fixture.stubs.put("listTaskContainers", _ -> new ApiReply.Ok<>(List.of(task)));
        fixture.stubs.put(
                "listStandaloneContainers",
                _ -> new ApiReply.Ok<>(List.of(container("scratch", true), container("proxy", false))));
        fixture.stubs.put("readSettingsVersion", _ -> new ApiReply.Ok<>(settingsVersion));
        fixture.stubs.put("flushRaftLog", _ -> {
            settingsVersion++;
            return record("flush", "done");
        });
        fixture.restart().runSeconds(1);
    }

    private static StandaloneContainer container(String name, boolean autoRemove) {
        return new StandaloneContainer(
                name,
                name,
                /* running= */ true,
                /* startsWithDaemon= */ false,
                /* awaitsNetwork= */ false,
                /* attachTimedOut= */ false,
                Instant.EPOCH,
                Optional.of(autoRemove));
    }

    private <T> ApiReply<T> record(String call, T result) {
        calls.add(call);
        return new ApiReply.Ok<>(result);
    }

    @Test
    void keepsAnonymousVolumesBeforeTheForceAndBeforeTheRestart() {
        HealConfig defaults = HealConfig.defaults();
        HealConfig heal = new HealConfig(
                defaults.policy(),
                defaults.recoveryDelay(),
                defaults.witnesses(),
                defaults.fenceCheck(),
                defaults.backoffMin(),
                defaults.backoffMax(),
                defaults.bootGrace(),
                defaults.patience(),
                HealConfig.RESTART_BY_SYSTEMD,
                defaults.rejoin());
        fixture.reconciler.submit(new Observation.ConfigReloaded(
                new SwarmConfig(true, SwarmConfig.DEFAULT_DOCKER_HOST, Optional.empty(), heal, Set.of())));
        fixture.stubs.put(
                "inspectDaemon",
                _ -> new ApiReply.Ok<>(new DaemonInfo(Optional.of("first"), List.of(), Optional.empty())));
        fixture.stubs.put("setDrained", _ -> new ApiReply.Ok<>("done"));
        fixture.stubs.put("triggerRaftSnapshot", _ -> new ApiReply.Ok<>("done"));
        fixture.stubs.put("keepVolumes", arguments -> record("keep " + arguments[1], Optional.of("docker rm")));
        fixture.stubs.put("restartDocker", _ -> record("restart", "done"));
        var force = fixture.onForce;
        fixture.onForce = request -> record("force", "").flatMap(_ -> force.apply(request));

        fixture.loseLeader().runSeconds(900);

        assertThat(calls).startsWith("keep anon", "force", "keep scratch", "restart");
    }

    @Test
    void namesTheLossesInTheForecastAndInThePreview() {
        var loss = new HypotheticalLoss(Set.of("m2"), Set.of(), Set.of(), Set.of(), Set.of());
        var forecast = (PeerReply.Forecast) fixture.reconciler.handlePeerRequest(
                "a1", new PeerRequest.WhatIf(loss, /* master= */ true, Optional.empty()));
        assertThat(forecast.losses()).contains(LOSSES);

        fixture.loseLeader().runSeconds(10);
        assertThat(fixture.reconciler.healRequests().preview().world().recoveryLosses())
                .isEqualTo(LOSSES);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # leader, policy,  change,    expected writes
            1,        GUARDED, SERVICE,   1
            1,        MANUAL,  NODE,      1
            1,        GUARDED, settings,  1
            1,        GUARDED, CONTAINER, 0
            1,        GUARDED, DAEMON,    0
            1,        OBSERVE, SERVICE,   0
            2,        GUARDED, SERVICE,   0
            """)
    void followsEachChangeWithOneWriteOnTheLeader(int leader, RecoveryPolicy policy, String change, int writes) {
        fixture.dockerReplies = () -> SwarmFixtures.hasLeader(/* count= */ 2, leader);
        fixture.reconciler.submit(new Observation.ConfigReloaded(ReconcilerFixture.config(policy)));
        fixture.runSeconds(60);
        calls.clear();

        if (change.equals("settings")) {
            settingsVersion++;
            fixture.runSeconds(16);
        } else {
            fixture.reconciler.submit(
                    new Observation.DockerEvent(Query.EventType.valueOf(change), fixture.clock.timestamp()));
            fixture.runSeconds(1);
        }
        assertThat(calls).hasSize(writes);

        fixture.runSeconds(600);
        assertThat(calls).hasSize(writes);
        assertThat(fixture.reconciler.world().history().entries()).isEmpty();
    }
}
