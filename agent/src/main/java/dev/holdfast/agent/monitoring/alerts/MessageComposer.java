package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.alerts.AlertPolicy.Draft;
import dev.holdfast.agent.monitoring.history.AlertHistory;
import dev.holdfast.agent.monitoring.history.AlertHistory.Failover;
import dev.holdfast.agent.monitoring.history.DeliveryReceipt;
import dev.holdfast.agent.monitoring.history.DeliveryReceipt.Alert;
import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.monitoring.problems.Problem;
import dev.holdfast.agent.monitoring.problems.Problems;
import dev.holdfast.agent.monitoring.problems.Transition;
import dev.holdfast.agent.monitoring.status.ClusterReport;
import dev.holdfast.agent.monitoring.status.Presence;
import dev.holdfast.agent.monitoring.status.SwarmReport;
import dev.holdfast.agent.runtime.text.HostCommands;
import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.agent.runtime.text.Runbooks;
import dev.holdfast.agent.runtime.text.TextFormat;
import java.time.Duration;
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
 * Writes one notification, together with the receipt for what it covers. Most sentences come from the findings and the
 * events. {@link AlertPolicy} decides which notification is due, and calls exactly one method of each instance.
 *
 * <p>A service can have two alerts, one for its general problem and one for its total outage. They have different
 * <em>IDs</em>, which the receipt lists, but share a <em>key</em>, which the notification lists. For all other alerts,
 * the ID equals the key.
 */
final class MessageComposer {
    private static final int MAX_LINE_LENGTH = 450;
    private static final int MAX_LIST_LENGTH = 400;
    private static final int MAX_ITEMS = 3;

    /** Enough for about 30 open problems, and leaves room for the rest of the notification. */
    private static final int MAX_OPEN_LENGTH = 1_000;

    /** A failover is attributed to the loss of a host unless it happened more than this long before that loss. */
    private static final Duration FAILOVER_SLACK = Duration.ofSeconds(10);

    private final Problems problems;
    private final ClusterReport report;
    private final AlertHistory history;
    private final Instant now;

    /** Where this host serves the runbooks, as in {@code http://192.168.1.60:9651}. */
    private final Optional<String> httpOrigin;

    /** The text of the notification. The {@code add} methods fill this list, the actions, and the three that form the receipt. */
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

    MessageComposer(Problems problems, AlertHistory history, Optional<String> httpOrigin, Instant now) {
        this.problems = problems;
        this.report = problems.report();
        this.history = history;
        this.httpOrigin = httpOrigin;
        this.now = now;
    }

    /** Announces new problems: what has happened, what the impact is, and what to do. */
    Draft problem(List<Problem> unsent) {
        Finding main = unsent.getFirst().finding();
        Headline headline = chooseHeadline(unsent);
        boolean isAboutMain = headline.text().equals(report.headline(main));
        addProblems(unsent, /* hasOwnTitle= */ isAboutMain);
        String lostHosts = !isAboutMain && report.isAboutDownHost(main) ? " (" + report.headline(main) + ")" : "";
        return finish(AlertMessage.Kind.PROBLEM, levelOf(main), headline.text() + lostHosts);
    }

    /** Chooses the title and its runbook. News of a cause must not hide that the same cause still needs a person. */
    private Headline chooseHeadline(List<Problem> unsent) {
        Stream<Problem> related = problems.firing().stream()
                .filter(problem -> problem.present() && problem.finding().is(Trait.NEEDS_PERSON))
                .filter(problem -> problem.isEffect()
                        && unsent.stream()
                                .map(Problem::finding)
                                .anyMatch(finding ->
                                        finding.code() == problem.cause().code()));
        Headline headline = Headline.of(
                Stream.concat(unsent.stream(), related).map(Problem::finding).toList(), report);
        runbook = Runbooks.linkFor(headline.finding().code());
        return headline;
    }

    /** Announces one-off events other than a recovery, such as a changed setting. */
    Draft notice() {
        List<Event> notices = history.notices().stream()
                .filter(notice -> !AlertPolicy.isRecovery(notice))
                .toList();
        Event latest = notices.getLast();
        addNotices(notices);
        runbook = Optional.of(Runbooks.CLUSTER_CHANGED).filter(_ -> latest.kind() == Event.Kind.NOTICE);
        if (notices.size() == 1) {
            // The title of a single notice becomes the notification's title, so the text need not repeat it.
            latest.description().detail().ifPresent(detail -> lines.set(0, detail));
        }
        return finish(
                AlertMessage.Kind.NOTICE,
                latest.kind().level(),
                latest.description().title());
    }

