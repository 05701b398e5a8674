package dev.holdfast.agent.monitoring.problems;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.status.Reports;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.runtime.text.JsonCodec;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests when problems start and end on host "a", which gets a report every five seconds. */
class ProblemTrackerTest {

    private static final Finding CRASH = finding(FindingCode.SERVICE_DEGRADED, "web");

    private final ProblemTracker tracker = new ProblemTracker();
    private final List<String> log = new ArrayList<>();
    private final List<OpenAlert> alerts = new ArrayList<>();
    private Timestamp now = new Timestamp(0, Instant.EPOCH);

    /** The start of an agent counts as a change in the cluster, after which errors get more time. */
    @BeforeEach
    void settle() {
        run(125);
    }

    @ParameterizedTest
    @CsvSource({
        "SERVICE_DEGRADED, 40, false", "SERVICE_DEGRADED, 45, true",
        "HOOK_FAILED, 120, false", "HOOK_FAILED, 125, true",
        "DATA_LEFT_BEHIND, 5, true", "TEMPORARY_PIN, 600, false"
    })
    void firesAfterTheDelayOfItsSeverity(FindingCode code, int seconds, boolean fires) {
        assertThat(run(seconds, finding(code, "web")).firing()).hasSize(fires ? 1 : 0);
    }

    @Test
    void ignoresAGlitchBetweenTwoPolls() {
        for (int i = 0; i < 20; i++) {
            Problems viewed = tracker.update(reportWith(CRASH), List.of(), now.plus(Duration.ofSeconds(1)));
            assertThat(viewed.all()).isEmpty();
            assertThat(run(5).all()).isEmpty();
        }
    }

    @Test
    void doesNotDateALossBackToTheStartOfTheAgent() {
        ProblemTracker started = new ProblemTracker();
        Finding unheard = finding(FindingCode.HOST_UNREACHABLE, "b");
        started.update(reportWith(unheard), List.of(), now);
        started.update(reportWith(), List.of(), now.plus(Duration.ofSeconds(5)));
        Timestamp later = now.plus(Duration.ofSeconds(20));

        assertThat(started.update(reportWith(unheard), List.of(), later).all())
                .extracting(Problem::since)
                .containsExactly(later);
    }

    @Test
    void logsAFlappingProblemOnce() {
        for (int i = 0; i < 5; i++) {
            run(20, CRASH);
            run(20);
        }
        run(60);

        assertThat(log)
                .containsExactly(
                        "Problem: web is degraded. [service-degraded]",
                        "Resolved: \"web is degraded\" (30 s ago). [service-degraded]");
    }

    @ParameterizedTest
    @EnumSource(names = {"SWARM_NO_LEADER", "DOCKER_DOWN", "RECOVERY_IN_PROGRESS"})
    void keepsAProblemThatCannotBeMeasured(FindingCode obstacle) {
        run(60, CRASH);
        Problems problems = run(600, finding(obstacle, Finding.SWARM));

        assertThat(problems.all())
                .filteredOn(Problem::isFiring)
                .extracting(Problem::key)
                .contains(CRASH.key());
        assertThat(problems.report().measured()).isFalse();
        assertThat(log).noneMatch(line -> line.startsWith("Resolved"));
    }

    @ParameterizedTest
    @EnumSource(names = {"CONFIGURATION_REJECTED", "HOOK_FAILED"})
    void endsAProblemOfTheAgentWhileServicesStart(FindingCode code) {
        run(180, finding(code, "file"));

        assertThat(run(35, finding(FindingCode.CHECK_PENDING, Finding.SWARM)).all())
                .noneMatch(Problem::isFiring);
    }

    @ParameterizedTest
    @EnumSource(names = {"TWO_LEADERS", "TWO_MASTERS"})
    void keepsAResumedConflictWhileAHostIsSilent(FindingCode code) {
        tracker.resume(List.of(finding(code, "x")), now);
        List<ClusterReport.Agent> agents = List.of(
                reportWith().agents().getFirst(),
                ClusterReport.Agent.unreachable(Optional.of("10.0.0.2"), Optional.of("b"), "no answer"));
        now = now.plus(Duration.ofSeconds(5));

        assertThat(tracker.update(ClusterReport.of(agents, now.wall()), List.of(), now)
                        .all())
                .filteredOn(Problem::isFiring)
                .extracting(Problem::key)
                .contains(Problem.key(code, "x"));
        assertThat(run(35).all()).noneMatch(Problem::isFiring);
    }

    @Test
    void keepsDockerDownWhileARecoveryHidesIt() {
        Finding dockerDown = finding(FindingCode.DOCKER_DOWN, "a");
        run(180, dockerDown);
        Problems problems = run(120, finding(FindingCode.RECOVERY_IN_PROGRESS, "a"));

        assertThat(problems.all())
                .filteredOn(Problem::isFiring)
                .extracting(Problem::key)
                .contains(dockerDown.key());
    }

