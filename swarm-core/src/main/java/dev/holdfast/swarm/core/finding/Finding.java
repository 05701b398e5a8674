package dev.holdfast.swarm.core.finding;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A current problem and its remedy. The status, the web page, {@code holdfast doctor}, the log, the alerts and
 * the metrics all present findings.
 *
 * @param code the kind of problem
 * @param subject the name of the affected address, instance, host, service or file, or {@link #SWARM} or
 *     {@link #THIS_HOST}
 * @param text a description for users, which no code may parse
 * @param remedy the steps to take, one per line; empty if the problem resolves itself
 * @param host the host that reported the problem; empty if the problem only shows when hosts are compared
 * @param remote whether the text was received from another host
 * @param effects the findings that this problem causes; see {@link RootCauses}
 */
public record Finding(
        FindingCode code,
        String subject,
        String text,
        List<String> remedy,
        Optional<String> host,
        boolean remote,
        List<Finding> effects) {
    /** The subject of a finding about the whole Swarm. */
    public static final String SWARM = "swarm";

    /** The subject of a finding about the local host. {@link #asLocal} replaces it with the host's name. */
    public static final String THIS_HOST = "";

    public Finding(FindingCode code, String subject, String text, List<String> remedy) {
        this(code, subject, text, remedy, Optional.empty(), false, List.of());
    }

    public Finding(FindingCode code, String subject, String text, String remedy) {
        this(code, subject, text, remedy.lines().toList());
    }

    /** Returns an identifier that is the same on all hosts and stays stable while the text changes. */
    public String key() {
        String key = code.label() + "/" + subject;
        return code.scope() == FindingCode.Scope.HOST && host.isPresent() ? key + "@" + host.get() : key;
    }

    /** Returns the severity of the code. None of the {@link #effects} is more severe. */
    public FindingCode.Severity severity() {
        return code.severity();
    }

    /** Returns whether this is an error or a warning, rather than a note. */
    public boolean isProblem() {
        return severity() != FindingCode.Severity.NOTE;
    }

    /** Returns this finding followed by all its effects, each without nested effects. */
    public Stream<Finding> flatten() {
        return Stream.concat(Stream.of(withEffects(List.of())), effects.stream().flatMap(Finding::flatten));
    }

    /** Returns a copy that is attributed to the local host, which has the given name. */
    public Finding asLocal(String hostName) {
        String resolvedSubject = subject.equals(THIS_HOST) ? hostName : subject;
        return new Finding(code, resolvedSubject, text, remedy, Optional.of(hostName), false, effects);
    }

    /**
     * Returns a copy that is attributed to another host. The remedy is replaced with generic {@link Advice}, because
     * operators paste remedies into a shell and the other host may be compromised.
     */
    public Finding asRemote(String hostName) {
        List<String> safeRemedy = List.of(Advice.remedy(code, hostName));
        return new Finding(code, subject, text, safeRemedy, Optional.of(hostName), true, List.of());
    }

    public Finding withSubjectAndText(String newSubject, String newText) {
        return new Finding(code, newSubject, newText, remedy, host, remote, effects);
    }

    Finding withRemedy(List<String> newRemedy) {
        return new Finding(code, subject, text, newRemedy, host, remote, effects);
    }

    Finding withEffects(List<Finding> newEffects) {
        return new Finding(code, subject, text, remedy, host, remote, List.copyOf(newEffects));
    }
}
