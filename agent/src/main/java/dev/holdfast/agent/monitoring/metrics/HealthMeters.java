package dev.holdfast.agent.monitoring.metrics;

import dev.holdfast.agent.monitoring.status.AgentStatus;
import dev.holdfast.agent.monitoring.status.HostFindings;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Meters for overall health: whether the agent responds, and the number of current problems for each finding
 * code.
 */
final class HealthMeters extends SnapshotMeters<Scrape> {
    HealthMeters() {
        gauge("holdfast.up", "1 if the event loop answered this scrape", scrape -> singleRow(scrape.up()));
        gauge(
                "holdfast.problem",
                "Causes that have lasted long enough for a message, and notes, by kind",
                scrape -> scrape.status().stream()
                        .flatMap(status -> problemRows(scrape.findings().orElseGet(() -> failedChecks(status)))));
    }

    /** Without the tracker, only its own failure is known. */
    private static List<Finding> failedChecks(AgentStatus status) {
        return HostFindings.of(status).stream()
                .filter(finding -> finding.code() == FindingCode.CHECK_FAILED)
                .toList();
    }

    private static Stream<Row> problemRows(List<Finding> findings) {
        Map<FindingCode, Long> counts = new EnumMap<>(FindingCode.class);
        // Export zeros too, except for the codes that only the doctor command can find.
        Stream.of(FindingCode.values())
                .filter(code -> code.scope() != FindingCode.Scope.DOCTOR)
                .forEach(code -> counts.put(code, 0L));
        findings.forEach(finding -> counts.merge(finding.code(), 1L, Long::sum));
        return counts.entrySet().stream()
                .map(count -> row(
                        count.getValue(),
                        "code",
                        count.getKey().label(),
                        "severity",
                        count.getKey().severity().label()));
    }
}
