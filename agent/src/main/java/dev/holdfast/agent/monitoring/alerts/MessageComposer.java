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
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.cluster.Presence;
import dev.holdfast.agent.monitoring.status.host.ServiceList;
import dev.holdfast.agent.monitoring.status.host.SwarmReport;
import dev.holdfast.agent.runtime.text.HostCommands;
import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.agent.runtime.text.Runbooks;
import dev.holdfast.agent.runtime.text.TextFormat;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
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
    private static final int MAX_TITLE_LIST_LENGTH = 105;
    private static final int MAX_ITEMS = 3;

    /** Enough for about 30 open problems, and leaves room for the rest of the notification. */
    private static final int MAX_OPEN_LENGTH = 1_000;

    /** A failover is attributed to the loss of a host unless it happened more than this long before that loss. */
    private static final Duration FAILOVER_SLACK = Duration.ofSeconds(10);

    private final News news;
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

    MessageComposer(News news, Optional<String> httpOrigin, Instant now) {
        this.news = news;
        this.problems = news.problems();
        this.report = problems.report();
        this.history = news.history();
        this.httpOrigin = httpOrigin;
        this.now = now;
    }

    /** Announces new problems: what has happened, what the impact is, and what to do. */
    Draft problem(List<Problem> unsent) {
        Finding main = unsent.getFirst().finding();
        Headline headline = chooseHeadline(unsent);
        boolean isAboutMain = headline.text().equals(report.headline(main));
        addProblems(unsent, /* hasOwnTitle= */ isAboutMain);
        if (unsent.stream().map(News::groupOf).anyMatch(News.HOST_INCIDENT::equals)) {
            addEarlierNews();
        }
        String lostHosts = !isAboutMain && report.isAboutDownHost(main) ? " (" + report.headline(main) + ")" : "";
        return finish(AlertMessage.Kind.PROBLEM, levelOf(main), headline.text() + lostHosts);
    }

    /** Closes what has ended in the host incident before its new problems began. */
    private void addEarlierNews() {
        for (Event outcome : history.outcomes()) {
            lines.add("Earlier: " + outcome.text());
            noticeIds.add(DeliveryReceipt.id(outcome.key()));
        }
        List<Alert> cleared = news.clearedInHostIncident();
        resolved.addAll(cleared);
        if (!cleared.isEmpty()) {
            lines.add("Resolved in the meantime: "
                    + list(oneAlertPerKey(cleared).stream().map(this::describeOutcome), MAX_LIST_LENGTH));
        }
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
        runbook = Runbooks.linkFor(headline.finding().code());
        return headline;
    }

    /** Announces one-off events, such as a changed setting. The title names the latest one of each subject. */
    Draft notice() {
        List<Event> notices = history.notices();
        Event latest = notices.getLast();
        addNotices(notices);
        if (latest.kind() == Event.Kind.NOTICE) {
            runbook = Optional.of(Runbooks.CLUSTER_CHANGED);
        }
        if (notices.size() == 1) {
            // The title of a single notice becomes the notification's title, so the text need not repeat it.
            latest.description().detail().ifPresent(detail -> lines.set(0, detail));
        }
        Map<String, String> titles = new LinkedHashMap<>();
        notices.forEach(notice ->
                titles.put(notice.description().subject(), notice.description().title()));
        Event.Level level = Collections.min(
                notices.stream().map(notice -> notice.kind().level()).toList());
        return finish(AlertMessage.Kind.NOTICE, level, join(titles.values().stream(), MAX_TITLE_LIST_LENGTH));
    }

    /** Announces a completed recovery, along with the alerts that it has resolved and the problems that remain. */
    Draft recovery(List<Problem> unsent) {
        List<Alert> ended = news.clearedInHostIncident();
        addNotices(history.outcomes());
        addResolved(ended);
        // A later outcome may have undone the recovery, for example because its side of a partition has yielded.
        Event latest = history.outcomes().getLast();
        String title = latest.kind() == Event.Kind.RECOVERED
                ? latest.host() + " has recovered the Swarm"
                : latest.description().title();
        if (!unsent.isEmpty()) {
            Headline headline = chooseHeadline(unsent);
            addProblems(unsent, /* hasOwnTitle= */ false);
            String problem = headline.finding().is(Trait.SERVICE_FAULT) ? describeServices(unsent) : headline.text();
            return finish(
                    AlertMessage.Kind.PROBLEM,
                    levelOf(unsent.getFirst().finding()),
                    latest.kind() == Event.Kind.RECOVERED ? problem + ", although " + title : problem);
        }

        addStillOpen();
        if (ended.stream().anyMatch(MessageComposer::isAboutHost)) {
            return finish(AlertMessage.Kind.RESOLVED, Event.Level.OK, withOpenError(resolvedTitle(ended)));
        }
        problems.firing().stream()
                .filter(Problem::isAboutHost)
                .findFirst()
                .ifPresent(lostHost -> addActions(lostHost.cause()));
        return finish(AlertMessage.Kind.NOTICE, Event.Level.WARNING, title);
    }

    /** Resolves alerts, and lists what is still open. It makes no claim about the rest of the cluster. */
    Draft resolved(List<Alert> due) {
        List<Alert> ended = due;
        if (due.stream().anyMatch(alert -> alert.group().equals(News.HOST_INCIDENT))) {
            addNotices(history.outcomes());
            ended = Stream.concat(due.stream(), news.clearedInHostIncident().stream())
                    .distinct()
                    .toList();
        }
        addResolved(ended);
        addStillOpen();
        return finish(AlertMessage.Kind.RESOLVED, Event.Level.OK, withOpenError(resolvedTitle(ended)));
    }

    /** Takes the place of the all-clear for a service whose data is still on another host. */
    Draft backWithoutData(Finding dataProblem) {
        lines.add(dataProblem.text());
        addActions(dataProblem);
        runbook = Runbooks.linkFor(dataProblem.code());
        return finish(
                AlertMessage.Kind.NOTICE,
                Event.Level.WARNING,
                dataProblem.subject() + " is running, but not with all of its data");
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
                .map(Problem::finding)
                .filter(Problem::isCritical)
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
            lines.add(hasOwnTitle ? main.finding().detail().orElse("") : textOf(main.finding()));
        }
        List<Failover> failovers = history.failovers().stream()
                .filter(failover -> follows(failover, main))
                .toList();
        if (main.finding().code() == FindingCode.HOST_UNREACHABLE) {
            lines.add(lines.removeLast() + " " + describeVips(failovers));
            if (!report.reportsMissingLeader()
                    && !problems.isRepairing()
                    && !report.presence().isIsolated()) {
                lines.add(describeImpactOfLoss(main.finding(), hostIsDown));
            }
        } else if (!failovers.isEmpty() && main.finding().isError() && !Problem.isConflict(main.finding())) {
            lines.add(describeVips(failovers));
        }
        lines.addAll(describe(findings.stream()
                .skip(1)
                .filter(finding -> !(hostIsDown && report.isAboutDownHost(finding)))
                .toList()));
        if (unsent.stream().map(News::groupOf).anyMatch(News.HOST_INCIDENT::equals)) {
            describeServicesWithoutLeader().ifPresent(lines::add);
        }
        addRecoveryInProgress();
        // The latest notification must not suggest that an earlier problem no longer needs a person.
        boolean stillNeedsPerson = problems.firing().stream()
                .filter(problem -> problem.finding().isError() && news.isAnnounced(problem))
                .anyMatch(problem -> problem.finding().is(Trait.NEEDS_PERSON)
                        || problem.finding().is(Trait.ENDANGERS_DATA));
        if (stillNeedsPerson) {
            addStillOpen();
        }
        unsent.stream().map(Problem::cause).distinct().limit(MAX_ITEMS).forEach(this::addActions);
    }

    /** Says which services have stopped. Without a leader, there are no findings about services. */
    private Optional<String> describeServicesWithoutLeader() {
        Optional<String> stopped = report.describeStoppedServices();
        if (stopped.isPresent() || !report.reportsMissingLeader() || !report.isLeaderless()) {
            return stopped;
        }
        List<ServiceList.Service> services =
                report.serviceList().map(ServiceList::services).orElse(List.of());
        List<String> lost = services.stream()
                .filter(service -> service.state() == ServiceList.State.HOST_DOWN)
                .map(ServiceList.Service::name)
                .toList();
        if (!lost.isEmpty()) {
            return Optional.of(Printable.shortLine("Not running: " + String.join(", ", lost) + "."));
        }
        // The last known placement says nothing about a service that was between two tasks.
        boolean isMeasured =
                report.presence().views().anyMatch(swarm -> swarm.services().isPresent())
                        && services.stream()
                                .noneMatch(service -> service.hosts().isEmpty()
                                        && service.desired().isPresent());
        return isMeasured || services.isEmpty()
                ? Optional.empty()
                : Optional.of("Services may be down, because Holdfast cannot check them until there is a leader.");
    }

    private void addRecoveryInProgress() {
        Optional<String> forcer = RecoveryOutlook.findHostAboutToForce(report.presence());
        if (forcer.isPresent()) {
            lines.add(
                    forcer.get() + " checks once more that the other managers are gone before it forces a new cluster,"
                            + " which restarts Docker and the containers on that host.");
            return;
        }
        lines.addAll(describe(report.findings()
                .filter(finding -> finding.code() == FindingCode.RECOVERY_IN_PROGRESS)
                .toList()));
    }

    /** Leaves out the outlook for a lost quorum while {@link #addRecoveryInProgress} has a more exact one. */
    private String textOf(Finding finding) {
        boolean isAboutToForce =
                RecoveryOutlook.findHostAboutToForce(report.presence()).isPresent();
        return isAboutToForce && Transition.isLostQuorum(finding) ? finding.title() + "." : finding.text();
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
    private List<String> describe(List<Finding> findings) {
        return findings.size() < MAX_ITEMS
                ? findings.stream().map(this::textOf).toList()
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
        return Problem.isCritical(finding) ? Event.Level.ERROR : Event.Level.WARNING;
    }

    /** Lists in one sentence the titles that fit into the given number of characters, and counts the rest. */
    private static String list(Stream<String> titles, int maxLength) {
        return join(titles, maxLength) + ".";
    }

    private static String join(Stream<String> titles, int maxLength) {
        List<String> all = titles.distinct()
                .map(title -> Printable.truncate(title, maxLength))
                .toList();
        int shown = 1;
        while (shown < all.size()
                && String.join("; ", all.subList(0, shown + 1)).length() <= maxLength) {
            shown++;
        }
        return String.join("; ", all.subList(0, shown))
                + (all.size() > shown ? "; and " + (all.size() - shown) + " more" : "");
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
                        News.groupOf(problem),
                        problem.finding().host(),
                        self()))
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
                self());
        return new Draft(
                Optional.of(message),
                new DeliveryReceipt(firing, resolved.stream().map(Alert::id).toList(), List.copyOf(noticeIds)));
    }
}