    /** Announces a completed recovery, along with the alerts that it has resolved and the problems that remain. */
    Draft recovery(List<Problem> unsent, List<Alert> ended) {
        List<Event> recoveries =
                history.notices().stream().filter(AlertPolicy::isRecovery).toList();
        addNotices(recoveries);
        addResolved(ended);
        String title = recoveries.getLast().host() + " has recovered the Swarm";
        if (!unsent.isEmpty()) {
            Headline headline = chooseHeadline(unsent);
            addProblems(unsent, /* hasOwnTitle= */ false);
            String problem = headline.finding().is(Trait.SERVICE_FAULT) ? describeServices(unsent) : headline.text();
            return finish(
                    AlertMessage.Kind.PROBLEM, levelOf(unsent.getFirst().finding()), problem + ", although " + title);
        }
        addStillOpen();
        if (ended.stream().anyMatch(MessageComposer::isAboutHost)) {
            return finish(AlertMessage.Kind.RESOLVED, Event.Level.OK, withOpenError(resolvedTitle(ended)));
        }
        problems.firing().stream()
                .filter(problem -> problem.present() && problem.finding().code() == FindingCode.HOST_UNREACHABLE)
                .findFirst()
                .ifPresent(lostHost -> addActions(lostHost.cause()));
        return finish(AlertMessage.Kind.NOTICE, Event.Level.WARNING, title);
    }

    /** Resolves alerts, and lists what is still open. It makes no claim about the rest of the cluster. */
    Draft resolved(List<Alert> ended) {
        addResolved(ended);
        addStillOpen();
        return finish(AlertMessage.Kind.RESOLVED, Event.Level.OK, withOpenError(resolvedTitle(ended)));
    }

    /** Announces failovers whose cause ended too quickly to raise an alert. */
    Draft briefFailover() {
        lines.add(describeVips(history.failovers()));
        addStillOpen();
        return finish(
                AlertMessage.Kind.RESOLVED, Event.Level.OK, withOpenError("Resolved: a VIP was briefly unavailable"));
    }

    /** Adds the most urgent open error, because a title with only good news would suggest that all is well. */
    private String withOpenError(String title) {
        List<Finding> errors = problems.firing().stream()
                .filter(Problem::present)
                .map(Problem::finding)
                .filter(Finding::needsCriticalAlert)
                .toList();
        return errors.isEmpty()
                ? title
                : title + " (still open: " + Headline.of(errors, report).text() + ")";
    }

    /** Returns whether the failover happened after the problem began. */
    private boolean follows(Failover failover, Problem problem) {
        return report.at().minus(failover.age()).isAfter(problem.since().wall().minus(FAILOVER_SLACK));
    }

    /**
     * Describes the first problem in detail, then the other problems, and finally the recommended actions.
     * {@code hasOwnTitle} means that the notification's title already names the first problem.
     */
    private void addProblems(List<Problem> unsent, boolean hasOwnTitle) {
        announced.addAll(unsent);
        Problem main = unsent.getFirst();
        List<Finding> findings =
                unsent.stream().map(Problem::finding).distinct().toList();
        boolean hostIsDown = report.isAboutDownHost(main.finding());
        if (hostIsDown) {
            lines.add(
                    self() + " cannot reach " + Presence.names(report.presence().down()) + ".");
        } else {
            lines.add(
                    hasOwnTitle
                            ? main.finding().detail().orElse("")
                            : main.finding().text());
        }
        List<Failover> failovers = history.failovers().stream()
                .filter(failover -> follows(failover, main))
                .toList();
        if (main.finding().code() == FindingCode.HOST_UNREACHABLE) {
            lines.add(lines.removeLast() + " " + describeVips(failovers));
            if (!report.reportsMissingLeader() && !report.presence().isIsolated()) {
                lines.add(describeImpactOfLoss(main.finding(), hostIsDown));
            }
        } else if (!failovers.isEmpty()
                && main.finding().isError()
                && !main.finding().is(Trait.CONFLICT)) {
            lines.add(describeVips(failovers));
        }
        lines.addAll(describe(findings.stream()
                .skip(1)
                .filter(finding -> !(hostIsDown && report.isAboutDownHost(finding)))
                .toList()));
        if (hostIsDown) {
            report.describeStoppedServices().ifPresent(lines::add);
        }
        lines.addAll(describe(report.findings()
                .filter(finding -> finding.code() == FindingCode.RECOVERY_IN_PROGRESS)
                .toList()));
        // The latest notification must not suggest that an earlier problem no longer needs a person.
        boolean stillNeedsPerson = problems.firing().stream()
                .filter(problem -> problem.present() && problem.finding().isError())
                .filter(problem -> problem.finding().is(Trait.NEEDS_PERSON)
                        || problem.finding().is(Trait.ENDANGERS_DATA))
                .anyMatch(problem ->
                        history.open().stream().anyMatch(alert -> alert.id().equals(problem.id())));
        if (stillNeedsPerson) {
            addStillOpen();
        }
        unsent.stream().map(Problem::cause).distinct().limit(MAX_ITEMS).forEach(this::addActions);
    }

