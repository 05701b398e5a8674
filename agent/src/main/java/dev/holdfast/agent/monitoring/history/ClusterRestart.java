package dev.holdfast.agent.monitoring.history;

import dev.holdfast.agent.monitoring.status.cluster.Presence;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.runtime.text.TextFormat;
import java.time.Duration;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * Detects from the event log that all hosts were down at the same time, typically in a power failure. No agent was
 * running to report that outage, so it is announced afterward.
 */
final class ClusterRestart {
    /**
     * How long to wait for the remaining hosts to start. It is also the maximum time between the agents' starts for
     * them to count as one restart, unless all hosts have rebooted.
     */
    private static final Duration START_WINDOW = Duration.ofMinutes(2);

    /** An older restart is ignored, because its event may have been evicted from the log. */
    private static final Duration MAX_AGE = Duration.ofMinutes(30);

    private ClusterRestart() {}

    /**
     * Returns the event to record, or empty if there was no such restart or it has already been recorded.
     *
     * @param correctedTime the logical time of an entry, corrected for later clock steps
     * @param uncleanStarts by host, the latest start of an agent whose previous run recorded no stop
     * @param now the current time on the logical clock
     */
    static Optional<LocalEvent> detect(
            List<LogEntry> entries,
            ToLongFunction<LogEntry> correctedTime,
            Map<String, LogEntry> uncleanStarts,
            Presence presence,
            long now) {
        // An agent that has not reported yet may have been running throughout.
        if (!presence.accountsForAllMembers()) {
            return Optional.empty();
        }
        List<String> hosts = presence.reports().map(HostReport::node).sorted().toList();
        // The responding hosts must be the majority, and each of them must have restarted after an unclean shutdown.
        if (presence.isMinority() || !uncleanStarts.keySet().containsAll(hosts)) {
            return Optional.empty();
        }
        List<LogEntry> starts = uncleanStarts.values().stream()
                .filter(start -> hosts.contains(start.host()))
                .toList();
        LongSummaryStatistics times =
                starts.stream().mapToLong(LogEntry::logicalTime).summaryStatistics();
        boolean allRebooted = starts.stream().allMatch(start -> start.event().phase() == LocalEvent.Phase.BOOT);
        boolean startedTogether = allRebooted || times.getMax() - times.getMin() < START_WINDOW.toMillis();
        boolean allHostsRespond = !presence.lacksReports();
        long age = now - starts.stream().mapToLong(correctedTime).max().orElseThrow();
        // Ignore unrelated or old restarts. While some hosts are still missing, give them time to start.
        if (!startedTogether || age > MAX_AGE.toMillis() || (!allHostsRespond && age < START_WINDOW.toMillis())) {
            return Optional.empty();
        }
        // Check whether the restart has already been recorded, or whether some agent kept running throughout.
        boolean isRuledOut = entries.stream()
                .filter(entry -> entry.logicalTime() > times.getMin())
                .anyMatch(entry -> entry.event().kind() == Event.Kind.CLUSTER_RESTART
                        || isFromEarlierRun(entry, uncleanStarts, times.getMin()));
        if (isRuledOut) {
            return Optional.empty();
        }
        String names = TextFormat.joinWithAnd(hosts);
        String title = allRebooted
                ? (allHostsRespond ? "All hosts" : names) + " restarted"
                : "Holdfast restarted on " + (allHostsRespond ? "all hosts" : names);
        Description text = Description.of("cluster", title + " after an unclean shutdown")
                .and(
                        "The usual cause is a power failure. No agent could report the outage, so its duration is unknown.")
                .and("Run holdfast status, and check the logs of your stateful services.");
        return Optional.of(new LocalEvent(
                LocalEvent.Phase.ONE_OFF,
                Event.Kind.CLUSTER_RESTART,
                "restart/" + times.getMin(),
                text,
                Duration.ofMillis(Math.max(0, age))));
    }

    /**
     * Returns whether the entry was written by an agent run that preceded its host's unclean start, or by a host that
     * has had no unclean start since {@code firstStart}. If such an entry is newer than the first host's restart, some
     * agent is taken to have been running, so the hosts were never all down.
     */
    private static boolean isFromEarlierRun(LogEntry entry, Map<String, LogEntry> uncleanStarts, long firstStart) {
        LogEntry start = uncleanStarts.get(entry.host());
        return start == null
                || start.logicalTime() < firstStart
                || (entry.logicalTime() < start.logicalTime() && !entry.runId().equals(start.runId()));
    }
}
