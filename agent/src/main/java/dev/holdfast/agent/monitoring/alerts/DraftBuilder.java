package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.monitoring.alerts.AlertPolicy.Draft;
import dev.holdfast.agent.monitoring.history.AlertHistory;
import dev.holdfast.agent.monitoring.history.AlertHistory.Failover;
import dev.holdfast.agent.monitoring.history.DeliveryReceipt;
import dev.holdfast.agent.monitoring.history.DeliveryReceipt.Alert;
import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.monitoring.problems.Problem;
import dev.holdfast.agent.monitoring.problems.Problems;
import dev.holdfast.agent.monitoring.problems.Transition;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.runtime.text.HostCommands;
import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.agent.runtime.text.TextFormat;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Collects the text of one notification and the receipt for what it covers, and keeps the text within its limits.
 *
 * <p>A service can have two alerts, one for its general problem and one for its total outage. They have different
 * <em>IDs</em>, which the receipt lists, but share a <em>key</em>, which the notification lists. For all other alerts,
 * the ID equals the key.
 */
final class DraftBuilder {
    /** How many items of one kind a notification describes in full. */
    static final int MAX_ITEMS = 3;

    private static final int MAX_LINE_LENGTH = 450;

    /** Enough for about 30 open problems, and leaves room for the rest of the notification. */
    private static final int MAX_OPEN_LENGTH = 1_000;

    private final News news;
    private final Problems problems;
    private final ClusterReport report;
    private final AlertHistory history;
    private final Instant now;

    /** Where this host serves the runbooks, as in {@code http://192.168.1.60:9651}. */
    private final Optional<String> httpOrigin;

    private final List<String> lines = new ArrayList<>();

    /** The list of open problems, which may be longer than the other lines. Empty if there is none. */
    private String stillOpen = "";

    /** The remedies, which follow the other lines. Each has all of its steps, even if another one shares some. */
    private final List<List<String>> actions = new ArrayList<>();

    /** The link to the runbook for the title, which ends the text. It is relative to {@link #httpOrigin}. */
    private Optional<String> runbook = Optional.empty();

    private final List<Problem> announced = new ArrayList<>();
    private final List<Alert> resolved = new ArrayList<>();

    /** The IDs of the notices and of the failovers that the text mentions. */
    private final List<Integer> noticeIds = new ArrayList<>();

    DraftBuilder(News news, Optional<String> httpOrigin, Instant now) {
        this.news = news;
        this.problems = news.problems();
        this.report = problems.report();
        this.history = news.history();
        this.httpOrigin = httpOrigin;
        this.now = now;
    }

    void addLine(String line) {
        lines.add(line);
    }

    void addLines(List<String> more) {
        lines.addAll(more);
    }

    void setRunbook(Optional<String> path) {
        runbook = path;
    }

    void announce(List<Problem> unsent) {
        announced.addAll(unsent);
    }

    void resolve(List<Alert> ended) {
        resolved.addAll(ended);
    }

    void addNotice(Event notice, String text) {
        lines.add(text);
        noticeIds.add(DeliveryReceipt.id(notice.key()));
    }

    void addNotices(List<Event> notices) {
        notices.forEach(notice -> addNotice(notice, notice.text()));
    }

    /** Adds the recommended actions for the cause, and for those of its visible effects that need their own. */
    void addActions(Finding cause) {
        cause.withVisibleEffects()
                .filter(finding -> finding.equals(cause)
                        || (finding.code() != cause.code() && !finding.is(Trait.THREATENS_REDUNDANCY)))
                .forEach(finding -> actions.add(HostCommands.adapt(finding.remedyForNotification(), finding)));
    }

    /** Lists the open problems other than those that this notification announces, errors first. */
    void addStillOpen() {
        Map<String, String> open = findOpen();
        announced.forEach(problem -> open.remove(problem.key()));
        Stream<String> titles = open.keySet().stream()
                .sorted(Comparator.comparing(key -> Problem.findingOf(key).severity()))
                .map(open::get);
        if (!open.isEmpty()) {
            stillOpen = "Still open: " + TitleList.join(titles, MAX_OPEN_LENGTH) + ". Run holdfast status for details.";
        }
    }