    /** States the impact of a lost host on a cluster whose Swarm, if it has one, has not lost its quorum. */
    private String describeImpactOfLoss(Finding lost, boolean hostIsDown) {
        if (!hostIsDown) {
            return "Until its agent responds, " + lost.subject() + " may be unable to take over a VIP.";
        }
        String hosts = Presence.names(report.presence().down());
        // If the lost host was the leader, the remaining managers may still be electing a new one.
        boolean canElectLeader = report.presence().views().anyMatch(SwarmReport::isManager)
                && !report.presence().isMajorityMissing();
        if (!report.presence().hasLeader() && !canElectLeader) {
            return "There are fewer hosts to fail over to until " + hosts + " can be reached again.";
        }
        return "Any tasks that ran on " + hosts + " are unavailable until Swarm restarts them."
                + (report.has(FindingCode.NO_FAULT_TOLERANCE)
                        ? " The Swarm cannot tolerate another manager failure."
                        : "");
    }

    private void addNotices(List<Event> notices) {
        for (Event notice : notices) {
            lines.add(notice.text());
            noticeIds.add(DeliveryReceipt.id(notice.key()));
        }
    }

    /**
     * Describes the ended alerts: one line for the hosts and the leader that are back, followed by the other alerts.
     */
    private void addResolved(List<Alert> ended) {
        resolved.addAll(ended);
        Map<Boolean, List<Alert>> byHasReturned =
                oneAlertPerKey(ended).stream().collect(Collectors.partitioningBy(this::hasReturned));
        boolean hasHost = ended.stream().anyMatch(MessageComposer::isAboutHost);
        lines.add(oneLine(byHasReturned.getOrDefault(true, List.of()).stream().map(this::describeEnd)));
        List<Alert> others = byHasReturned.getOrDefault(false, List.of());
        others.stream().limit(MAX_ITEMS).map(this::describeEnd).distinct().forEach(lines::add);
        if (others.size() > MAX_ITEMS) {
            lines.add("Also resolved: "
                    + list(others.stream().skip(MAX_ITEMS).map(this::describeOutcome), MAX_LIST_LENGTH));
        }
        if (hasHost) {
            lines.add(describeVips(history.failovers()));
        }
    }

    /**
     * Describes the end of an alert. The history's text is preferred, because it states the duration if that is known.
     */
    private String describeEnd(Alert alert) {
        String outcome = (hasReturned(alert) ? "" : "Resolved: ") + describeOutcome(alert) + ".";
        if (isAboutHost(alert) && !hasReturned(alert)) {
            return outcome;
        }
        return Optional.ofNullable(history.ends().get(alert.id()))
                .map(Event::text)
                .orElse(outcome);
    }

    private String describeOutcome(Alert alert) {
        Finding finding = alert.toFinding();
        return Transition.describeEnd(Transition.confirmEnd(finding, report).orElse(finding), alert.title());
    }

    private boolean hasReturned(Alert alert) {
        return Transition.hasReturned(alert.toFinding(), report.presence());
    }

    private String resolvedTitle(List<Alert> ended) {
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
                alerts.stream().filter(MessageComposer::isAboutHost).findFirst();
        if (host.isPresent()) {
            return "Resolved: " + describeOutcome(host.get());
        }
        Alert first = alerts.getFirst();
        return "Resolved: " + describeOutcome(first)
                + (alerts.size() > 1 ? " (and " + (alerts.size() - 1) + " more)" : "");
    }

    /** Lists the open problems other than those that this notification announces, errors first. */
    private void addStillOpen() {
        Map<String, String> open = findOpen();
        announced.forEach(problem -> open.remove(problem.key()));
        Stream<String> titles = open.keySet().stream()
                .sorted(Comparator.comparing(key -> Problem.findingOf(key).severity()))
                .map(open::get);
        if (!open.isEmpty()) {
            stillOpen = "Still open: " + list(titles, MAX_OPEN_LENGTH) + " Run holdfast status for details.";
        }
    }

    /** Returns the current title of each problem that is open after this notification, by key. */
    private Map<String, String> findOpen() {
        Map<String, String> titles = new LinkedHashMap<>();
        problems.firing().stream()
                .filter(Problem::present)
                .forEach(problem -> titles.putIfAbsent(problem.key(), report.headline(problem.finding())));
        history.open().stream()
                .filter(alert -> !resolved.contains(alert))
                .forEach(alert -> titles.putIfAbsent(alert.key(), describeUndetected(alert)));
        return titles;
    }

