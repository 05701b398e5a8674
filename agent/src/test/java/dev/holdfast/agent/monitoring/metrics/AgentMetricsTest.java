package dev.holdfast.agent.monitoring.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.status.format.ReportCodec;
import dev.holdfast.agent.monitoring.status.host.AgentSnapshot;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.runtime.text.JsonCodec;
import dev.holdfast.swarm.core.plan.Action;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the Prometheus output. The expected values are the arbitrary counters of {@link SampleAgentSnapshot}. */
class AgentMetricsTest {
    private static final AgentSnapshot STATUS = SampleAgentSnapshot.withoutLeader();

    @Test
    void exportsTheDocumentedNamesAndLabels() {
        String text = scrape(Optional.of(STATUS));
        assertThat(text.lines())
                .contains(
                        "holdfast_up 1.0",
                        "holdfast_build_info{version=\"1.2.3\"} 1",
                        "holdfast_vrrp_state{family=\"ipv4\",interface=\"eth0\",vrid=\"51\",vrrp_instance=\"VI_1\"} 2.0",
                        "holdfast_vrrp_priority{vrrp_instance=\"VI_1\"} 90.0",
                        "holdfast_vrrp_vips_assigned{vrrp_instance=\"VI_1\"} 1.0",
                        "holdfast_vrrp_transitions_total{to=\"MASTER\",vrrp_instance=\"VI_1\"} 4.0",
                        "holdfast_vrrp_transitions_total{to=\"FAULT\",vrrp_instance=\"VI_1\"} 0.0",
                        "holdfast_vrrp_advertisements_sent_total{vrrp_instance=\"VI_1\"} 12.0",
                        "holdfast_vrrp_advertisements_received_total{vrrp_instance=\"VI_1\"} 34.0",
                        "holdfast_vrrp_priority_zero_sent_total{vrrp_instance=\"VI_1\"} 1.0",
                        "holdfast_vrrp_priority_zero_received_total{vrrp_instance=\"VI_1\"} 2.0",
                        "holdfast_vrrp_rejected_total{reason=\"auth_data\",vrrp_instance=\"VI_1\"} 5.0",
                        "holdfast_vrrp_rejected_total{reason=\"ttl\",vrrp_instance=\"VI_1\"} 0.0",
                        "holdfast_vrrp_conflicting_vips{vrrp_instance=\"VI_1\"} 1.0",
                        "holdfast_vrrp_vip_conflicts_total{vrrp_instance=\"VI_1\"} 2.0",
                        "holdfast_vrrp_unmatched_packets_total{interface=\"eth1\",reason=\"unknown_vrid\"} 6.0",
                        "holdfast_tracker_up{kind=\"script\",name=\"api\"} 0.0",
                        "holdfast_notify_runs_total{result=\"success\",vrrp_instance=\"VI_1\"} 2.0",
                        "holdfast_notify_runs_total{result=\"failure\",vrrp_instance=\"VI_1\"} 1.0",
                        "holdfast_notify_dropped_total{vrrp_instance=\"VI_1\"} 9.0",
                        "holdfast_swarm_state{state=\"NO_LEADER\"} 1.0",
                        "holdfast_swarm_state{state=\"HAS_LEADER\"} 0.0",
                        "holdfast_swarm_forced_recoveries_total{result=\"success\"} 1.0",
                        "holdfast_swarm_forced_recoveries_total{result=\"failure\"} 0.0",
                        "holdfast_swarm_actions_blocked_total{reason=\"docker-unavailable\"} 3.0",
                        "holdfast_swarm_managers 0.0",
                        "holdfast_cluster_members 3.0",
                        "holdfast_peers_connected 1.0",
                        "holdfast_peers_requests_total{result=\"success\",type=\"report\"} 7.0",
                        "holdfast_peers_rejected_total{reason=\"wrong-token\"} 8.0",
                        "holdfast_peers_rejected_total{reason=\"not-tls\"} 0.0",
                        "holdfast_swarm_managers_reachable 0.0",
                        "holdfast_swarm_recovery_plan{plan=\"refuse\",reason=\"docker-unavailable\"} 1.0",
                        "holdfast_reloads_total{result=\"success\"} 1.0",
                        "holdfast_reloads_total{result=\"failure\"} 2.0",
                        "holdfast_log_lines_dropped_total 3.0",
                        "holdfast_http_rejected_total{reason=\"too-many-connections\"} 0.0",
                        "holdfast_http_rejected_total{reason=\"slow-reader\"} 6.0")
                .anyMatch(line -> line.startsWith("jvm_memory_used_bytes"));
        assertThat(text).as("names that promtool rejects").doesNotContain("process_cpu_time_ns", "system_cpu_count");
        // The sample's second tracker has no result yet, and so is not exported.
        assertThat(text.lines().filter(line -> line.startsWith("holdfast_tracker_up")))
                .hasSize(1);
    }

