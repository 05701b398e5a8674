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
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Words the three forms of a message: a {@link #problem}, a {@link #notice} and the {@link #allClear}. Their sentences
 * are those of the findings and the events. {@link AlertPolicy} decides when one is due.
 *
 * @param firing the open problems, errors and causes first
 */
record MessageComposer(ClusterReport report, AlertHistory history, List<Problem> firing, Instant now) {
    private static final int MAX_LINE_LENGTH = 450;
    private static final int MAX_ITEMS = 3;

    /** A failover belongs to the loss of a host unless it came this much earlier. */
    private static final Duration FAILOVER_SLACK = Duration.ofSeconds(10);

    /** Says what is wrong, and what to do. The argument has the problems that have not been told yet. */
    AlertMessage problem(List<Problem> fresh) {
        Problem main = fresh.getFirst();
        List<Finding> findings = fresh.stream().map(Problem::finding).distinct().toList();
        boolean leftByRepair = findForce().isPresent()
                && report.isRepaired()
                && main.finding().code().isServiceFault();
        String title = leftByRepair ? describeMissing(findings) : report.headline(main.finding());

        List<String> lines = new ArrayList<>(notices());
        if (report.isAboutDownHost(main.finding())) {
            lines.add(self() + " gets no answer from "
                    + Presence.names(report.presence().down()) + ". "
                    + addresses(main.since().wall().minus(FAILOVER_SLACK)));
            lines.addAll(describe(findings.stream()
                    .filter(finding -> !report.isAboutDownHost(finding))
                    .toList()));
            report.describeStoppedServices().ifPresent(lines::add);
        } else {
            lines.add(
                    lines.isEmpty()
                            ? main.finding().detail().orElse("")
                            : main.finding().text());
            lines.addAll(describe(findings.subList(1, findings.size())));
        }
        lines.addAll(describe(report.findings()
                .filter(finding -> finding.code() == FindingCode.RECOVERY_IN_PROGRESS)
                .toList()));
        fresh.stream()
                .map(Problem::cause)
                .filter(cause -> cause.isError() || cause.equals(main.cause()))
                .distinct()
                .limit(MAX_ITEMS)
                .forEach(cause -> lines.addAll(toDo(cause)));
        return message(
                AlertMessage.Kind.PROBLEM,
                main.finding().isError() ? Event.Level.ERROR : Event.Level.WARNING,
                title,
                lines);
    }

    /** Says what Holdfast or an operator has done, and which error is still open. */
    AlertMessage notice() {
        Event notice = findForce().orElse(history.notices().getLast());
        String title = notice.description().title();
        List<String> lines = new ArrayList<>(notices());
        if (notice.kind() == Event.Kind.FORCED) {
            title = notice.host()
                    + (report.isRepaired() ? " has repaired the Swarm" : " has begun to repair the Swarm");
        } else if (lines.size() == 1) {
            notice.description().detail().ifPresent(body -> lines.set(0, body));
        }
        firing.stream()
                .filter(problem -> problem.present() && problem.finding().isError())
                .findFirst()
                .ifPresent(error -> {
                    lines.add("Still open: " + report.headline(error.finding()) + ".");
                    lines.addAll(toDo(error.cause()));
                });
        return message(AlertMessage.Kind.NOTICE, notice.kind().level(), title, lines);
    }

    /** Says who is back, where the addresses are, and what is left to do. */
    AlertMessage allClear() {
        // Docker notices a lost quorum late, so the hosts tell better how long that lasted.
        List<Event> hosts = history.returns().stream()
                .filter(event -> event.kind() == Event.Kind.HOST_BACK)
                .toList();
        Stream<String> returns =
                (hosts.isEmpty() ? history.returns() : hosts).stream().map(Event::text);
        String left = firing.isEmpty()
                ? "There is nothing to do."
                : "Still open: " + titles(firing.stream().map(Problem::finding)) + " See: holdfast status";
        return message(
                AlertMessage.Kind.RESOLVED,
                Event.Level.OK,
                firing.isEmpty() ? "All is well again" : "All is well again, apart from warnings",
                List.of(
                        oneLine(Stream.concat(notices().stream(), returns)),
                        addresses(history.hasUntoldOutage() ? Instant.MIN : now),
                        left));
    }

    private Optional<Event> findForce() {
        return history.notices().stream()
                .filter(event -> event.kind() == Event.Kind.FORCED)
                .findFirst();
    }

    /** The history tells a force as it happens, and with its reason. Afterwards, only what it cost is of interest. */
    private List<String> notices() {
        return history.notices().stream()
                .map(notice -> notice.kind() == Event.Kind.FORCED && report.isRepaired()
                        ? notice.host() + " had to force a new cluster, which restarted its tasks."
                        : notice.text())
                .toList();
    }

    /** A few findings get a line each. More share one, without their details. */
    private static List<String> describe(List<Finding> findings) {
        return findings.size() < MAX_ITEMS
                ? findings.stream().map(Finding::text).toList()
                : List.of(titles(findings.stream()));
    }

    private static String describeMissing(List<Finding> findings) {
        List<String> names = findings.stream()
                .filter(finding -> finding.code().isServiceFault())
                .map(Finding::subject)
                .distinct()
                .sorted()
                .toList();
        return "The Swarm is repaired, but " + Excerpt.join(", ", names) + (names.size() == 1 ? " is" : " are")
                + " not back";
    }

    /** Says where the addresses are, and how long the failovers since the given time took. */
    private String addresses(Instant since) {
        boolean onlyOne = history.failovers().size() == 1 && report.addresses().size() == 1;
        Stream<String> moves = history.failovers().stream()
                .filter(move -> now.minus(move.age()).isAfter(since))
                .map(move -> (onlyOne ? "The address" : move.addresses()) + " moved in "
                        + TextFormat.duration(move.duration().plusMillis(999)) + ".");
        return oneLine(Stream.concat(report.describeHolders().limit(MAX_ITEMS), moves.limit(MAX_ITEMS)));
    }

    /** Returns the remedy of the cause, and those of the obstacles among its effects. */
    private List<String> toDo(Finding cause) {
        return cause.withVisibleEffects()
                .filter(finding -> finding.equals(cause)
                        || (finding.code() != cause.code() && finding.code() != FindingCode.RECOVERY_BLOCKED))
                .flatMap(finding -> Advice.forMessage(finding, self()).stream())
                .map(step -> "To do: " + step)
                .toList();
    }

    private String self() {
        return report.presence().self().name();
    }

    private static String titles(Stream<Finding> findings) {
        return oneLine(findings.map(finding -> finding.title() + "."));
    }

    private static String oneLine(Stream<String> sentences) {
        return sentences.distinct().collect(Collectors.joining(" "));
    }

    private AlertMessage message(AlertMessage.Kind kind, Event.Level level, String title, List<String> lines) {
        String text = lines.stream()
                .filter(line -> !line.isEmpty())
                .map(line -> Printable.line(Printable.truncate(line.strip(), MAX_LINE_LENGTH)))
                .distinct()
                .collect(Collectors.joining("\n"));
        List<String> keys = firing.stream()
                .map(problem -> problem.finding().key())
                .distinct()
                .toList();
        return new AlertMessage(kind, level, title, text, keys, now, self());
    }
}