    /** Describes an open alert whose problem is not in the current report. */
    private String describeUndetected(Alert alert) {
        boolean hasCleared = problems.find(alert.id())
                .filter(problem -> problem.goneSince().isPresent() || problem.stage() == Problem.Stage.RESOLVED)
                .isPresent();
        return alert.title()
                + (hasCleared
                        ? " (this has just cleared, and will be resolved if it does not recur)"
                        : " (last known state)");
    }

    /** Omits a service's outage if its general problem is listed too, because the reader sees them as one item. */
    private static List<Alert> oneAlertPerKey(List<Alert> alerts) {
        return alerts.stream()
                .filter(alert -> !Problem.isOutage(alert.id())
                        || alerts.stream().noneMatch(other -> other.id().equals(alert.key())))
                .toList();
    }

    private static boolean isAboutHost(Alert alert) {
        return alert.toFinding().code() == FindingCode.HOST_UNREACHABLE;
    }

    /** Returns one line for each finding or, if there are many, a single line with only their titles. */
    private static List<String> describe(List<Finding> findings) {
        return findings.size() < MAX_ITEMS
                ? findings.stream().map(Finding::text).toList()
                : List.of(list(findings.stream().map(Finding::title), MAX_LIST_LENGTH));
    }

    /** Sums up the faults of services that a recovery has left, as in "shop_db is still down". */
    private static String describeServices(List<Problem> unsent) {
        List<String> names = unsent.stream()
                .map(Problem::finding)
                .filter(finding -> finding.is(Trait.SERVICE_FAULT))
                .map(Finding::subject)
                .distinct()
                .sorted()
                .toList();
        String subject = names.size() > MAX_ITEMS ? names.size() + " services" : TextFormat.joinWithAnd(names);
        boolean allAreDown = unsent.stream()
                .filter(problem -> problem.finding().outage())
                .map(problem -> problem.finding().subject())
                .toList()
                .containsAll(names);
        return subject + (names.size() == 1 ? " is" : " are") + " still " + (allAreDown ? "down" : "unhealthy");
    }

    /** Describes how long the given failovers took, and which hosts own the VIPs unless that is clear from them. */
    private String describeVips(List<Failover> failovers) {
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

    /** Adds the recommended actions for the cause, and for those of its visible effects that need their own. */
    private void addActions(Finding cause) {
        cause.withVisibleEffects()
                .filter(finding -> finding.equals(cause)
                        || (finding.code() != cause.code() && !finding.is(Trait.THREATENS_REDUNDANCY)))
                .forEach(finding -> actions.add(HostCommands.adapt(finding.remedyForNotification(), finding)));
    }

    private String self() {
        return report.presence().self().name();
    }

    private static Event.Level levelOf(Finding finding) {
        return finding.needsCriticalAlert() ? Event.Level.ERROR : Event.Level.WARNING;
    }

    /** Lists in one sentence the titles that fit into the given number of characters, and counts the rest. */
    private static String list(Stream<String> titles, int maxLength) {
        List<String> all = titles.distinct()
                .map(title -> Printable.truncate(title, maxLength))
                .toList();
        int shown = 1;
        while (shown < all.size()
                && String.join("; ", all.subList(0, shown + 1)).length() <= maxLength) {
            shown++;
        }
        return String.join("; ", all.subList(0, shown))
                + (all.size() > shown ? "; and " + (all.size() - shown) + " more." : ".");
    }

    private static String oneLine(Stream<String> sentences) {
        return sentences.distinct().collect(Collectors.joining(" "));
    }

    private static String shorten(String line) {
        return Printable.truncate(line.strip(), MAX_LINE_LENGTH);
    }

    /** Builds the notification and its receipt from what the {@code add} methods have collected. */
    private Draft finish(AlertMessage.Kind kind, Event.Level level, String title) {
        String link = httpOrigin
                .flatMap(origin -> runbook.map(path -> "\nRunbook: " + origin + path))
                .orElse("");
        String body = Stream.of(
                        lines.stream()
                                .map(HostCommands::adapt)
                                .map(MessageComposer::shorten)
                                .distinct(),
                        Stream.of(HostCommands.adapt(stillOpen)),
                        actions.stream().distinct().flatMap(List::stream).map(step -> shorten("Action: " + step)))
                .flatMap(part -> part.filter(line -> !line.isBlank()).map(Printable::line))
                .collect(Collectors.joining("\n"));
        String text = (Printable.truncate(body, AlertMessage.MAX_TEXT_LENGTH - link.length()) + link).strip();
        List<Alert> firing = announced.stream()
                .map(problem -> new Alert(
                        problem.id(),
                        problem.finding().title(),
                        AlertPolicy.groupOf(problem),
                        problem.finding().host(),
                        self()))
                .toList();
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
                self());
        return new Draft(
                Optional.of(message),
                new DeliveryReceipt(firing, resolved.stream().map(Alert::id).toList(), List.copyOf(noticeIds)));
    }
}
