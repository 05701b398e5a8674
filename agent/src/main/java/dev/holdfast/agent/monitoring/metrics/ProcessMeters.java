package dev.holdfast.agent.monitoring.metrics;

import dev.holdfast.agent.monitoring.status.AgentStatus;
import dev.holdfast.agent.monitoring.status.HttpRefusal;
import java.util.stream.Stream;

/**
 * Meters for the agent process: its version, reloads, alert deliveries, refused HTTP requests and dropped log
 * lines.
 */
final class ProcessMeters extends SnapshotMeters<AgentStatus> {
    ProcessMeters() {
        gauge(
                "holdfast.build.info",
                "1, with the running version",
                status -> singleRow(1, "version", status.version()));
        counter(
                "holdfast.reloads",
                "Configuration reloads",
                status -> Stream.of(
                        row(status.process().reloads(), "result", "success"),
                        row(status.process().reloadsRefused(), "result", "refused")));
        counter(
                "holdfast.alerts",
                "Messages delivered, and attempts that failed",
                status -> successAndFailureRows(
                        status.alerts().delivered(), status.alerts().failed()));
        counter(
                "holdfast.http.refused",
                "Refused HTTP requests",
                status -> rowPerKey(
                        "reason",
                        Stream.of(HttpRefusal.values()).map(HttpRefusal::label).toList(),
                        label -> label,
                        status.process().httpRefusals()));
        counter(
                "holdfast.log.lines.dropped",
                "Log lines that nobody read in time",
                status -> singleRow(status.process().logLinesDropped()));
    }
}
