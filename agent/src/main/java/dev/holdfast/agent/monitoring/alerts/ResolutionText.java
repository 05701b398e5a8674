package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.history.AlertHistory;
import dev.holdfast.agent.monitoring.history.DeliveryReceipt.Alert;
import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.monitoring.problems.Problem;
import dev.holdfast.agent.monitoring.problems.Transition;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.runtime.text.TextFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Writes the part of a notification that says which alerts have ended. */
final class ResolutionText {
    private final News news;
    private final ClusterReport report;
    private final AlertHistory history;
    private final DraftBuilder draft;

    ResolutionText(News news, DraftBuilder draft) {
        this.news = news;
        this.report = news.problems().report();
        this.history = news.history();
        this.draft = draft;
    }

    /** Closes what has ended in the host incident before its new problems began. */
    void addEarlierNews() {
        for (Event outcome : history.outcomes()) {
            draft.addNotice(outcome, "Earlier: " + outcome.text());
        }
        List<Alert> cleared = news.clearedInHostIncident();
        draft.resolve(cleared);
        if (!cleared.isEmpty()) {
            draft.addLine("Resolved in the meantime: "
                    + TitleList.sentence(oneAlertPerKey(cleared).stream().map(this::describeOutcome)));
        }
    }

    /**
     * Describes the ended alerts: one line for the hosts and the leader that are back, followed by the other alerts.
     */
    void addResolved(List<Alert> ended) {
        draft.resolve(ended);
        Map<Boolean, List<Alert>> byHasReturned =
                oneAlertPerKey(ended).stream().collect(Collectors.partitioningBy(this::hasReturned));
        boolean hasHost = ended.stream().anyMatch(ResolutionText::isAboutHost);
        draft.addLine(DraftBuilder.oneLine(
                byHasReturned.getOrDefault(true, List.of()).stream().map(this::describeEnd)));
        List<Alert> others = byHasReturned.getOrDefault(false, List.of());
        others.stream()
                .limit(DraftBuilder.MAX_ITEMS)
                .map(this::describeEnd)
                .distinct()
                .forEach(draft::addLine);
        if (others.size() > DraftBuilder.MAX_ITEMS) {
            draft.addLine("Also resolved: "
                    + TitleList.sentence(
                            others.stream().skip(DraftBuilder.MAX_ITEMS).map(this::describeOutcome)));
        }
        if (hasHost) {
            draft.addLine(draft.describeVips(history.failovers()));
        }
    }

    /** Describes the end of an alert. For a host that is back, the history states the duration if that is known. */
    private String describeEnd(Alert alert) {
        if (!hasReturned(alert)) {
            return "Resolved: " + describeOutcome(alert) + ".";
        }
        Event end = history.ends().get(alert.id());
        return end != null && end.kind() == Event.Kind.HOST_BACK ? end.text() : describeOutcome(alert) + ".";
    }

    private String describeOutcome(Alert alert) {
        Finding finding = alert.toFinding();
        return Transition.describeEnd(Transition.confirmEnd(finding, report).orElse(finding), alert.title());
    }

    private boolean hasReturned(Alert alert) {
        return Transition.hasReturned(alert.toFinding(), report.presence());
    }

    String resolvedTitle(List<Alert> ended) {
        List<String> hosts = ended.stream()
                .filter(alert -> isAboutHost(alert) && hasReturned(alert))
                .map(alert -> alert.toFinding().subject())
                .sorted()
                .toList();
        if (hosts.size() > 1) {
            return "Resolved: " + TextFormat.joinWithAnd(hosts) + " are reachable again";
        }
        List<Alert> alerts = oneAlertPerKey(ended);
        Optional<Alert> host =
                alerts.stream().filter(ResolutionText::isAboutHost).findFirst();
        if (host.isPresent()) {
            return "Resolved: " + describeOutcome(host.get());
        }
        Alert first = alerts.getFirst();
        return "Resolved: " + describeOutcome(first)
                + (alerts.size() > 1 ? " (and " + (alerts.size() - 1) + " more)" : "");
    }

    /** Omits a service's outage if its general problem is listed too, because the reader sees them as one item. */
    private static List<Alert> oneAlertPerKey(List<Alert> alerts) {
        return alerts.stream()
                .filter(alert -> !Problem.isOutage(alert.id())
                        || alerts.stream().noneMatch(other -> other.id().equals(alert.key())))
                .toList();
    }

    static boolean isAboutHost(Alert alert) {
        return alert.toFinding().code() == FindingCode.HOST_UNREACHABLE;
    }
}
