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
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the problems that an agent derives from its own status. VRRP problems are covered by the end-to-end
 * tests.
 */
class HostFindingsTest {
    private static AgentStatus status(
            AgentStatus.Configuration configuration, List<HookCounters.Totals.Failing> failingHooks, boolean httpOpen) {
        return status(configuration, failingHooks, httpOpen, Optional.empty());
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
                List.of(),
                new EngineStatus(List.of(), Optional.empty()),
                Map.of(),
                List.of(),
                new HookCounters.Totals(Map.of(), Map.of(), Map.of(), failingHooks),
                swarm,
                PeersStatus.OFF,
                AlertStatus.OFF,
                List.of(),
                MaintenanceStatus.ALL_IN_SERVICE,
                new AgentStatus.ProcessCounters(0, 0, 0, 0, httpOpen, Map.of(), List.of()),
                List.of());
    }

    @Test
    void listsConfigurationHookAndPortProblemsMostSevereFirst() {
        ConfigWarning problemWarning = ConfigWarning.of(
                WarningReason.SCRIPT_FORCES_SWARM, new Position("h.conf", 7), "notify", "forces a Swarm");
        ConfigWarning harmlessWarning =
                ConfigWarning.of(WarningReason.NOT_CARRIED_OVER, new Position("h.conf", 1), "router_id", "a label");

        assertThat(HostFindings.of(status(
                        new AgentStatus.Configuration(
                                "h.conf",
                                List.of(harmlessWarning, problemWarning),
                                Optional.of("h.conf:3: priority = 300")),
                        List.of(new HookCounters.Totals.Failing("VI_1", "hook /x for MASTER failed: exit status 1")),
                        false)))
                .extracting(Finding::code)
                .containsExactly(
                        FindingCode.CONFIGURATION_REFUSED,
                        FindingCode.SCRIPT_FORCES_SWARM,
                        FindingCode.HOOK_FAILED,
                        FindingCode.HTTP_CLOSED);
    }

    @Test
    void findsNothingOnHealthyHost() {
        assertThat(HostFindings.of(
                        status(new AgentStatus.Configuration("h.conf", List.of(), Optional.empty()), List.of(), true)))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "ELECTING, , 0, swarm-no-leader",
        "STARTING, , 60, ''",
        "STARTING, , 121, swarm-no-leader",
        "DOCKER_DOWN, PERMISSION_DENIED, 0, docker-down",
        "DOCKER_DOWN, NOT_RUNNING, 600, ''"
    })
    void reportsUnknownSwarmStateDependingOnCauseAndDuration(
            SwarmState state, ConnectionFault fault, int secondsInState, String expectedCode) {
        assertThat(findings(Reports.world(state, fault, secondsInState)).stream()
                        .map(finding -> finding.code().label())
                        .collect(Collectors.joining()))
                .isEqualTo(expectedCode);
    }

    @Test
    void suggestsHandOverOnlyOnMasterWhenDockerIsDown() {
        World dockerDown = Reports.afterPolls(
                Reports.world(SwarmState.HAS_LEADER, null, 0), SwarmState.DOCKER_DOWN, ConnectionFault.NOT_RUNNING, 0);
        assertThat(findings(dockerDown.update(new Observation.MastershipChanged(true))))
                .singleElement()
                .asString()
                .contains("Without track.swarm the address stays here", "holdfast handover");
        assertThat(findings(dockerDown))
                .singleElement()
                .asString()
                .contains("Docker does not answer on a")
                .doesNotContain("handover");
    }

    private static Optional<HealerStatus> healing(World world) {
        return Optional.of(new HealerStatus(Round.evaluate(world, Gate.ALL), Map.of(), Map.of()));
    }

    private static List<Finding> findings(World world) {
        var file = new AgentStatus.Configuration("h.conf", List.of(), Optional.empty());
        return HostFindings.of(status(file, List.of(), true, healing(world)));
    }
}
