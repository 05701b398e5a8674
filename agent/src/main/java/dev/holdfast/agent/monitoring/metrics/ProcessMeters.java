package dev.holdfast.agent.monitoring.metrics;

import dev.holdfast.agent.monitoring.status.host.AgentSnapshot;
import dev.holdfast.agent.monitoring.status.host.HttpRefusal;
import java.util.stream.Stream;

/**
 * Meters for the agent process: its version, reloads, notifications, rejected HTTP requests and dropped log
 * lines.
 */
final class ProcessMeters extends SnapshotMeters<AgentSnapshot> {
    ProcessMeters() {
        gauge(
                "holdfast.build.info",
                "A constant 1, labeled with the version of the running agent",
                status -> singleRow(1, "version", status.version()));
        counter(
                "holdfast.reloads",
                "Total number of configuration reloads, by result",
                status -> Stream.of(
                        row(status.process().reloads(), "result", "success"),
                        row(status.process().reloadsRefused(), "result", "failure")));
        counter(
                "holdfast.notifications",
                "Total number of attempts to deliver a notification, by result",
                status -> successAndFailureRows(
                        status.alerts().delivered(), status.alerts().failed()));
        counter(
                "holdfast.http.rejected",
                "Total number of HTTP requests and connections that were rejected, by reason",
                status -> rowPerKey(
                        "reason",
                        Stream.of(HttpRefusal.values()).map(HttpRefusal::label).toList(),
                        label -> label,
                        status.process().httpRefusals()));
        counter(
                "holdfast.log.lines.dropped",
                "Total number of log lines that were dropped because the log output could not keep up",
                status -> singleRow(status.process().logLinesDropped()));
    }
}
