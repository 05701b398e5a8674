package dev.holdfast.agent.monitoring.views;

import dev.holdfast.agent.runtime.text.HostCommands;
import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.swarm.core.finding.Finding;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs one line when a problem ({@link Finding}) appears and one when it is resolved. Not thread-safe. */
final class FindingLog {
    private static final Logger LOG = LoggerFactory.getLogger(FindingLog.class);

    private Map<String, Finding> previous = Map.of();

    /** Logs the changes since the previous call, and returns the findings of both lists without duplicates. */
    List<Finding> update(List<Finding> localFindings, List<Finding> clusterFindings) {
        Map<String, Finding> current = new LinkedHashMap<>();
        Stream.concat(localFindings.stream(), clusterFindings.stream())
                .forEach(finding -> current.putIfAbsent(finding.key(), finding));
        current.forEach((key, finding) -> {
            if (finding.isProblem() && !hasProblem(previous, key)) {
                LOG.warn(
                        "Problem: {} [{}]",
                        Printable.line(HostCommands.adapt(finding.text())),
                        finding.code().label());
            }
        });
        previous.forEach((key, finding) -> {
            if (finding.isProblem() && !hasProblem(current, key)) {
                LOG.info(
                        "Problem over: {} [{}]",
                        Printable.line(finding.subject()),
                        finding.code().label());
            }
        });
        previous = current;
        return List.copyOf(current.values());
    }

    private static boolean hasProblem(Map<String, Finding> findings, String key) {
        Finding finding = findings.get(key);
        return finding != null && finding.isProblem();
    }
}
