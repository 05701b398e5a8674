package dev.holdfast.agent.api.commands;

import dev.holdfast.agent.monitoring.status.ClusterReport;
import dev.holdfast.agent.monitoring.status.ClusterStatusText;
import dev.holdfast.swarm.core.finding.Finding;
import java.time.Clock;
import java.time.ZoneId;
import java.util.List;

/**
 * The text of {@code holdfast status}. The agent formats the usual one, because a cold JVM takes long to parse the reports.
 *
 * @param zone the id of the time zone of the process that has formatted it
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