    @Test
    void keepsAProblemThatAWorseOneHides() {
        run(60, CRASH.withOutage(true));
        run(600, CRASH.withOutage(true), finding(FindingCode.DATA_HOST_UNAVAILABLE, "web"));

        assertThat(log).containsExactly("Problem: web is not running. [service-degraded]");
    }

    @ParameterizedTest
    @CsvSource({"SERVICE_UNREACHABLE, web", "SERVICE_DEGRADED, web", "OVERLAY_BROKEN, b", "OVERLAY_PACKETS_LOST, b"})
    void reportsAnOutageDespiteAnOpenProblem(FindingCode code, String subject) {
        Finding outage = Finding.of(FindingCode.SERVICE_UNREACHABLE, "web").withOutage(true);
        run(60, finding(code, subject));
        log.clear();

        run(60, finding(code, subject), outage);

        assertThat(log).containsExactly("Problem: web is unreachable. [service-unreachable]");
    }

    @Test
    void exportsOnlyFiringRootCausesAsMetrics() {
        Finding cause = finding(FindingCode.NODE_DOWN, "b");
        Finding effect = CRASH.failingOn(List.of("b"));

        assertThat(run(5, cause, effect).forMetrics()).isEmpty();
        assertThat(run(60, cause, effect).forMetrics())
                .extracting(Finding::code)
                .containsExactly(cause.code());
    }

    @ParameterizedTest
    @CsvSource({"a, b", "b, a"})
    void eachHostExportsItsOwnShareOfACommonFault(String self, String other) {
        Finding hook = finding(FindingCode.HOOK_FAILED, "VI_1");
        List<ClusterReport.Agent> agents = List.of(
                ClusterReport.Agent.local(Optional.of(hostReport(self, hook))),
                ClusterReport.Agent.responding(Optional.empty(), hostReport(other, hook), 0));
        tracker.update(ClusterReport.of(agents, now.wall()), List.of(), now.plus(Duration.ofSeconds(5)));
        Timestamp later = now.plus(Duration.ofMinutes(3));

        assertThat(tracker.update(ClusterReport.of(agents, later.wall()), List.of(), later)
                        .forMetrics())
                .extracting(Finding::key)
                .contains("hook-failed/VI_1@" + self)
                .doesNotContain("hook-failed/VI_1@" + other);
    }

    @ParameterizedTest
    @CsvSource({"SERVICE_STARTING, web, true", "SERVICE_STARTING, other, false", "CHECK_PENDING, swarm, false"})
    void keepsAServiceProblemOnlyWhileThatServiceStarts(FindingCode code, String subject, boolean staysOpen) {
        run(60, CRASH);

        assertThat(run(600, finding(code, subject)).all())
                .filteredOn(Problem::isFiring)
                .hasSize(staysOpen ? 1 : 0);
    }

    @Test
    void resolvesAFlappingProblemOnlyAfterFiveMinutes() {
        run(60, CRASH);
        assertThat(run(65).all()).extracting(Problem::stage).containsExactly(Problem.Stage.RESOLVED);
        run(60, CRASH);
        assertThat(run(295).all()).extracting(Problem::stage).containsExactly(Problem.Stage.CLEARED);
    }

    @Test
    void resolvesAnAlertOfAnotherHostOnlyOnEvidenceAndWithoutLoggingIt() {
        alerts.add(new OpenAlert(CRASH.key(), CRASH, "b"));

        assertThat(run(600, finding(FindingCode.SERVICE_STARTING, "web")).all())
                .extracting(Problem::stage)
                .containsExactly(Problem.Stage.INHERITED);
        assertThat(run(600).all()).extracting(Problem::stage).containsExactly(Problem.Stage.RESOLVED);
        assertThat(log).isEmpty();

        alerts.clear();
        assertThat(run(5).all()).isEmpty();
    }

    private static Finding finding(FindingCode code, String subject) {
        return Finding.of(code, subject).withOutage(code == FindingCode.DATA_HOST_UNAVAILABLE);
    }

    private static HostReport hostReport(String node, Finding... findings) {
        return Reports.read(
                Reports.withHostDefaults(JsonCodec.toTree(Map.of("node", node, "problems", List.of(findings)))),
                HostReport.class);
    }

    private ClusterReport reportWith(Finding... findings) {
        HostReport report = hostReport("a", findings);
        return ClusterReport.of(List.of(ClusterReport.Agent.local(Optional.of(report))), now.wall());
    }

    private Problems run(int seconds, Finding... findings) {
        Problems problems;
        int elapsed = 0;
        do {
            elapsed += 5;
            now = now.plus(Duration.ofSeconds(5));
            problems = tracker.update(reportWith(findings), alerts, now);
            problems.transitions().forEach(transition -> log.add(transition.logLine()));
        } while (elapsed < seconds);
        return problems;
    }
}
