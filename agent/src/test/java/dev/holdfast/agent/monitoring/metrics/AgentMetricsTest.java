package dev.holdfast.agent.monitoring.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.Fixtures;
import dev.holdfast.agent.cluster.heal.HealerStatus;
import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.failover.notify.HookCounters;
import dev.holdfast.agent.failover.track.TrackerEffect;
import dev.holdfast.agent.failover.track.TrackerStatus;
import dev.holdfast.agent.monitoring.status.AgentStatus;
import dev.holdfast.agent.monitoring.status.AlertStatus;
import dev.holdfast.agent.monitoring.status.HostReport;
import dev.holdfast.agent.monitoring.status.HttpRefusal;
import dev.holdfast.agent.monitoring.status.MaintenanceStatus;
import dev.holdfast.agent.monitoring.status.ReportCodec;
import dev.holdfast.agent.monitoring.status.Reports;
import dev.holdfast.agent.runtime.text.JsonCodec;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.vrrp.engine.status.EngineStatus;
import dev.holdfast.vrrp.engine.status.EngineStatus.GroupStatus;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.engine.status.VipConflict;
import dev.holdfast.vrrp.fsm.TransitionReason;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.policy.RiseFall;
import dev.holdfast.vrrp.wire.RejectReason;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** Tests the Prometheus output for a sample agent status, whose counters have distinct values. */
class AgentMetricsTest {
    @Test
    void exportsTheDocumentedNamesAndLabels() {
        String text =
                new AgentMetrics(new AgentTimers(), () -> Optional.of(status()), Optional::empty, () -> false).scrape();
        assertThat(text.lines())
                .contains(
                        "holdfast_up 1.0",
                        "holdfast_build_info{version=\"1.2.3\"} 1",
                        "holdfast_vrrp_state{family=\"ipv4\",interface=\"eth0\",vrid=\"51\",vrrp_instance=\"VI_1\"} 2.0",
                        "holdfast_vrrp_priority{vrrp_instance=\"VI_1\"} 90.0",
                        "holdfast_vrrp_addresses_held{vrrp_instance=\"VI_1\"} 1.0",
                        "holdfast_vrrp_transitions_total{to=\"MASTER\",vrrp_instance=\"VI_1\"} 4.0",
                        "holdfast_vrrp_transitions_total{to=\"FAULT\",vrrp_instance=\"VI_1\"} 0.0",
                        "holdfast_vrrp_adverts_sent_total{vrrp_instance=\"VI_1\"} 12.0",
                        "holdfast_vrrp_adverts_received_total{vrrp_instance=\"VI_1\"} 34.0",
                        "holdfast_vrrp_resignations_sent_total{vrrp_instance=\"VI_1\"} 1.0",
                        "holdfast_vrrp_resignations_received_total{vrrp_instance=\"VI_1\"} 2.0",
                        "holdfast_vrrp_rejected_total{reason=\"auth_data\",vrrp_instance=\"VI_1\"} 5.0",
                        "holdfast_vrrp_rejected_total{reason=\"ttl\",vrrp_instance=\"VI_1\"} 0.0",
                        "holdfast_vrrp_vip_conflict{vrrp_instance=\"VI_1\"} 1.0",
                        "holdfast_vrrp_vip_conflicts_total{vrrp_instance=\"VI_1\"} 2.0",
                        "holdfast_vrrp_stray_rejected_total{interface=\"eth1\",reason=\"unknown_vrid\"} 6.0",
                        "holdfast_tracker_up{kind=\"script\",name=\"api\"} 0.0",
                        "holdfast_notify_runs_total{result=\"success\",vrrp_instance=\"VI_1\"} 2.0",
                        "holdfast_notify_runs_total{result=\"failure\",vrrp_instance=\"VI_1\"} 1.0",
                        "holdfast_notify_dropped_total{vrrp_instance=\"VI_1\"} 9.0",
                        "holdfast_swarm_state{state=\"NO_LEADER\"} 1.0",
                        "holdfast_swarm_state{state=\"HAS_LEADER\"} 0.0",
                        "holdfast_swarm_force_total{result=\"success\"} 1.0",
                        "holdfast_swarm_force_total{result=\"failure\"} 0.0",
                        "holdfast_swarm_heal_refusals_total{reason=\"engine-down\"} 3.0",
                        "holdfast_swarm_managers 0.0",
                        "holdfast_peers_configured 3.0",
                        "holdfast_peers_connected 1.0",
                        "holdfast_peers_requests_total{result=\"answered\",type=\"report\"} 7.0",
                        "holdfast_peers_refused_total{reason=\"wrong-token\"} 8.0",
                        "holdfast_peers_refused_total{reason=\"not-tls\"} 0.0",
                        "holdfast_swarm_managers_reachable 0.0",
                        "holdfast_swarm_heal_plan{plan=\"refuse\",reason=\"engine-down\"} 1.0",
                        "holdfast_reloads_total{result=\"success\"} 1.0",
                        "holdfast_reloads_total{result=\"refused\"} 2.0",
                        "holdfast_log_lines_dropped_total 3.0",
                        "holdfast_http_refused_total{reason=\"too-many-connections\"} 0.0",
                        "holdfast_http_refused_total{reason=\"slow-reader\"} 6.0")
                .anyMatch(line -> line.startsWith("jvm_memory_used_bytes"));
        assertThat(text.lines().filter(line -> line.startsWith("holdfast_tracker_up")))
                .hasSize(1);
    }

