package dev.holdfast.agent.monitoring.status.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.Fixtures;
import dev.holdfast.agent.cluster.heal.HealerStatus;
import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.failover.notify.HookCounters;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.status.WorldFixtures;
import dev.holdfast.agent.monitoring.status.triage.PlannedWork;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.config.report.Position;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.vrrp.election.TransitionReason;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.status.EngineStatus;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.engine.status.InstanceStatus.RejectedSender;
import dev.holdfast.vrrp.engine.status.VipConflict;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.RejectReason;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests the problems that an agent derives from its own status. Most VRRP problems are covered by the end-to-end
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
                ConfigWarning.of(WarningReason.NOT_CONVERTED, new Position("h.conf", 1), "router_id", "a label");
        var configuration = new AgentSnapshot.Configuration(
                "h.conf", List.of(harmlessWarning, problemWarning), Optional.of("h.conf:3: priority = 300"));
        var failingHook = new HookCounters.Totals.Failing("VI_1", "hook /x for MASTER failed: exit status 1");
        AgentSnapshot status = status(configuration, List.of(failingHook), /* httpOpen= */ false, Optional.empty());

        assertThat(HostFindings.of(status))
                .extracting(Finding::code)
                .containsExactly(
                        FindingCode.CONFIGURATION_REJECTED,
                        FindingCode.SCRIPT_INCOMPATIBLE,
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
    void suggestsHandoverOnlyOnMasterWhenDockerIsDown() {
        World healthy = WorldFixtures.inState(SwarmState.HAS_LEADER);
        World dockerDown = WorldFixtures.afterFailedPolls(healthy, ConnectionFault.NOT_RUNNING, /* seconds= */ 0);

        assertThat(findings(dockerDown.update(new Observation.MastershipChanged(true))))
                .map(finding -> finding.text() + finding.remedy())
                .singleElement()
                .asString()
                .contains("it keeps the VIP unless track.swarm is enabled", "holdfast handover");
        assertThat(findings(dockerDown))
                .map(finding -> finding.text() + finding.remedy())
                .singleElement()
                .asString()
                .contains("Docker is not responding on a")
                .doesNotContain("handover");
    }

    @Test
    void advisesOnTokenBeforeFirewallWhenHostsWithDifferentTokensBothOwnTheVip() {
        var configuration = new AgentSnapshot.Configuration(
                "h.conf", /* warnings= */ List.of(), /* reloadError= */ Optional.empty());
        var peers = new PeersStatus(true, "", 0, List.of(), Map.of(), Map.of("wrong-token", 8L), Map.of(), false);
        var instance = new AgentSnapshot.Instance(masterThatRejects(RejectReason.HMAC_BAD), /* trackers= */ List.of());

        List<Finding> findings = HostFindings.of(
                status(configuration, /* failingHooks= */ List.of(), true, Optional.empty(), List.of(instance), peers));

        assertThat(findings)
                .extracting(Finding::code)
                .containsExactly(FindingCode.ADVERTISEMENTS_REJECTED, FindingCode.VIP_CONFLICT);
        assertThat(findings.getFirst().text())
                .isEqualTo("VRRP advertisements for 10.0.0.70 are being rejected. 10.0.0.61 uses a different cluster"
                        + " token or signing key for VI_1, so both hosts may own the VIP.");
        assertThat(findings.getFirst().remedy())
                .containsExactly("sudo holdfast join a   # on 10.0.0.61, to give it the same cluster token (in a"
                        + " container, set the same HOLDFAST_TOKEN); if it is not one of your hosts, change its"
                        + " virtual router ID instead");
    }

    /** Returns a MASTER that rejects the advertisements of another host, which is using the same VIP. */
    private static InstanceStatus masterThatRejects(RejectReason reason) {
        var spec = Fixtures.spec("VI_1", 51, 100);
        return new InstanceStatus(
                spec,
                VrrpState.MASTER,
                Instant.EPOCH,
                TransitionReason.MASTER_DOWN,
                /* effectivePriority= */ 100,
                /* masterAddress= */ Optional.empty(),
                /* masterPriority= */ 100,
                spec.addresses(),
                /* faults= */ List.of(),
                /* advertisementsSent= */ 8,
                /* advertisementsReceived= */ 0,
                /* resignationsSent= */ 0,
                /* resignationsReceived= */ 0,
                Map.of(reason, 8L),
                List.of(new RejectedSender(IpAddress.parse("10.0.0.61"), reason)),
                List.of(new VipConflict(spec.addresses().getFirst().address(), "02:00:00:00:00:07", Instant.EPOCH)),
                /* conflictsFound= */ 1,
                /* clock= */ Optional.empty(),
                /* rival= */ Optional.empty(),
                /* lastSigner= */ Optional.empty(),
                Map.of(VrrpState.MASTER, 1L));
    }

    private static List<Finding> findings(World world) {
        return findings(Optional.of(new HealerStatus(
                Round.evaluate(world, Gate.ALL), /* operationCounts= */ Map.of(), /* refusals= */ Map.of())));
    }

    /** Returns the findings of host "a" when nothing but the Swarm can be wrong. */
    private static List<Finding> findings(Optional<HealerStatus> healing) {
        var configuration = new AgentSnapshot.Configuration(
                "h.conf", /* warnings= */ List.of(), /* reloadError= */ Optional.empty());
        return HostFindings.of(status(configuration, /* failingHooks= */ List.of(), /* httpOpen= */ true, healing));
    }

    private static AgentSnapshot status(
            AgentSnapshot.Configuration configuration,
            List<HookCounters.Totals.Failing> failingHooks,
            boolean httpOpen,
            Optional<HealerStatus> swarm) {
        return status(configuration, failingHooks, httpOpen, swarm, /* instances= */ List.of(), PeersStatus.OFF);
    }

    private static AgentSnapshot status(
            AgentSnapshot.Configuration configuration,
            List<HookCounters.Totals.Failing> failingHooks,
            boolean httpOpen,
            Optional<HealerStatus> swarm,
            List<AgentSnapshot.Instance> instances,
            PeersStatus peers) {
        return new AgentSnapshot(
                "a",
                "1",
                configuration,
                instances,
                new EngineStatus(/* groups= */ List.of(), /* startsAt= */ Optional.empty()),
                /* strayRejects= */ Map.of(),
                /* trackers= */ List.of(),
                new HookCounters.Totals(
                        /* succeeded= */ Map.of(), /* failed= */ Map.of(), /* dropped= */ Map.of(), failingHooks),
                swarm,
                peers,
                AlertStatus.OFF,
                /* settings= */ List.of(),
                new PlannedWork(/* inMaintenance= */ false, /* members= */ List.of(), /* absent= */ Set.of()),
                new AgentSnapshot.ProcessCounters(
                        /* reloads= */ 0,
                        /* reloadsRefused= */ 0,
                        /* logLinesDropped= */ 0,
                        httpOpen,
                        /* httpRefusals= */ Map.of(),
                        /* failingTasks= */ List.of()),
                /* serviceRouters= */ List.of());
    }
}
