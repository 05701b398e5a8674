package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.monitoring.history.AlertHistory;
import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.monitoring.status.ClusterFindings;
import dev.holdfast.agent.monitoring.status.ClusterReport;
import dev.holdfast.agent.monitoring.status.HostReport;
import dev.holdfast.agent.monitoring.status.PlanReport;
import dev.holdfast.agent.monitoring.status.SwarmReport;
import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.finding.Advice;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import dev.holdfast.swarm.core.reason.Reason;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Composes the title and text of an alert: what has happened, the impact on clients, what Holdfast will do, and
 * one step for the operator. {@link AlertPolicy} decides when a message is due.
 *
 * @param problems the open problems, errors first
 */
record MessageComposer(ClusterView cluster, AlertHistory history, List<Finding> problems, Instant now) {
    private static final int MAX_LINE_LENGTH = 400;
    private static final String NOTHING_TO_DO = "There is nothing to do.";

    /** Returns a notice, a resolution or a problem report, depending on what has changed since the last message. */
    AlertMessage compose() {
        boolean hasErrors = problems.stream().anyMatch(Finding::isError);
        Optional<Finding> newProblem = problems.stream().filter(this::isNew).findFirst();
        List<String> lines = new ArrayList<>(toLines(history.notices().stream().map(Event::text)));
        if (!history.notices().isEmpty() && newProblem.isEmpty()) {
            return composeNotice(lines);
        }
        // The end of the last error is reported as a resolution even if a new warning has appeared.
        boolean hadErrors = history.lastReceipt().hasErrors();
        if (!hasErrors && (newProblem.isEmpty() || hadErrors)) {
            return composeResolution(lines);
        }
        Finding mainProblem = newProblem.orElseGet(problems::getFirst);
        String title = newProblem.isEmpty() ? "Some problems are over, but not all" : title(mainProblem);
        appendProblems(mainProblem, title, lines);
        return newMessage(
                AlertMessage.Kind.PROBLEM,
                mainProblem.isError() && newProblem.isPresent() ? Event.Level.ERROR : Event.Level.WARNING,
                title,
                lines);
    }

    private boolean isNew(Finding finding) {
        return !history.lastReceipt().problems().contains(OpenProblems.id(finding));
    }

    private AlertMessage composeNotice(List<String> lines) {
        Event notice = findForce().orElse(history.notices().getLast());

        String title = findForce().isPresent()
                ? notice.host() + (cluster.isFullyRecovered() ? " has repaired the Swarm" : " is repairing the Swarm")
                : notice.description().title();
        if (lines.size() == 1 && title.equals(notice.description().title())) {
            notice.description().body().ifPresent(body -> lines.set(0, body));
        }
        if (!problems.isEmpty()) {
            appendProblems(problems.getFirst(), title, lines);
        }
        return newMessage(AlertMessage.Kind.NOTICE, notice.kind().level(), title, lines);
    }

    private Optional<Event> findForce() {
        return history.notices().stream()
                .filter(event -> event.kind() == Event.Kind.FORCED)
                .findFirst();
    }

    private AlertMessage composeResolution(List<String> lines) {
        List<String> cutOff = history.cutOffHosts();
        if (!cutOff.isEmpty()) {
            lines.add(TextFormat.joinWithAnd(cutOff) + (cutOff.size() == 1 ? " was" : " were")
                    + " cut off from the network.");
        }
        lines.addAll(toLines(history.endings().stream().map(Event::text)));
        lines.addAll(describeAddresses("Clients reach %s on %s."));
        // An error may have affected clients in a way that was not measured, so "no outage" requires that none ended.
        boolean onlyHostsReturned = !history.endings().isEmpty()
                && history.endings().stream().noneMatch(event -> event.kind() == Event.Kind.ERROR_OVER);
        lines.addAll(toLines(history.clientWaits().entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .map(wait -> "Clients of " + wait.getKey() + " waited up to "
                        + TextFormat.duration(wait.getValue().plusMillis(999)) + ".")));
        if (history.clientWaits().isEmpty() && onlyHostsReturned) {
            lines.add("Holdfast saw no outage for clients.");
        }
        lines.addAll(toLines(problems.stream().map(finding -> "Still open: " + finding.text())));
        lines.add(problems.isEmpty() ? NOTHING_TO_DO : describeNextStep(problems.getFirst()));
        return newMessage(
                AlertMessage.Kind.RESOLVED,
                Event.Level.OK,
                problems.isEmpty() ? "All is well again" : "All is well again, apart from warnings",
                lines);
    }