    @Test
    void writesHelpAndTypeOncePerMetric() {
        String text =
                new AgentMetrics(new AgentTimers(), () -> Optional.of(status()), Optional::empty, () -> false).scrape();
        List<String> types =
                text.lines().filter(line -> line.startsWith("# TYPE holdfast_")).toList();
        assertThat(types).doesNotHaveDuplicates().hasSizeGreaterThan(15);
        assertThat(text.lines().filter(line -> line.startsWith("# HELP holdfast_")))
                .hasSameSizeAs(types);
    }

    @Test
    void removesAndRestoresMetersWithTheirSource() {
        AtomicReference<AgentStatus> currentStatus = new AtomicReference<>(status());
        AgentMetrics metrics = new AgentMetrics(
                new AgentTimers(), () -> Optional.ofNullable(currentStatus.get()), Optional::empty, () -> false);
        List<String> first = holdfastSamples(metrics);
        currentStatus.set(null);
        assertThat(holdfastSamples(metrics)).containsExactly("holdfast_up 0.0");
        currentStatus.set(status());
        assertThat(holdfastSamples(metrics)).hasSizeGreaterThan(100).isEqualTo(first);
    }

    private static List<String> holdfastSamples(AgentMetrics metrics) {
        return metrics.scrape()
                .lines()
                .filter(line -> line.startsWith("holdfast_"))
                .toList();
    }

    @Test
    void exportsOnlyUpGaugeWhenAgentDoesNotRespond() {
        String text = new AgentMetrics(new AgentTimers(), Optional::empty, Optional::empty, () -> false).scrape();
        assertThat(text.lines().filter(line -> line.startsWith("holdfast_"))).containsExactly("holdfast_up 0.0");
    }

    @Test
    void exportsKeepalivedExporterNamesOnlyWhenEnabled() {
        String labels = "{iname=\"VI_1\",intf=\"eth0\",vrid=\"51\"} ";
        String text =
                new AgentMetrics(new AgentTimers(), () -> Optional.of(status()), Optional::empty, () -> true).scrape();
        assertThat(text.lines())
                .contains(
                        "keepalived_up 1.0",
                        "keepalived_vrrp_state{iname=\"VI_1\",intf=\"eth0\",ip_address=\"10.0.0.70/24\",vrid=\"51\"} 2.0",
                        "keepalived_advertisements_received_total" + labels + "34.0",
                        "keepalived_advertisements_sent_total" + labels + "12.0",
                        "keepalived_become_master_total" + labels + "4.0",
                        "keepalived_release_master_total" + labels + "3.0",
                        "keepalived_priority_zero_received_total" + labels + "2.0",
                        "keepalived_priority_zero_sent_total" + labels + "1.0",
                        "keepalived_packet_length_errors_total" + labels + "0.0",
                        "keepalived_ip_ttl_errors_total" + labels + "0.0",
                        "keepalived_invalid_type_received_total" + labels + "0.0",
                        "keepalived_address_list_errors_total" + labels + "0.0",
                        "keepalived_advertisements_interval_errors_total" + labels + "0.0",
                        "keepalived_authentication_invalid_total" + labels + "0.0",
                        "keepalived_authentication_mismatch_total" + labels + "0.0",
                        "keepalived_authentication_failure_total" + labels + "5.0",
                        "keepalived_script_status{name=\"api\"} 0.0",
                        "keepalived_script_state{name=\"api\"} 0.0",
                        "# TYPE keepalived_vrrp_state gauge",
                        "# TYPE keepalived_advertisements_sent_total counter",
                        "holdfast_up 1.0");
        assertThat(new AgentMetrics(new AgentTimers(), Optional::empty, Optional::empty, () -> true)
                        .scrape()
                        .lines())
                .contains("keepalived_up 0.0");
        assertThat(new AgentMetrics(new AgentTimers(), () -> Optional.of(status()), Optional::empty, () -> false)
                        .scrape())
                .doesNotContain("keepalived_");
    }

    /** Returns a status that yields at least one sample of every metric. */
    static AgentStatus fullStatus() {
        AgentStatus base = status();
        TrackerStatus file = new TrackerStatus("load", TrackerKind.FILE, RiseFall.State.UP, 7, Optional.of("7"));
        return new AgentStatus(
                base.node(),
                base.version(),
                base.configuration(),
                base.instances(),
                base.vrrp(),
                base.strayRejects(),
                List.of(base.trackers().getFirst(), file),
                base.hooks(),
                Optional.of(healing(Reports.withQueryResult(
                        Reports.world(SwarmState.HAS_LEADER, null, 0)
                                .update(new Observation.RoutersChanged(
                                        "cube01",
                                        List.of(new AddressReport.Router(
                                                "10.0.0.53",
                                                AddressReport.Kind.SERVICE,
                                                AddressReport.ElectionRole.OUT,
                                                Optional.empty())))),
                        new Query.ListServices(),
                        new ApiReply.Ok<>(new Workload(List.of(), List.of(), true))))),
                base.peers(),
                base.alerts(),
                base.settings(),
                base.maintenance(),
                base.process(),
                List.of());
    }

