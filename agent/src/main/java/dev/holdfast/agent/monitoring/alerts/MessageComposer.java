package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.monitoring.history.AlertHistory;
import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.monitoring.problems.Problem;
import dev.holdfast.agent.monitoring.status.ClusterReport;
import dev.holdfast.agent.monitoring.status.Presence;
import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.finding.Advice;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Words a message from the texts of the findings and the events. {@link AlertPolicy} decides when one is due.
 *
 * @param firing the open problems, errors and causes first
 */
record MessageComposer(ClusterReport report, AlertHistory history, List<Problem> firing, Instant now) {

    private static final int MAX_LINE_LENGTH = 450;

    /** Returns three lines: what is over, where the addresses are, and what is left to do. */
    AlertMessage allClear() {
        List<Finding> warnings = firing.stream().map(Problem::finding).toList();
        String left = warnings.isEmpty()
                ? "There is nothing to do."
                : "Still open: " + oneLine(warnings.stream().map(warning -> warning.title() + "."))
                        + " See: holdfast status";
        // Docker notices a lost quorum late, so only the hosts tell how long that lasted.
        boolean hostsWereLost = history.endings().stream().anyMatch(event -> event.kind() == Event.Kind.HOST_BACK);
        Stream<Event> endings = history.endings().stream()
                .filter(event -> !hostsWereLost || event.kind() != Event.Kind.QUORUM_BACK)
                .sorted(Comparator.comparing(Event::kind));
        return newMessage(
                AlertMessage.Kind.RESOLVED,
                Event.Level.OK,
                warnings.isEmpty() ? "All is well again" : "All is well again, apart from warnings",
                List.of(
                        oneLine(Stream.concat(
                                history.notices().stream().map(this::describeNotice), endings.map(Event::text))),
                        describeAddresses(),
                        left));
    }

    /** Returns the message about the problems that have not been told yet, and about the notices. */
    AlertMessage news(List<Problem> fresh) {
        Optional<Event> force = history.notices().stream()
                .filter(event -> event.kind() == Event.Kind.FORCED)
                .findFirst();
        List<String> lines = new ArrayList<>(toLines(history.notices().stream().map(this::describeNotice)));
        if (fresh.isEmpty()) {
            return notice(force, lines);
        }

        Problem main = fresh.getFirst();
        String title = force.isPresent()
                        && isRepaired()
                        && main.finding().isError()
                        && main.finding().code().isServiceFault()
                ? describeMissing(fresh)
                : report.headline(main.finding());
        Presence presence = report.presence();
        boolean aboutHosts = main.finding().code() == FindingCode.HOST_UNREACHABLE && !presence.isCutOff();
        List<String> down = presence.down().stream()
                .filter(_ -> aboutHosts)
                .map(ClusterReport.Agent::name)
                .toList();
        if (!down.isEmpty()) {
            lines.add(self() + " gets no answer from " + TextFormat.joinWithAnd(down) + ". " + describeAddresses());
        }
        lines.addAll(toLines(fresh.stream()
                .map(Problem::finding)
                .filter(finding -> finding.code() != FindingCode.HOST_UNREACHABLE || !down.contains(finding.subject()))
                .map(finding -> lines.isEmpty() && finding.title().equals(title)
                        ? finding.detail().orElse("")
                        : finding.text())));
        report.findings()
                .filter(finding -> finding.code() == FindingCode.REPAIR_RUNNING)
                .forEach(repair -> lines.add(repair.text()));
        report.describeStoppedServices().filter(_ -> aboutHosts).ifPresent(lines::add);
        lines.addAll(describeNextSteps(main.cause()));
        return newMessage(
                AlertMessage.Kind.PROBLEM,
                main.finding().isError() ? Event.Level.ERROR : Event.Level.WARNING,
                title,
                lines);
    }

    private AlertMessage notice(Optional<Event> force, List<String> lines) {
        Event notice = force.orElse(history.notices().getLast());
        String title = force.isEmpty()
                ? notice.description().title()
                : notice.host() + (isRepaired() ? " has repaired the Swarm" : " has begun to repair the Swarm");
        if (force.isEmpty() && lines.size() == 1) {
            notice.description().detail().ifPresent(body -> lines.set(0, body));
        }
        firing.stream()
                .filter(problem -> problem.present() && problem.finding().isError())
                .findFirst()
                .ifPresent(error -> {
                    lines.add("Still open: " + report.headline(error.finding()) + ".");
                    lines.addAll(describeNextSteps(error.cause()));
                });
        return newMessage(AlertMessage.Kind.NOTICE, notice.kind().level(), title, lines);
    }