    /** Appends the lost hosts, the other problems, the impact on clients, the planned repair and the next step. */
    private void appendProblems(Finding mainProblem, String title, List<String> lines) {
        List<String> lost = cluster.lostHosts();
        if (!lost.isEmpty()) {
            lines.add(cluster.self() + " gets no answer from " + TextFormat.joinWithAnd(lost) + ".");
        }
        if (cluster.isCutOff()) {
            lines.add("It can't tell what clients notice: the other hosts may be well.");
            lines.add("To do: "
                    + ClusterFindings.checkCable(cluster.report().agents().getFirst()));
            return;
        }
        lines.addAll(toLines(Stream.concat(
                        Stream.of(mainProblem),
                        problems.stream().filter(finding -> finding.isError() || isNew(finding)))
                .filter(finding -> finding.code() != FindingCode.HOST_UNREACHABLE)
                .flatMap(finding -> (lines.isEmpty() && finding.title().equals(title)
                                ? finding.detail()
                                : Optional.of(finding.text()))
                        .stream())));
        List<String> impacts = toLines(problems.stream().flatMap(finding -> Advice.impact(finding).stream()));
        // The service behind an address may be among those that are lost.
        lines.addAll(impacts.isEmpty() && findForce().isEmpty() ? describeAddresses("%s is on %s.") : impacts);
        cluster.report().describeStoppedServices().ifPresent(lines::add);
        describeRepair().ifPresent(lines::add);
        lines.add(describeNextStep(mainProblem));
    }

    private List<String> describeAddresses(String sentence) {
        Stream<String> shared = cluster.report().addresses().stream()
                .filter(group -> group.holder().isPresent())
                .map(group -> sentence.formatted(
                        Excerpt.join(", ", group.addresses()), group.holder().get()));
        Stream<String> ofServices = cluster.report().agents().getFirst().status().stream()
                .flatMap(local -> local.vrrp().serviceAddresses().stream())
                .filter(address -> !address.holders().isEmpty())
                .map(address -> sentence.formatted(address.address(), TextFormat.joinWithAnd(address.holders())));
        return toLines(Stream.concat(shared, ofServices));
    }

    /** Returns what Holdfast does about a lost quorum, or empty if no repair is needed or under way. */
    private Optional<String> describeRepair() {
        if (cluster.isRepaired(history) && problems.stream().anyMatch(OpenProblems::isMissingService)) {
            // The repair is over, so do not promise that the services that are still missing will be back soon.
            return Optional.empty();
        }
        if (findForce().isPresent() && !cluster.isFullyRecovered()) {
            return Optional.of(
                    "Services stop meanwhile, and come back by themselves. Those with data on a lost host wait for it.");
        }
        if (cluster.findHealerReport().isEmpty()
                && !ClusterReport.lacksQuorum(cluster.report().agents())) {
            return Optional.empty();
        }
        List<String> lost = cluster.lostHosts();
        String subject = lost.isEmpty() ? "The Swarm" : "Without " + TextFormat.joinWithAnd(lost) + ", the Swarm";
        return Optional.of(
                subject + " has no quorum, so it can't replace services that have stopped. " + describeHealPlan());
    }

    private String describeHealPlan() {
        if (cluster.swarmReports().noneMatch(swarm -> swarm.policy().repairsAutomatically())) {
            return "Holdfast will not repair it, because the policy is observe.";
        }
        if (cluster.respondingHosts().stream().allMatch(HostReport::maintenance)) {
            return "Holdfast will not repair it from a host in maintenance.";
        }
        Optional<SwarmReport> healer = cluster.findHealerReport();
        Optional<String> delay = healer.flatMap(this::formatDelay);
        if (cluster.isHealWithheld()) {
            String period = delay.map(time -> "for the next " + time).orElse("for now");
            return "Holdfast does not repair it " + period + ". " + explainWait(healer.orElseThrow());
        }
        if (cluster.report().agents().stream()
                .anyMatch(agent -> agent.isUnreachableBecause(ClusterReport.UnreachableReason.EXPECTED_BACK))) {
            return "Before it repairs that, Holdfast gives hosts that were shut down time to return.";
        }
        return "Holdfast will repair it" + TextFormat.prefixIfPresent(" in ", delay)
                + ", if that is safe and brings a service back. Otherwise it waits longer for the hosts.";
    }

