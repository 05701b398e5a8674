package dev.holdfast.agent.findings;

import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.FindingCode.Severity;
import dev.holdfast.agent.findings.Wording.Part;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import dev.holdfast.swarm.core.reason.Reason;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A current problem: a code from the catalog, with the values that were measured. A finding contains no text of its
 * own. The views ask for {@link #title}, {@link #detail} and {@link #remedy} when they present it.
 *
 * @param severity the severity of the code, or a lower one if the problem is expected or has passed. None of the
 *     {@code effects} is more severe
 * @param subject the name of the affected VIP, instance, host, service or file, or {@link #SWARM}
 * @param values the values that the catalog entry refers to, by name. Each is a {@code String}, a {@code Long}, a
 *     {@code List} of strings, or {@code true}
 * @param failsOn the hosts, services, VIPs or VRRP instances that are involved, apart from the subject.
 *     {@link RootCauses} uses them to match effects to their causes
 * @param host the host that reported the problem; empty if the problem only appears when hosts are compared
 * @param effects the findings that this problem causes; see {@link RootCauses}
 */
public record Finding(
        FindingCode code,
        Severity severity,
        String subject,
        Map<String, Object> values,
        List<String> failsOn,
        Optional<String> host,
        Set<Mark> marks,
        List<Finding> effects) {
    /** The subject of a finding about the whole Swarm. */
    public static final String SWARM = "swarm";

    /** The value that names the host on which the remedy must run, if that is not the reporting host. */
    public static final String RUN_ON = "runOn";

    /** The value that says how Holdfast is installed on the {@link #remedyHost}. */
    public static final String INSTALLATION = "installation";

    /** The value with the label of a {@link Reason}, which selects the {@link Advice}. */
    public static final String REASON = "reason";

    /** The value with shell commands that this host has worked out itself, such as those for its firewall. */
    public static final String COMMANDS = "commands";

    /** The flag of a past finding whose subject has been seen to work again. */
    public static final String CONFIRMED_OVER = "confirmedOver";

    /** The value that makes a finding stand for several more of the same code, and lists their subjects. */
    public static final String OMITTED = "omitted";

    private static final String FORCE_ADVICE = "forceAdvice";
    private static final String REPAIR_ADVICE = "repairAdvice";

    /** What detection and triage have established about a finding. */
    public enum Mark {
        /** The finding was received from another host. */
        REMOTE,
        /** The subject is a service that is completely down, as opposed to degraded. */
        OUTAGE,
        /** The finding is only downgraded to a note for now, for example while a host reboots. */
        TEMPORARY,
        /** The remedy does not apply, for example because that of the root cause does. */
        NO_REMEDY
    }

    /** Creates a finding without values, which {@code with} adds. */
    public static Finding of(FindingCode code, String subject) {
        return new Finding(code, code.severity(), subject, Map.of(), List.of(), Optional.empty(), Set.of(), List.of());
    }

    public Finding with(String name, String text) {
        return withValue(name, text);
    }

    /** Adds the value if it is present. */
    public Finding with(String name, Optional<String> text) {
        return text.map(present -> with(name, present)).orElse(this);
    }

    public Finding with(String name, long number) {
        return withValue(name, number);
    }

    /** Adds the flag if it is true. */
    public Finding with(String name, boolean flag) {
        return flag ? withValue(name, true) : this;
    }

    /** Adds a list unless it is empty. A long list is truncated, so that a report fits into a message. */
    public Finding with(String name, Collection<?> items) {
        List<String> texts = items.stream().map(String::valueOf).toList();
        return texts.isEmpty() ? this : withValue(name, name.equals(COMMANDS) ? texts : Excerpt.of(texts));
    }

    private Finding withValue(String name, Object value) {
        Map<String, Object> extended = new TreeMap<>(values);
        extended.put(name, value);
        return withValues(extended);
    }

    /** Returns a copy with exactly these values, which have been read from a message or a file. */
    public Finding withValues(Map<String, Object> newValues) {
        return new Finding(
                code, severity, subject, Collections.unmodifiableMap(newValues), failsOn, host, marks, effects);
    }

    /** Returns a copy about the same problem, with the subject under another name. */
    public Finding withSubject(String newSubject) {
        return new Finding(code, severity, newSubject, values, failsOn, host, marks, effects);
    }

    public Finding failingOn(List<String> names) {
        return new Finding(code, severity, subject, values, names, host, marks, effects);
    }

    /** Marks the finding as an {@link Mark#OUTAGE} if its service is completely down. */
    public Finding withOutage(boolean servesNobody) {
        return servesNobody ? marked(Mark.OUTAGE) : this;
    }

    /** Returns a copy with the given severity, unless that is higher than the current one. */
    public Finding withSeverity(Severity limit) {
        // Severities are declared from the most severe to the least.
        Severity lower = limit.compareTo(severity) > 0 ? limit : severity;
        return new Finding(code, lower, subject, values, failsOn, host, marks, effects);
    }

    /** Returns a copy that is shown, but causes no alert. */
    public Finding asNote() {
        return withSeverity(Severity.NOTE);
    }

    /** Returns a copy that causes no alert for now. Unlike {@link #asNote}, this does not resolve a firing alert. */
    public Finding asTemporaryNote() {
        return asNote().marked(Mark.TEMPORARY);
    }

    public Finding withoutRemedy() {
        return marked(Mark.NO_REMEDY);
    }

    /** Returns a copy that is attributed to the local host, which has the given name. */
    public Finding asLocal(String hostName) {
        return new Finding(code, severity, subject, values, failsOn, Optional.of(hostName), marks, effects);
    }

    /** Returns a copy that is attributed to another host. That host may be compromised, so its commands are dropped. */
    public Finding asRemote(String hostName) {
        Map<String, Object> accepted = new TreeMap<>(values);
        accepted.remove(COMMANDS);
        return withValues(accepted).asLocal(hostName).marked(Mark.REMOTE).withEffects(List.of());
    }

    private Finding marked(Mark mark) {
        Set<Mark> extended = new HashSet<>(marks);
        extended.add(mark);
        return new Finding(code, severity, subject, values, failsOn, host, Set.copyOf(extended), effects);
    }

    public Finding withEffects(List<Finding> newEffects) {
        return new Finding(code, severity, subject, values, failsOn, host, marks, List.copyOf(newEffects));
    }

    /** Returns an identifier that is the same on all hosts and stays stable while the values change. */
    public String key() {
        String key = code.label() + "/" + subject;
        return code.scope() == FindingCode.Scope.HOST && host.isPresent() ? key + "@" + host.get() : key;
    }

    public boolean is(Trait trait) {
        return code.is(trait);
    }

    public boolean isAboutSwarm() {
        return subject.equals(SWARM);
    }

    public boolean isError() {
        return severity == Severity.ERROR;
    }

    /** Returns whether this is an error or a warning, rather than a note. */
    public boolean isProblem() {
        return severity != Severity.NOTE;
    }

    public boolean remote() {
        return marks.contains(Mark.REMOTE);
    }

    public boolean outage() {
        return marks.contains(Mark.OUTAGE);
    }

    public boolean temporary() {
        return marks.contains(Mark.TEMPORARY);
    }

    /** Returns the host on which the commands of the remedy must run, or empty for the host that presents them. */
    public Optional<String> remedyHost() {
        return value(RUN_ON).or(() -> host);
    }

    /** Returns a value as text, or the first item if it is a list. */
    public Optional<String> value(String name) {
        return lookUp(name).stream().findFirst();
    }

    /** Returns this finding, followed by those of its effects that {@linkplain #leavesVisible stay visible}. */
    public Stream<Finding> withVisibleEffects() {
        return Stream.concat(Stream.of(this), effects.stream().filter(this::leavesVisible));
    }

    /** Returns whether the effect tells the operator more than this cause does. Other effects are collapsed. */
    public boolean leavesVisible(Finding effect) {
        return RootCauses.addsTo(this, effect);
    }

    /** Returns this finding followed by all its effects, each without nested effects. */
    public Stream<Finding> flatten() {
        return Stream.concat(Stream.of(withEffects(List.of())), effects.stream().flatMap(Finding::flatten));
    }

    /** Returns a short statement without a final period. */
    public String title() {
        return render(Part.TITLE).stream().findFirst().orElse(code.label());
    }

    /** Returns the sentences that follow the title. */
    public Optional<String> detail() {
        return Optional.of(String.join(" ", render(Part.DETAIL))).filter(text -> !text.isEmpty());
    }

    /** Returns the title and the detail as sentences. */
    public String text() {
        return title() + "." + detail().map(sentences -> " " + sentences).orElse("");
    }

    /** Returns the statement that a lost quorum will not be recovered unless a person acts, if that is so. */
    public Optional<String> blockedTitle() {
        return render(Part.BLOCKED).stream().findFirst();
    }

    /** Returns the statement that Holdfast is handling the problem by itself, if it is. */
    public Optional<String> handledTitle() {
        return render(Part.HANDLED).stream().findFirst();
    }

    /** Returns whether the remedy is a decision that Holdfast leaves to a person, rather than a repair or a last resort. */
    public boolean isWaitingForPerson() {
        return (code == FindingCode.SWARM_NO_LEADER && blockedTitle().isPresent())
                || code == FindingCode.SWARM_DIVERGED
                || value("locked").isPresent();
    }

    /** Returns the statement that the problem is over, if that has been {@linkplain #CONFIRMED_OVER confirmed}. */
    public Optional<String> resolvedTitle() {
        return value(CONFIRMED_OVER).flatMap(_ -> render(Part.RESOLVED).stream().findFirst());
    }

    /**
     * Returns the steps to take, with the commands for the package installation. The list is empty if the problem
     * resolves itself. A risky procedure is only shown on the host that has measured the need for it.
     */
    public List<Step> steps() {
        if (marks.contains(Mark.NO_REMEDY)) {
            return List.of();
        }
        if (remote() && isRiskyProcedure()) {
            return List.of(summary());
        }
        return wording().steps(this::lookUp, this::stepsToInsert);
    }

    /** Returns the {@link #steps} as lines of text. */
    public List<String> remedy() {
        return steps().stream().map(Step::line).toList();
    }

    /**
     * Like {@link #remedy}, for a notification. The steps of a risky procedure may be outdated, and even harmful, by the
     * time that someone reads them, so the notification refers to the status instead.
     */
    public List<String> remedyForNotification() {
        List<String> steps = remedy();
        // A single step cannot be interrupted halfway, so it is safe to send as it is.
        return steps.size() > 1 && isRiskyProcedure() ? List.of(summary().line()) : steps;
    }

    private boolean isRiskyProcedure() {
        return !render(Part.SUMMARY).isEmpty();
    }

    private Step summary() {
        String where = host.map(name -> " on " + Wording.forShell(name, "host")).orElse("");
        return new Step(
                String.join(" ", render(Part.SUMMARY)) + " For details, run `holdfast status`" + where + ".", "", "");
    }

    private List<String> render(Part part) {
        return wording().render(part, this::lookUp);
    }

    private Wording wording() {
        return values.containsKey(OMITTED) ? Catalog.wording("omitted.conf") : Catalog.wording(code);
    }

    private List<Step> stepsToInsert(String name) {
        return switch (name) {
            case FORCE_ADVICE -> reason().map(Advice.FORCE::stepsFor).orElse(List.of());
            case REPAIR_ADVICE -> reason().map(Advice.REPAIR::stepsFor).orElse(List.of());
            case COMMANDS ->
                itemsOf(COMMANDS).stream()
                        .flatMap(String::lines)
                        .map(Step::ofShell)
                        .toList();
            default -> throw new IllegalArgumentException("the catalog inserts unknown steps: " + name);
        };
    }

    /** Returns the items of a value. Some names stand for what is known about every finding. */
    private List<String> lookUp(String name) {
        return switch (name) {
            case "subject" -> List.of(subject);
            case "host" -> host.map(List::of).orElseGet(() -> itemsOf(name));
            case "remote" -> remote() ? List.of(name) : List.of();
            case "outage" -> outage() ? List.of(name) : List.of();
            case FORCE_ADVICE, REPAIR_ADVICE -> stepsToInsert(name).isEmpty() ? List.of() : List.of(name);
            default -> itemsOf(name);
        };
    }

    private Optional<Reason> reason() {
        return value(REASON).flatMap(label -> LabeledEnum.parse(Reason.class, label));
    }

    /** A later version may send values of other types, which count as missing. */
    private List<String> itemsOf(String name) {
        return switch (values.get(name)) {
            case String text -> List.of(text);
            case Number number -> List.of(number.toString());
            case Boolean flag when flag -> List.of(name);
            case List<?> items -> items.stream().map(String::valueOf).toList();
            case null, default -> List.of();
        };
    }
}