    @Test
    void labelsEachProblemWithAffectedObject() {
        List<Finding> findings = List.of(
                finding(FindingCode.HOST_UNREACHABLE, "cube02"),
                finding(FindingCode.HOST_UNREACHABLE, "cube03"),
                // Every agent reports this one, so the reporting host must not become a label.
                finding(FindingCode.SERVICE_DEGRADED, "shop_web").asLocal("cube01"),
                finding(FindingCode.INSTANCE_FAULT, "VI_1").asLocal("cube01"));

        assertThat(firingProblems(findings))
                .containsExactly(
                        "holdfast_problem{code=\"host-unreachable\",host=\"\",severity=\"error\",subject=\"cube02\"} 1.0",
                        "holdfast_problem{code=\"host-unreachable\",host=\"\",severity=\"error\",subject=\"cube03\"} 1.0",
                        "holdfast_problem{code=\"instance-fault\",host=\"cube01\",severity=\"warning\",subject=\"VI_1\"} 1.0",
                        "holdfast_problem{code=\"service-degraded\",host=\"\",severity=\"error\",subject=\"shop_web\"} 1.0");
    }

    @Test
    void limitsSubjectsPerCodeWithoutHidingOtherCodes() {
        List<Finding> findings = Stream.concat(
                        IntStream.range(0, 500).mapToObj(n -> finding(FindingCode.SERVICE_DEGRADED, "service" + n)),
                        Stream.of(finding(FindingCode.HOST_UNREACHABLE, "cube02")))
                .toList();

        assertThat(firingProblems(findings))
                .hasSize(22)
                .contains(
                        "holdfast_problem{code=\"host-unreachable\",host=\"\",severity=\"error\",subject=\"cube02\"} 1.0",
                        "holdfast_problem{code=\"service-degraded\",host=\"\",severity=\"error\",subject=\"(others)\"} 480.0")
                .isEqualTo(firingProblems(findings.reversed()));
    }

    private static Finding finding(FindingCode code, String subject) {
        return Finding.of(code, subject);
    }

    private static List<String> firingProblems(List<Finding> findings) {
        AgentMetrics metrics =
                new AgentMetrics(new AgentTimers(), () -> Optional.of(STATUS), () -> Optional.of(findings));
        return holdfastSamples(metrics).stream()
                .filter(line -> line.startsWith("holdfast_problem") && !line.endsWith(" 0.0"))
                .toList();
    }

    @Test
    void writesHelpAndTypeOncePerMetric() {
        String text = scrape(Optional.of(STATUS));
        List<String> types =
                text.lines().filter(line -> line.startsWith("# TYPE holdfast_")).toList();
        assertThat(types).doesNotHaveDuplicates().hasSizeGreaterThan(15);
        assertThat(text.lines().filter(line -> line.startsWith("# HELP holdfast_")))
                .hasSameSizeAs(types);
    }

    @Test
    void removesAndRestoresMetersWithTheirSource() {
        AtomicReference<AgentSnapshot> currentStatus = new AtomicReference<>(STATUS);
        AgentMetrics metrics =
                new AgentMetrics(new AgentTimers(), () -> Optional.ofNullable(currentStatus.get()), Optional::empty);
        List<String> first = holdfastSamples(metrics);
        currentStatus.set(null);
        assertThat(holdfastSamples(metrics)).containsExactly("holdfast_up 0.0");
        currentStatus.set(STATUS);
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
        String text = scrape(Optional.empty());
        assertThat(text.lines().filter(line -> line.startsWith("holdfast_"))).containsExactly("holdfast_up 0.0");
    }

    /** The HTTP server uses virtual threads, on which a scrape would allocate a hundred times as much memory. */
    @Test
    void scrapesOnPlatformThreadWhenCalledFromVirtualThread() throws InterruptedException {
        AtomicReference<Thread> writer = new AtomicReference<>();
        AgentMetrics metrics = new AgentMetrics(
                new AgentTimers(),
                () -> {
                    writer.set(Thread.currentThread());
                    return Optional.of(STATUS);
                },
                Optional::empty);
        assertThat(Thread.ofVirtual().start(metrics::scrape).join(Duration.ofSeconds(30)))
                .isTrue();
        assertThat(writer.get()).isNotNull().returns(false, Thread::isVirtual);
    }

    @Test
    void countsEveryBlockedAndExecutedAction() {
        String text = scrape(Optional.of(STATUS));
        assertThat(text).contains("holdfast_swarm_actions_blocked_total{reason=\"better-candidate\"} 2.0");
        assertThat(EnumSet.complementOf(EnumSet.of(Action.FORCE)))
                .allMatch(action -> text.contains("_total{action=\"" + action.label() + "\""));
    }

    @Test
    void roundTripsReportThroughFullAndBriefJson() throws IOException {
        HostReport report = HostReport.of(
                SampleAgentSnapshot.withAllMetrics(),
                new HostReport.Network(List.of("10.0.0.1"), Map.of(), Optional.empty()));
        assertThat(JsonCodec.read(JsonCodec.write(report), HostReport.class)).isEqualTo(report);
        assertThat(ReportCodec.readPeerReport("b", ReportCodec.writeForPeer(report, /* brief= */ true))
                        .vrrp()
                        .instances()
                        .getFirst()
                        .trackers())
                .isEqualTo(report.vrrp().instances().getFirst().trackers());
    }

    private static String scrape(Optional<AgentSnapshot> status) {
        return new AgentMetrics(new AgentTimers(), () -> status, Optional::empty).scrape();
    }
}