    /** The history tells a force as it happens, and with its reason. Afterwards, only what it cost is of interest. */
    private String describeNotice(Event notice) {
        return notice.kind() == Event.Kind.FORCED && isRepaired()
                ? notice.host() + " had to force a new cluster, which restarted its tasks."
                : notice.text();
    }

    private boolean isRepaired() {
        return Stream.of(
                        FindingCode.SWARM_NO_LEADER,
                        FindingCode.REPAIR_RUNNING,
                        FindingCode.TWO_LEADERS,
                        FindingCode.DOCKER_DOWN,
                        FindingCode.NETWORK_BROKEN,
                        FindingCode.DOCKER_RULES_MISSING)
                .noneMatch(report::has);
    }

    private static String describeMissing(List<Problem> fresh) {
        List<String> missing = fresh.stream()
                .map(Problem::finding)
                .filter(finding -> finding.code().isServiceFault())
                .map(Finding::subject)
                .distinct()
                .sorted()
                .toList();
        return "The Swarm is repaired, but " + Excerpt.join(", ", missing) + (missing.size() == 1 ? " is" : " are")
                + " not back";
    }

    /** Returns where the addresses are, and how long their failovers took. */
    private String describeAddresses() {
        Stream<String> shared = report.addresses().stream()
                .flatMap(group ->
                        group
                                .holder()
                                .map(holder -> Excerpt.join(", ", group.addresses()) + " is on " + holder + ".")
                                .stream());
        Stream<String> ofServices = report.presence().self().status().stream()
                .flatMap(local -> local.vrrp().serviceAddresses().stream())
                .filter(address -> !address.holders().isEmpty())
                .map(address -> address.address() + " is on " + TextFormat.joinWithAnd(address.holders()) + ".");
        Stream<String> moves = history.failovers().entrySet().stream()
                .map(move -> (history.failovers().size() == 1
                                        && report.addresses().size() == 1
                                ? "The address"
                                : move.getKey())
                        + " moved in " + TextFormat.duration(move.getValue().plusMillis(999)) + ".");
        return (oneLine(Stream.concat(shared, ofServices)) + " " + oneLine(moves)).strip();
    }

    /** Returns the remedy of the cause, and those of the obstacles among its effects. */
    private List<String> describeNextSteps(Finding cause) {
        return toLines(cause.withVisibleEffects()
                .filter(finding ->
                        !finding.remedy().isEmpty() && (finding.equals(cause) || finding.code() != cause.code()))
                .filter(finding -> finding.code() != FindingCode.HEALING_BLOCKED || finding.equals(cause))
                .flatMap(this::stepsOf)
                .map(step -> "To do: " + step));
    }

    /** A procedure gets general advice, because its commands may be stale and harmful by the time they are read. */
    private Stream<String> stepsOf(Finding finding) {
        boolean isProcedure = finding.remedy().size() > 1
                && finding.code() != FindingCode.HOST_UNREACHABLE
                && finding.code() != FindingCode.SWARM_NO_LEADER;
        return isProcedure
                ? Stream.of(Advice.remedy(finding.code(), finding.host().orElse(self())))
                : finding.remedy().stream();
    }

    private String self() {
        return report.presence().self().name();
    }

    private static String oneLine(Stream<String> sentences) {
        return String.join(" ", toLines(sentences));
    }

    private static List<String> toLines(Stream<String> sentences) {
        return TextFormat.firstFew(sentences.map(text -> Printable.line(Printable.truncate(text, MAX_LINE_LENGTH))));
    }

    private AlertMessage newMessage(AlertMessage.Kind kind, Event.Level level, String title, List<String> lines) {
        String text = lines.stream()
                .filter(line -> !line.isEmpty())
                .map(String::strip)
                .collect(Collectors.joining("\n"));
        List<String> keys =
                firing.stream().map(problem -> problem.finding().key()).toList();
        return new AlertMessage(kind, level, title, text, keys, now, self());
    }
}