    private static AgentStatus status() {
        InstanceStatus vrrp = new InstanceStatus(
                Fixtures.spec("VI_1", 51, 100),
                VrrpState.MASTER,
                Instant.EPOCH,
                TransitionReason.MASTER_DOWN,
                90,
                Optional.empty(),
                90,
                Fixtures.spec("VI_1", 51, 100).addresses(),
                List.of(),
                12,
                34,
                1,
                2,
                Map.of(RejectReason.AUTH_DATA, 5L),
                List.of(),
                List.of(new VipConflict(IpAddress.parse("10.0.0.70"), "02:00:00:00:00:07", Instant.EPOCH)),
                2,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Map.of(VrrpState.MASTER, 4L));
        TrackerStatus down =
                new TrackerStatus("api", TrackerKind.SCRIPT, RiseFall.State.DOWN, 0, Optional.of("exit status 1"));
        TrackerStatus unknown =
                new TrackerStatus("eth5", TrackerKind.INTERFACE, RiseFall.State.UNKNOWN, 0, Optional.empty());
        HealerStatus heal = healing(Reports.world(SwarmState.NO_LEADER, null, 0));
        return new AgentStatus(
                "cube01",
                "1.2.3",
                new AgentStatus.Configuration("holdfast.conf", List.of(), Optional.empty()),
                List.of(new AgentStatus.Instance(vrrp, List.of(new TrackerEffect(down, -10, -10, false)))),
                new EngineStatus(
                        List.of(new GroupStatus("G1", List.of("VI_1"), VrrpState.MASTER, Instant.EPOCH)),
                        Optional.empty()),
                Map.of("eth1", Map.of(RejectReason.UNKNOWN_VRID, 6L)),
                List.of(down, unknown),
                new HookCounters.Totals(
                        Map.of("VI_1", 2L, "group G1", 4L), Map.of("VI_1", 1L), Map.of("VI_1", 9L), List.of()),
                Optional.of(heal),
                new PeersStatus(
                        true,
                        "",
                        3,
                        List.of(Reports.connectedPeer("b", "10.0.0.2:9652"), PeersStatus.Peer.neverContacted("c")),
                        Map.of("report", Map.of("answered", 7L)),
                        Map.of(PeerRefusal.WRONG_TOKEN.label(), 8L),
                        false),
                AlertStatus.OFF,
                List.of(),
                MaintenanceStatus.ALL_IN_SERVICE,
                new AgentStatus.ProcessCounters(1, 2, 3, 4, true, Map.of(HttpRefusal.SLOW_READER, 6L), List.of()),
                List.of());
    }

    /** The HTTP server uses virtual threads, on which a scrape would allocate a hundred times as much memory. */
    @Test
    void scrapesOnPlatformThreadWhenCalledFromVirtualThread() throws InterruptedException {
        AtomicReference<Thread> writer = new AtomicReference<>();
        AgentMetrics metrics = new AgentMetrics(
                new AgentTimers(),
                () -> {
                    writer.set(Thread.currentThread());
                    return Optional.of(status());
                },
                Optional::empty,
                () -> false);
        assertThat(Thread.ofVirtual().start(metrics::scrape).join(Duration.ofSeconds(30)))
                .isTrue();
        assertThat(writer.get()).isNotNull().returns(false, Thread::isVirtual);
    }

    private static HealerStatus healing(World world) {
        return new HealerStatus(
                Round.evaluate(world, Gate.ALL).withPlan(Rules.FORCE, new Plan.Refuse(Reason.ENGINE_DOWN, "")),
                Map.of(new Journal.Outcome(Action.FORCE, Result.SUCCESS), 1L),
                Map.of(Reason.ENGINE_DOWN, 3L, Reason.BETTER_CANDIDATE, 2L));
    }

    @Test
    void countsEveryRefusalAndEveryAction() {
        String text =
                new AgentMetrics(new AgentTimers(), () -> Optional.of(status()), Optional::empty, () -> false).scrape();
        assertThat(text).contains("holdfast_swarm_heal_refusals_total{reason=\"better-candidate\"} 2.0");
        assertThat(EnumSet.complementOf(EnumSet.of(Action.FORCE)))
                .allMatch(action -> text.contains("_total{action=\"" + action.label() + "\""));
    }

    @Test
    void roundTripsReportThroughFullAndBriefJson() throws IOException {
        HostReport report = HostReport.of(fullStatus(), new HostReport.Network(List.of("10.0.0.1"), Map.of()));
        assertThat(JsonCodec.read(JsonCodec.write(report), HostReport.class)).isEqualTo(report);
        assertThat(ReportCodec.readPeerReport("b", ReportCodec.writeBrief(report))
                        .vrrp()
                        .instances()
                        .getFirst()
                        .trackers())
                .isEqualTo(report.vrrp().instances().getFirst().trackers());
    }
}
