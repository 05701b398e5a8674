package dev.holdfast.agent.monitoring.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.cluster.heal.HealerStatus;
import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.failover.notify.HookCounters;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.config.report.Position;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.vrrp.engine.status.EngineStatus;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests the problems that an agent derives from its own status. VRRP problems are covered by the end-to-end
 * tests.
 */
class HostFindingsTest {
    @Test
    void findsNothingOnHealthyHost() {
        assertThat(findings(Optional.empty())).isEmpty();
    }

    @Test
    void listsConfigurationHookAndPortProblemsMostSevereFirst() {
        ConfigWarning problemWarning = ConfigWarning.of(
                WarningReason.SCRIPT_FORCES_SWARM, new Position("h.conf", 7), "notify", "forces a Swarm");
        ConfigWarning harmlessWarning =
                ConfigWarning.of(WarningReason.NOT_CARRIED_OVER, new Position("h.conf", 1), "router_id", "a label");
        var configuration = new AgentStatus.Configuration(
                "h.conf", List.of(harmlessWarning, problemWarning), Optional.of("h.conf:3: priority = 300"));
        var failingHook = new HookCounters.Totals.Failing("VI_1", "hook /x for MASTER failed: exit status 1");
        AgentStatus status = status(configuration, List.of(failingHook), /* httpOpen= */ false, Optional.empty());

        assertThat(HostFindings.of(status))
                .extracting(Finding::code)
                .containsExactly(
                        FindingCode.CONFIGURATION_REJECTED,
                        FindingCode.SCRIPT_FORCES_SWARM,
                        FindingCode.HOOK_FAILED,
                        FindingCode.HTTP_BIND_FAILED);
    }

    @Test
    void reportsMissingLeaderDuringElection() {
        World world = WorldFixtures.afterPolls(WorldFixtures.initial(), SwarmState.ELECTING, /* seconds= */ 0);

        assertThat(findings(world)).extracting(Finding::code).containsExactly(FindingCode.SWARM_NO_LEADER);
    }

    @Test
    void toleratesManagerThatHasBeenStartingForOneMinute() {
        World world = WorldFixtures.afterPolls(WorldFixtures.initial(), SwarmState.STARTING, /* seconds= */ 60);

        assertThat(findings(world)).isEmpty();
    }

    @Test
    void reportsManagerThatHasBeenStartingForOverTwoMinutes() {
        World world = WorldFixtures.afterPolls(WorldFixtures.initial(), SwarmState.STARTING, /* seconds= */ 121);

        assertThat(findings(world)).extracting(Finding::code).containsExactly(FindingCode.SWARM_NO_LEADER);
    }

    @Test
    void reportsDeniedAccessToDocker() {
        World world = WorldFixtures.afterFailedPolls(
                WorldFixtures.initial(), ConnectionFault.PERMISSION_DENIED, /* seconds= */ 0);

        assertThat(findings(world)).extracting(Finding::code).containsExactly(FindingCode.DOCKER_DOWN);
    }

    @Test
    void ignoresStoppedDockerOnHostThatWasNeverInSwarm() {
        World world = WorldFixtures.afterFailedPolls(
                WorldFixtures.initial(), ConnectionFault.NOT_RUNNING, /* seconds= */ 600);

        assertThat(findings(world)).isEmpty();
    }

    @Test
    void suggestsHandOverOnlyOnMasterWhenDockerIsDown() {
        World healthy = WorldFixtures.inState(SwarmState.HAS_LEADER);
        World dockerDown = WorldFixtures.afterFailedPolls(healthy, ConnectionFault.NOT_RUNNING, /* seconds= */ 0);

        assertThat(findings(dockerDown.update(new Observation.MastershipChanged(true))))
                .singleElement()
                .asString()
                .contains("Without track.swarm, the address stays there", "holdfast handover");
        assertThat(findings(dockerDown))
                .singleElement()
                .asString()
                .contains("Docker does not answer on a")
                .doesNotContain("handover");
    }

    private static List<Finding> findings(World world) {
        return findings(Optional.of(new HealerStatus(
                Round.evaluate(world, Gate.ALL), /* operationCounts= */ Map.of(), /* refusals= */ Map.of())));
    }

    /** Returns the findings of host "a" when nothing but the Swarm can be wrong. */
    private static List<Finding> findings(Optional<HealerStatus> healer) {
        var configuration =
                new AgentStatus.Configuration("h.conf", /* warnings= */ List.of(), /* reloadError= */ Optional.empty());
        return HostFindings.of(status(configuration, /* failingHooks= */ List.of(), /* httpOpen= */ true, healer));
    }

    private static AgentStatus status(
            AgentStatus.Configuration configuration,
            List<HookCounters.Totals.Failing> failingHooks,
            boolean httpOpen,
            Optional<HealerStatus> swarm) {
        return new AgentStatus(
                "a",
                "1",
                configuration,
                /* instances= */ List.of(),
                new EngineStatus(/* groups= */ List.of(), /* startsAt= */ Optional.empty()),
                /* strayRejects= */ Map.of(),
                /* trackers= */ List.of(),
                new HookCounters.Totals(
                        /* succeeded= */ Map.of(), /* failed= */ Map.of(), /* dropped= */ Map.of(), failingHooks),
                swarm,
                PeersStatus.OFF,
                AlertStatus.OFF,
                /* settings= */ List.of(),
                new PlannedWork(/* inMaintenance= */ false, /* members= */ List.of(), /* absent= */ Set.of()),
                new AgentStatus.ProcessCounters(
                        /* reloads= */ 0,
                        /* reloadsRefused= */ 0,
                        /* logLinesDropped= */ 0,
                        /* fifoEventsLost= */ 0,
                        httpOpen,
                        /* httpRefusals= */ Map.of(),
                        /* failingTasks= */ List.of()),
                /* serviceRouters= */ List.of());
    }

    @Test
    void maintenanceDoesNotExcuseAWrongConfiguration() {
        Finding wrongFile = new Finding(FindingCode.CONFIGURATION_REJECTED, "file", "It is wrong", List.of());
        Finding dockerDown = new Finding(FindingCode.DOCKER_DOWN, "a", "Docker is down", List.of());
        PlannedWork maintenance = new PlannedWork(/* inMaintenance= */ true, List.of(), Set.of());

        assertThat(Triage.ofHost(List.of(wrongFile, dockerDown), maintenance, Optional.empty()))
                .containsExactly(wrongFile);
    }
}