    /** Names {@code heal now} only if the healer merely waits for the hosts, and no safeguard objects. */
    private String explainWait(SwarmReport healer) {
        PlanReport plan = healer.forcePlan();
        List<String> degraded =
                healer.services().map(services -> services.outage().degraded()).orElse(List.of());
        if (degraded.isEmpty() || !(plan.hasReason(Reason.SERVICES_RUN) || plan.hasReason(Reason.EXPECTED_BACK))) {
            return Printable.shortLine("The host that would do it says: " + plan.explanation() + ".");
        }
        String host = cluster.respondingHosts().stream()
                .filter(report -> report.swarm().equals(Optional.of(healer)))
                .findFirst()
                .orElseThrow()
                .node();
        return "It waits for the hosts, because a repair interrupts services.\n"
                + Printable.shortLine(String.join(", ", degraded))
                + (degraded.size() == 1 ? " has" : " have")
                + " lost replicas, and a proxy may still send requests to them."
                + " If clients get errors and the lost hosts are really off, run on " + host
                + ": sudo holdfast heal now";
    }

    private Optional<String> formatDelay(SwarmReport swarm) {
        return swarm.forcePlan()
                .waitingUntil()
                .map(until -> TextFormat.roughDuration(now.until(until).toSeconds() + 1));
    }

    /**
     * Returns the operator's next step. A remedy with several commands gets general advice, because they may be stale
     * and harmful by the time the message is read.
     */
    private String describeNextStep(Finding mainProblem) {
        // For an error, the advice addresses its root cause, such as the lost host behind a missing service.
        Finding cause = mainProblem.isError() ? findRootCause(mainProblem) : mainProblem;
        boolean aboutLostHost = cause.flatten()
                .anyMatch(finding -> finding.code() == FindingCode.HOST_UNREACHABLE && finding.isError());
        boolean wasTold = cluster.lostHosts().stream()
                .allMatch(host ->
                        history.lastReceipt().problems().contains(OpenProblems.id(FindingCode.HOST_UNREACHABLE, host)));
        if (aboutLostHost && wasTold && cause.code() != FindingCode.TWO_LEADERS) {
            // The first message had the alternatives.
            return "To do: " + cause.remedy().getFirst();
        }
        if (cause.remedy().size() == 1 || (aboutLostHost && cause.code() != FindingCode.TWO_LEADERS)) {
            return "To do: " + String.join("\n", cause.remedy());
        }
        return !cause.isProblem()
                ? NOTHING_TO_DO
                : "To do: " + Advice.remedy(cause.code(), cause.host().orElse(cluster.self()));
    }

    private Finding findRootCause(Finding problem) {
        return cluster.report().problems().stream()
                .filter(root -> root.flatten().anyMatch(problem::equals))
                .findFirst()
                .orElse(problem);
    }

    private String title(Finding mainProblem) {

        if (cluster.isRepaired(history) && OpenProblems.isMissingService(mainProblem)) {
            List<String> missing = problems.stream()
                    .filter(OpenProblems::isMissingService)
                    .map(Finding::subject)
                    .distinct()
                    .sorted()
                    .toList();
            return "The Swarm is repaired, but " + Excerpt.join(", ", missing) + (missing.size() == 1 ? " is" : " are")
                    + " not back";
        }
        return cluster.report()
                .lostHostsTitle()
                .filter(_ -> cluster.isCutOff() || mainProblem.code() == FindingCode.HOST_UNREACHABLE)
                .orElse(mainProblem.title());
    }

    private static List<String> toLines(Stream<String> sentences) {
        return TextFormat.firstFew(sentences.map(text -> Printable.line(Printable.truncate(text, MAX_LINE_LENGTH))));
    }

    private AlertMessage newMessage(AlertMessage.Kind kind, Event.Level level, String title, List<String> lines) {
        return new AlertMessage(
                kind,
                level,
                title,
                String.join("\n", lines),
                problems.stream().map(Finding::key).toList(),
                now,
                cluster.self());
    }
}
