package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.monitoring.alerts.AlertPolicy.Draft;
import dev.holdfast.agent.monitoring.history.AlertHistory;
import dev.holdfast.agent.monitoring.history.DeliveryReceipt.Alert;
import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.monitoring.problems.Problem;
import dev.holdfast.agent.monitoring.problems.Problems;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.runtime.text.Runbooks;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides what each kind of notification contains, and chooses its title. {@link AlertPolicy} decides which kind is
 * due, and calls exactly one method of each instance.
 */
final class MessageComposer {
    private static final int MAX_TITLE_LIST_LENGTH = 105;

    private final News news;
    private final Problems problems;
    private final ClusterReport report;
    private final AlertHistory history;
    private final DraftBuilder draft;
    private final ProblemText problemText;
    private final ResolutionText resolutionText;

    MessageComposer(News news, Optional<String> httpOrigin, Instant now) {
        this.news = news;
        this.problems = news.problems();
        this.report = problems.report();
        this.history = news.history();
        this.draft = new DraftBuilder(news, httpOrigin, now);
        this.problemText = new ProblemText(news, draft);
        this.resolutionText = new ResolutionText(news, draft);
    }

    /** Announces new problems: what has happened, what the impact is, and what to do. */
    Draft problem(List<Problem> unsent) {
        Finding main = unsent.getFirst().finding();
        Headline headline = chooseHeadline(unsent);
        boolean isAboutMain = headline.text().equals(report.headline(main));
        problemText.addProblems(unsent, /* hasOwnTitle= */ isAboutMain);
        if (unsent.stream().map(News::groupOf).anyMatch(News.HOST_INCIDENT::equals)) {
            resolutionText.addEarlierNews();
        }
        String lostHosts = !isAboutMain && report.isAboutDownHost(main) ? " (" + report.headline(main) + ")" : "";
        return draft.finish(AlertMessage.Kind.PROBLEM, levelOf(main), headline.text() + lostHosts);
    }

    /** Chooses the title and its runbook. News of a cause must not hide that the same cause still needs a person. */
    private Headline chooseHeadline(List<Problem> unsent) {
        Stream<Problem> related = problems.firing().stream()
                .filter(problem -> problem.finding().is(Trait.NEEDS_PERSON))
                .filter(problem -> problem.isEffect()
                        && unsent.stream()
                                .map(Problem::finding)
                                .anyMatch(finding ->
                                        finding.code() == problem.cause().code()));
        Headline headline = Headline.of(
                Stream.concat(unsent.stream(), related).map(Problem::finding).toList(), report);
        draft.setRunbook(Runbooks.linkFor(headline.finding().code()));
        return headline;
    }

    /** Announces one-off events, such as a changed setting. The title names the latest one of each subject. */
    Draft notice() {
        List<Event> notices = history.notices();
        Event latest = notices.getLast();
        if (notices.size() == 1) {
            // The title of a single notice becomes the notification's title, so the text need not repeat it.
            draft.addNotice(latest, latest.description().detail().orElse(latest.text()));
        } else {
            draft.addNotices(notices);
        }
        if (latest.kind() == Event.Kind.NOTICE) {
            draft.setRunbook(Optional.of(Runbooks.CLUSTER_CHANGED));
        }
        Map<String, String> titles = new LinkedHashMap<>();
        notices.forEach(notice ->
                titles.put(notice.description().subject(), notice.description().title()));
        Event.Level level = Collections.min(
                notices.stream().map(notice -> notice.kind().level()).toList());
        return draft.finish(
                AlertMessage.Kind.NOTICE, level, TitleList.join(titles.values().stream(), MAX_TITLE_LIST_LENGTH));
    }

    /** Announces a completed recovery, along with the alerts that it has resolved and the problems that remain. */
    Draft recovery(List<Problem> unsent) {
        List<Alert> ended = news.clearedInHostIncident();
        draft.addNotices(history.outcomes());
        resolutionText.addResolved(ended);
        // A later outcome may have undone the recovery, for example because its side of a partition has yielded.
        Event latest = history.outcomes().getLast();
        String title = latest.kind() == Event.Kind.RECOVERED
                ? latest.host() + " has recovered the Swarm"
                : latest.description().title();
        if (!unsent.isEmpty()) {
            Headline headline = chooseHeadline(unsent);
            problemText.addProblems(unsent, /* hasOwnTitle= */ false);
            String problem =
                    headline.finding().is(Trait.SERVICE_FAULT) ? ProblemText.describeServices(unsent) : headline.text();
            return draft.finish(
                    AlertMessage.Kind.PROBLEM,
                    levelOf(unsent.getFirst().finding()),
                    latest.kind() == Event.Kind.RECOVERED ? problem + ", although " + title : problem);
        }

        draft.addStillOpen();
        if (ended.stream().anyMatch(ResolutionText::isAboutHost)) {
            return draft.finish(
                    AlertMessage.Kind.RESOLVED, Event.Level.OK, withOpenError(resolutionText.resolvedTitle(ended)));
        }
        problems.firing().stream()
                .filter(Problem::isAboutHost)
                .findFirst()
                .ifPresent(lostHost -> draft.addActions(lostHost.cause()));
        return draft.finish(AlertMessage.Kind.NOTICE, Event.Level.WARNING, title);
    }

    /** Resolves alerts, and lists what is still open. It makes no claim about the rest of the cluster. */
    Draft resolved(List<Alert> due) {
        List<Alert> ended = due;
        if (due.stream().anyMatch(alert -> alert.group().equals(News.HOST_INCIDENT))) {
            draft.addNotices(history.outcomes());
            ended = Stream.concat(due.stream(), news.clearedInHostIncident().stream())
                    .distinct()
                    .toList();
        }
        resolutionText.addResolved(ended);
        draft.addStillOpen();
        return draft.finish(
                AlertMessage.Kind.RESOLVED, Event.Level.OK, withOpenError(resolutionText.resolvedTitle(ended)));
    }

    /** Takes the place of the all-clear for a service whose data is still on another host. */
    Draft backWithoutData(Finding dataProblem) {
        draft.addLine(dataProblem.text());
        draft.addActions(dataProblem);
        draft.setRunbook(Runbooks.linkFor(dataProblem.code()));
        return draft.finish(
                AlertMessage.Kind.NOTICE,
                Event.Level.WARNING,
                dataProblem.subject() + " is running, but not with all of its data");
    }

    /** Announces failovers whose cause ended too quickly to raise an alert. */
    Draft briefFailover() {
        draft.addLine(draft.describeVips(history.failovers()));
        draft.addStillOpen();
        return draft.finish(
                AlertMessage.Kind.RESOLVED, Event.Level.OK, withOpenError("Resolved: a VIP was briefly unavailable"));
    }

    /** Adds the most urgent open error, because a title with only good news would suggest that all is well. */
    private String withOpenError(String title) {
        List<Finding> errors = problems.firing().stream()
                .map(Problem::finding)
                .filter(Problem::isCritical)
                .toList();
        return errors.isEmpty()
                ? title
                : title + " (still open: " + Headline.of(errors, report).text() + ")";
    }

    private static Event.Level levelOf(Finding finding) {
        return Problem.isCritical(finding) ? Event.Level.ERROR : Event.Level.WARNING;
    }
}
