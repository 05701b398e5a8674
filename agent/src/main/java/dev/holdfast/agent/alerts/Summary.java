package dev.holdfast.agent.alerts;

import dev.holdfast.agent.history.AlertHistory;
import dev.holdfast.agent.history.Event;
import dev.holdfast.agent.status.ClusterReport;
import dev.holdfast.agent.status.HostReport;
import dev.holdfast.agent.status.SwarmReport;
import dev.holdfast.agent.text.Layout;
import dev.holdfast.agent.text.Printable;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.finding.Advice;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Words a message: what has happened, what clients notice, what Holdfast will do, and the one thing to do. Pure.
 *
 * @param problems the open problems, errors first
 */
record Summary(ClusterState cluster, AlertHistory history, List<Finding> problems, Instant now) {
    private static final int MAX_LISTED = 3;
    private static final int MAX_LINE = 300;
    private static final String NOTHING_TO_DO = "There is nothing to do.";

    Message message() {
        boolean urgent = problems.stream().anyMatch(OpenProblems::isError);
        Optional<Finding> fresh = problems.stream()
                .filter(found -> !history.last().problems().contains(OpenProblems.id(found)))
                .findFirst();
        List<String> lines = new ArrayList<>(list(history.notices().stream().map(Event::text)));
        if (!history.notices().isEmpty() && fresh.isEmpty()) {
            return notice(lines);
        }
        if (!urgent && (fresh.isEmpty() || history.last().urgent())) {
            return resolution(lines);
        }
        Finding main = fresh.orElseGet(problems::getFirst);
        describeProblems(main, lines);
        return message(
                Message.Kind.PROBLEM,
                OpenProblems.isError(main) ? Event.Level.ERROR : Event.Level.WARNING,
                (fresh.isEmpty() ? "Partly resolved, but " : "") + title(main),
                lines);
    }

    private Message notice(List<String> lines) {
        Event notice = force().orElse(history.notices().getLast());
        if (!problems.isEmpty()) {
            describeProblems(problems.getFirst(), lines);
        }
        String title = force().isPresent() ? notice.host() + " is repairing the Swarm" : firstClause(notice.text());
        return message(Message.Kind.NOTICE, notice.kind().level(), title, lines);
    }

    private Optional<Event> force() {
        return history.notices().stream()
                .filter(event -> event.kind() == Event.Kind.FORCED)
                .findFirst();
    }

    private Message resolution(List<String> lines) {
        List<String> cutOff = history.cutOffHosts();
        if (!cutOff.isEmpty()) {
            lines.add(Layout.and(cutOff) + (cutOff.size() == 1 ? " was" : " were") + " cut off from the network.");
        }
        lines.addAll(list(history.endings().stream().map(Event::text)));
        lines.addAll(addresses());
        if (history.clientWait().isPositive()) {
            lines.add("Clients waited up to " + clientWait() + ".");
        } else if (!history.endings().isEmpty()
                && history.endings().stream().noneMatch(event -> event.kind() == Event.Kind.ERROR_OVER)) {
            lines.add("Holdfast saw no outage for clients.");
        }
        lines.addAll(list(problems.stream().map(found -> "Still open: " + Layout.sentence(found))));
        lines.add(problems.isEmpty() ? NOTHING_TO_DO : toDo(problems.getFirst()));
        return message(
                Message.Kind.RESOLVED,
                Event.Level.OK,
                problems.isEmpty() ? "All is well again" : "All is well again, apart from warnings",
                lines);
    }

    private String clientWait() {
        return Layout.duration(history.clientWait().plusMillis(999));
    }

    private void describeProblems(Finding main, List<String> lines) {
        List<String> lost = cluster.lostHosts();
        if (!lost.isEmpty()) {
            lines.add(cluster.self() + " gets no answer from " + Layout.and(lost) + ".");
        }
        if (cluster.isCutOff()) {
            lines.add("It can't tell what clients notice: the other hosts may be well.");
            lines.add("To do: Check the cable of " + cluster.self() + ", the switch and the router.");
            return;
        }
        lines.addAll(list(Stream.concat(Stream.of(main), problems.stream())
                .filter(found -> found.code() != Code.HOST_SILENT)
                .map(Layout::sentence)));
        List<String> impacts = list(problems.stream().flatMap(found -> Advice.impact(found).stream()));
        lines.addAll(impacts.isEmpty() && force().isEmpty() ? addresses() : impacts);
        repair().ifPresent(lines::add);
        lines.add(toDo(main));
    }

