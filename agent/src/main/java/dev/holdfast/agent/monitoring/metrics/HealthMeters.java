package dev.holdfast.agent.monitoring.metrics;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.status.host.AgentSnapshot;
import dev.holdfast.agent.monitoring.status.host.HostFindings;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Meters for overall health: whether the agent responds, and which problems are firing. */
final class HealthMeters extends SnapshotMeters<Scrape> {
    /** Bounds the number of time series, for example when all services of a large Swarm fail at once. */
    private static final int MAX_SUBJECTS_PER_CODE = 20;

    HealthMeters() {
        gauge(
                "holdfast.up",
                "Whether the agent's event loop responded to this scrape (1) or not (0)",
                scrape -> singleRow(scrape.status().isPresent() ? 1 : 0));
        gauge(
                "holdfast.problem",
                "Whether a problem is currently firing (1), by code, severity and affected object",
                scrape -> scrape.status().stream()
                        .flatMap(status -> problemRows(scrape.findings().orElseGet(() -> failedChecks(status)))));
    }

    /**
     * Returns the findings about failing background tasks. They are the fallback when the problem tracker has no
     * current result, because they explain why.
     */
    private static List<Finding> failedChecks(AgentSnapshot status) {
        return HostFindings.of(status).stream()
                .filter(finding -> finding.code() == FindingCode.CHECK_FAILED)
                .toList();
    }

    private static Stream<Row> problemRows(List<Finding> findings) {
        Map<FindingCode, List<Finding>> byCode = findings.stream().collect(Collectors.groupingBy(Finding::code));
        return Stream.of(FindingCode.values())
                // A constant 0 would be misleading for the codes that only holdfast doctor checks.
                .filter(code -> code.scope() != FindingCode.Scope.DOCTOR || byCode.containsKey(code))
                .flatMap(code -> problemRows(code, byCode.getOrDefault(code, List.of())));
    }

    /**
     * Returns a row for each affected object, or a single 0 without a subject, so that the code always has a series.
     * The objects beyond {@link #MAX_SUBJECTS_PER_CODE} share one row, whose value is their number.
     */
    private static Stream<Row> problemRows(FindingCode code, List<Finding> findings) {
        if (findings.isEmpty()) {
            return Stream.of(problemRow(0, code, /* subject= */ "", /* host= */ ""));
        }
        // Sort, so that all agents and all scrapes select the same subjects.
        List<Row> rows = findings.stream()
                .sorted(Comparator.comparing(Finding::subject))
                .map(finding -> problemRow(1, code, finding.subject(), affectedHost(finding)))
                .distinct()
                .toList();
        int excess = rows.size() - MAX_SUBJECTS_PER_CODE;
        return excess <= 0
                ? rows.stream()
                : Stream.concat(
                        rows.stream().limit(MAX_SUBJECTS_PER_CODE),
                        Stream.of(problemRow(excess, code, "(others)", /* host= */ "")));
    }

    /**
     * Returns the value of the {@code host} label. It is empty for a cluster-wide problem, which must have the same
     * labels on every agent, or Prometheus would raise one alert for each.
     */
    private static String affectedHost(Finding finding) {
        return finding.code().scope() == FindingCode.Scope.HOST ? finding.host().orElse("") : "";
    }

    private static Row problemRow(long value, FindingCode code, String subject, String host) {
        return row(value, "code", code.label(), "severity", code.severity().label(), "subject", subject, "host", host);
    }
}