    /** Returns the current title of each problem that is open and has not cleared, by key. */
    private Map<String, String> findOpen() {
        Map<String, String> titles = new LinkedHashMap<>();
        for (Problem problem : problems.all()) {
            if (problem.isPresent() && (problem.isFiring() || news.isAnnounced(problem))) {
                titles.putIfAbsent(problem.key(), report.headline(problem.finding()));
            }
        }
        for (Alert alert : history.open()) {
            if (!resolved.contains(alert) && !isKnownToBeOver(alert)) {
                titles.putIfAbsent(alert.key(), alert.title() + " (last known state)");
            }
        }
        return titles;
    }

    /** Returns whether this host, or another one, has seen the end of an alert that the report lacks. */
    private boolean isKnownToBeOver(Alert alert) {
        return problems.find(alert.id()).filter(Problem::lastSeenGone).isPresent()
                || history.ends().containsKey(alert.key())
                || Transition.confirmEnd(alert.toFinding(), report).isPresent();
    }

    /** Describes how long the given failovers took, and which hosts own the VIPs unless that is clear from them. */
    String describeVips(List<Failover> failovers) {
        failovers.forEach(failover -> noticeIds.add(failover.id()));
        Stream<String> moves = failovers.stream()
                .limit(MAX_ITEMS)
                .map(failover -> failover.addresses() + " failed over to " + failover.host() + " in "
                        + TextFormat.preciseSeconds(failover.duration()) + ".");
        boolean isOwnerClear = failovers.size() == 1
                && report.describeOwners().count() == 1
                && report.addresses().stream()
                        .anyMatch(vip -> vip.holder()
                                .equals(Optional.of(failovers.getFirst().host())));
        return oneLine(Stream.concat(moves, report.describeOwners().limit(isOwnerClear ? 0 : MAX_ITEMS)));
    }

    static String oneLine(Stream<String> sentences) {
        return sentences.distinct().collect(Collectors.joining(" "));
    }

    private static String shorten(String line) {
        return Printable.truncate(line.strip(), MAX_LINE_LENGTH);
    }

    /** Builds the notification and its receipt from what the {@code add} methods have collected. */
    Draft finish(AlertMessage.Kind kind, Event.Level level, String title) {
        String link = httpOrigin
                .flatMap(origin -> runbook.map(path -> "\nRunbook: " + origin + path))
                .orElse("");
        String body = Stream.of(
                        lines.stream()
                                .map(HostCommands::adapt)
                                .map(DraftBuilder::shorten)
                                .distinct(),
                        Stream.of(HostCommands.adapt(stillOpen)),
                        actions.stream().distinct().flatMap(List::stream).map(step -> shorten("Action: " + step)))
                .flatMap(part -> part.filter(line -> !line.isBlank()).map(Printable::line))
                .collect(Collectors.joining("\n"));
        String text = (Printable.truncate(body, AlertMessage.MAX_TEXT_LENGTH - link.length()) + link).strip();
        String self = report.presence().self().name();
        List<Alert> firing = announced.stream()
                .map(problem -> new Alert(
                        problem.id(),
                        problem.finding().title(),
                        News.groupOf(problem),
                        problem.finding().host(),
                        self))
                .toList();
        resolved.addAll(news.superseded());
        Map<String, String> open = findOpen();
        AlertMessage message = new AlertMessage(
                kind,
                level,
                title,
                text,
                List.copyOf(open.keySet()),
                firing.stream().map(Alert::key).distinct().toList(),
                resolved.stream()
                        .map(Alert::key)
                        .distinct()
                        .filter(key -> !open.containsKey(key))
                        .toList(),
                now,
                self);
        return new Draft(
                Optional.of(message),
                new DeliveryReceipt(firing, resolved.stream().map(Alert::id).toList(), List.copyOf(noticeIds)));
    }
}