    private List<String> addresses() {
        return list(cluster.report().addresses().stream()
                .filter(shared -> shared.holder() != null)
                .map(shared -> "Clients reach " + Excerpt.join(", ", shared.addresses()) + " on " + shared.holder()));
    }

    private Optional<String> repair() {
        if (cluster.isRepaired(history) && problems.stream().anyMatch(OpenProblems::isMissingService)) {
            return Optional.empty();
        }
        if (force().isPresent()) {
            return Optional.of(
                    "Services stop meanwhile, and should be back within a minute. Those with data on a lost host wait for it.");
        }
        if (cluster.healer().isEmpty() && !cluster.lacksQuorum()) {
            return Optional.empty();
        }
        String effect = (cluster.lostHosts().isEmpty()
                        ? "The Swarm has no quorum"
                        : "Without " + Layout.and(cluster.lostHosts()) + ", the Swarm has no quorum")
                + ", so it can't replace services that have stopped. ";
        if (cluster.swarms().noneMatch(swarm -> swarm.policy().acts())) {
            return Optional.of(effect + "Holdfast will not repair it, because the policy is observe.");
        }
        if (cluster.answering().stream().allMatch(HostReport::maintenance)) {
            return Optional.of(effect + "Holdfast will not repair it from a host in maintenance.");
        }
        if (cluster.isHealWithheld()) {
            return cluster.healer()
                    .map(swarm -> effect
                            + sentence("Holdfast does not repair it "
                                    + delay(swarm)
                                            .map(time -> "for the next " + time)
                                            .orElse("for now") + ": " + swarm.explanation()));
        }
        String when =
                cluster.healer().flatMap(this::delay).map(time -> "in " + time).orElse("in about a minute");
        return Optional.of(
                effect + "Holdfast will repair it " + when + ", if services were lost and a repair is safe.");
    }

    private Optional<String> delay(SwarmReport swarm) {
        return Optional.ofNullable(swarm.waitingUntil())
                .map(until -> Layout.span(now.until(until).toSeconds() + 1));
    }

    /** Uses the general advice for what a host has found: its exact commands may be wrong by the time that somebody reads them. */
    private String toDo(Finding main) {
        Finding cause = cluster.report().problems().stream()
                .filter(root ->
                        OpenProblems.isError(main) && root.withItsEffects().anyMatch(main::equals))
                .findFirst()
                .orElse(main);
        boolean betweenHosts = cause.host().isEmpty()
                || cause.effects().stream().anyMatch(effect -> effect.code() == Code.HOST_SILENT);
        if (betweenHosts && cause.remedy().size() == 1) {
            return "To do: " + cause.remedy().getFirst();
        }
        return "To do: " + Advice.remedy(cause.code(), cause.host().isEmpty() ? cluster.self() : cause.host());
    }

    private String title(Finding main) {
        if (cluster.isCutOff()) {
            return cluster.self() + " is cut off from the network";
        }
        if (cluster.isRepaired(history) && OpenProblems.isMissingService(main)) {
            List<String> missing = problems.stream()
                    .filter(OpenProblems::isMissingService)
                    .map(Finding::subject)
                    .distinct()
                    .sorted()
                    .toList();
            return "The Swarm is repaired, but " + Excerpt.join(", ", missing) + (missing.size() == 1 ? " is" : " are")
                    + " not back";
        }
        if (main.code() != Code.HOST_SILENT) {
            return firstClause(main.text());
        }
        if (cluster.report().agents().stream().anyMatch(agent -> agent.silence() == ClusterReport.Silence.ONE_WAY)) {
            return cluster.self() + " can't reach " + Layout.and(cluster.lostHosts());
        }
        int lost = cluster.lostHosts().size();
        return lost == 1
                ? main.subject() + " is down"
                : lost + " of " + cluster.report().agents().size() + " hosts are down";
    }

    private static String firstClause(String text) {
        return text.replaceFirst("([.:;]|, (so|because|which))( .*)?$", "");
    }

    private static List<String> list(Stream<String> texts) {
        List<String> all = texts.map(Summary::sentence).distinct().toList();
        if (all.size() <= MAX_LISTED) {
            return all;
        }
        return Stream.concat(all.stream().limit(MAX_LISTED), Stream.of("And " + (all.size() - MAX_LISTED) + " more."))
                .toList();
    }

    private static String sentence(String text) {
        return Printable.line(Message.truncate(text.endsWith(".") ? text : text + ".", MAX_LINE));
    }

    private Message message(Message.Kind kind, Event.Level level, String title, List<String> lines) {
        return new Message(
                kind,
                level,
                title,
                String.join("\n", lines),
                problems.stream().map(Finding::key).toList(),
                now,
                cluster.self());
    }
}
