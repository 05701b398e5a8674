package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.history.AlertHistory;
import dev.holdfast.agent.monitoring.history.AlertHistory.Failover;
import dev.holdfast.agent.monitoring.problems.Problem;
import dev.holdfast.agent.monitoring.problems.Problems;
import dev.holdfast.agent.monitoring.problems.Transition;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.cluster.Host;
import dev.holdfast.agent.monitoring.status.cluster.Presence;
import dev.holdfast.agent.monitoring.status.host.ServiceList;
import dev.holdfast.agent.monitoring.status.host.SwarmReport;
import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.cluster.Excerpt;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Writes the part of a notification that announces problems: what has happened, its impact, and what to do. */
final class ProblemText {
    /** A failover is attributed to the loss of a host unless it happened more than this long before that loss. */
    private static final Duration FAILOVER_SLACK = Duration.ofSeconds(10);

    private final News news;
    private final Problems problems;
    private final ClusterReport report;
    private final AlertHistory history;
    private final DraftBuilder draft;

    ProblemText(News news, DraftBuilder draft) {
        this.news = news;
        this.problems = news.problems();
        this.report = news.problems().report();
        this.history = news.history();
        this.draft = draft;
    }

    /**
     * Describes the first problem in detail, then the other problems, and finally the recommended actions.
     * {@code hasOwnTitle} means that the notification's title already names the first problem.
     */
    void addProblems(List<Problem> unsent, boolean hasOwnTitle) {
        draft.announce(unsent);
        Problem main = unsent.getFirst();
        List<Finding> findings =
                unsent.stream().map(Problem::finding).distinct().toList();
        boolean hostIsDown = report.isAboutDownHost(main.finding());
        String opening = hostIsDown
                ? report.presence().self().name() + " cannot reach "
                        + Presence.names(report.presence().down()) + "."
                : describeMain(main.finding(), hasOwnTitle);
        List<Failover> failovers = history.failovers().stream()
                .filter(failover -> follows(failover, main))
                .toList();
        if (main.finding().code() == FindingCode.HOST_UNREACHABLE) {
            draft.addLine(opening + " " + draft.describeVips(failovers));
            if (!report.reportsMissingLeader()
                    && !problems.isRepairing()
                    && !report.presence().isIsolated()) {
                draft.addLine(describeImpactOfLoss(main.finding(), hostIsDown));
            }
        } else {
            draft.addLine(opening);
            if (!failovers.isEmpty() && main.finding().isError() && !Problem.isConflict(main.finding())) {
                draft.addLine(draft.describeVips(failovers));
            }
        }
        draft.addLines(describe(findings.stream()
                .skip(1)
                .filter(finding -> !(hostIsDown && report.isAboutDownHost(finding)))
                .toList()));
        if (unsent.stream().map(News::groupOf).anyMatch(News.HOST_INCIDENT::equals)) {
            describeServicesWithoutLeader().ifPresent(draft::addLine);
        }
        addRecoveryInProgress();
        // The latest notification must not suggest that an earlier problem no longer needs a person.
        boolean stillNeedsPerson = problems.firing().stream()
                .filter(problem -> problem.finding().isError() && news.isAnnounced(problem))
                .anyMatch(problem -> problem.finding().is(Trait.NEEDS_PERSON)
                        || problem.finding().is(Trait.ENDANGERS_DATA));
        if (stillNeedsPerson) {
            draft.addStillOpen();
        }
        unsent.stream()
                .map(ProblemText::findSourceOfRemedy)
                .distinct()
                .limit(DraftBuilder.MAX_ITEMS)
                .forEach(draft::addActions);
    }

    private String describeMain(Finding main, boolean hasOwnTitle) {
        return hasOwnTitle ? main.detail().orElse("") : textOf(main);
    }

    /** Returns whether the failover happened after the problem began. */
    private boolean follows(Failover failover, Problem problem) {
        return report.at().minus(failover.age()).isAfter(problem.since().wall().minus(FAILOVER_SLACK));
    }

    /** All unreachable hosts share one cause, although they may need different remedies. */
    private static Finding findSourceOfRemedy(Problem problem) {
        Finding finding = problem.finding();
        boolean hasOwnRemedy = !problem.isEffect()
                && !finding.subject().equals(problem.cause().subject())
                && !finding.remedy().isEmpty();
        return hasOwnRemedy ? finding : problem.cause();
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
            draft.addLine(forcer.get() + " forces a new cluster unless its final check finds the other managers."
                    + " That restarts Docker and the containers on " + forcer.get() + ".");
            return;
        }
        draft.addLines(describe(report.findings()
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
        if (!report.presence().hasLeader() && report.presence().isMajorityMissing()) {
            return "The Swarm has no quorum without " + hosts + ".";
        }
        // If the lost host was the leader, the remaining managers may still be electing a new one.
        boolean canElectLeader = report.presence().views().anyMatch(SwarmReport::isManager);
        if (!report.presence().hasLeader() && !canElectLeader) {
            return "There are fewer hosts to fail over to until " + hosts + " can be reached again.";
        }
        return "Any tasks that ran on " + hosts + " are unavailable until Swarm restarts them."
                + describeStatefulServices()
                + (report.has(FindingCode.NO_FAULT_TOLERANCE)
                        ? " The Swarm cannot tolerate another manager failure."
                        : "");
    }

    /**
     * Names the stateful services of the lost hosts that have no alert of their own yet, because that may come
     * too late to prevent a deploy that moves them.
     */
    private String describeStatefulServices() {
        List<String> down = report.presence().down().stream().map(Host::name).toList();
        Set<String> announced =
                ServiceList.namesOfFaulty(problems.firing().stream().map(Problem::finding));
        List<String> names = report.serviceList().stream()
                .flatMap(list -> list.services().stream())
                .filter(service -> !service.dataHosts().isEmpty() && !announced.contains(service.name()))
                .filter(service -> down.containsAll(service.dataHosts()))
                .map(ServiceList.Service::name)
                .toList();
        return names.isEmpty()
                ? ""
                : " Do not deploy the services whose data is there: " + Excerpt.join(", ", names) + ".";
    }

    /** Returns one line for each finding or, if there are many, a single line with only their titles. */
    private List<String> describe(List<Finding> findings) {
        return findings.size() < DraftBuilder.MAX_ITEMS
                ? findings.stream().map(this::textOf).toList()
                : List.of(TitleList.sentence(findings.stream().map(Finding::title)));
    }

    /** Sums up the faults of services that a recovery has left, as in "shop_db is still down". */
    static String describeServices(List<Problem> unsent) {
        List<String> names = unsent.stream()
                .map(Problem::finding)
                .filter(finding -> finding.is(Trait.SERVICE_FAULT))
                .map(Finding::subject)
                .distinct()
                .sorted()
                .toList();
        String subject =
                names.size() > DraftBuilder.MAX_ITEMS ? names.size() + " services" : TextFormat.joinWithAnd(names);
        boolean allAreDown = unsent.stream()
                .filter(problem -> problem.finding().outage())
                .map(problem -> problem.finding().subject())
                .toList()
                .containsAll(names);
        return subject + (names.size() == 1 ? " is" : " are") + " still " + (allAreDown ? "down" : "unhealthy");
    }
}
