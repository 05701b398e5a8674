package dev.holdfast.swarm.services;

import dev.holdfast.swarm.core.peer.AgentReport;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * What the other agents say runs on their hosts. The {@link TaskMap} can be out of date: a task moved while this host was away, or its host
 * rebooted.
 *
 * @param running the ids of the services that run somewhere
 * @param heard the ids of the nodes whose agents answer
 * @param unlisted those among them that list no services, so that the map applies
 * @param listing the reports that list services, so that the map does not apply to their hosts
 */
public record ReportedServices(
        Set<String> running, Set<String> heard, Set<String> unlisted, List<AgentReport> listing) {

    /** No agent answers. */
    public static final ReportedServices NONE = of(List.of());

    /** Combines the reports. */
    public static ReportedServices of(List<AgentReport> all) {
        return new ReportedServices(
                all.stream()
                        .map(AgentReport::runningServices)
                        .filter(Objects::nonNull)
                        .flatMap(Set::stream)
                        .collect(Collectors.toSet()),
                nodes(all, _ -> true),
                nodes(all, report -> report.runningServices() == null),
                all.stream().filter(report -> report.runningServices() != null).toList());
    }

    private static Set<String> nodes(List<AgentReport> reports, Predicate<AgentReport> wanted) {
        return reports.stream().filter(wanted).map(AgentReport::nodeId).collect(Collectors.toSet());
    }
}
