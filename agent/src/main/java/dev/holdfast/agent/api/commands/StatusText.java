package dev.holdfast.agent.api.commands;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.format.ClusterStatusText;
import java.time.Clock;
import java.time.ZoneId;
import java.util.List;

/**
 * The output of {@code holdfast status}. For the default overview, the agent formats the text and the command only
 * prints it, because a newly started JVM is slow to parse the full reports.
 *
 * @param zone the ID of the time zone in which the times were formatted; a command that runs in a different zone
 *     formats the text itself
 */
public record StatusText(List<String> lines, boolean hasError, String zone) {
    public static StatusText of(String text, List<Finding> problems) {
        return new StatusText(
                text.lines().toList(),
                problems.stream().anyMatch(Finding::isError),
                ZoneId.systemDefault().getId());
    }

    /** Formats the overview of the cluster. */
    public static StatusText of(ClusterReport cluster, boolean verbose) {
        return of(ClusterStatusText.format(cluster, verbose, Clock.system(ZoneId.systemDefault())), cluster.problems());
    }

    public String text() {
        return String.join("\n", lines) + "\n";
    }
}
