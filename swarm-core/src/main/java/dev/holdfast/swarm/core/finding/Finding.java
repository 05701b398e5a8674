package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.finding.FindingCode.Severity;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A current problem and its remedy. The status, the web page, {@code holdfast doctor}, the log, the alerts and the
 * metrics all present findings. They show the texts unchanged, so no code may parse or truncate them.
 *
 * @param code the kind of problem
 * @param severity the severity of the code, or a lower one if the problem is expected or has passed. None of the
 *     {@code effects} is more severe
 * @param subject the name of the affected VIP, instance, host, service or file, or {@link #SWARM}
 * @param title a short statement without a final period. It must make sense by itself, and on any host
 * @param detail complete sentences that follow the title
 * @param remedy the steps to take, one per line; empty if the problem resolves itself
 * @param host the host that reported the problem; empty if the problem only appears when hosts are compared
 * @param remote whether the texts were received from another host
 * @param outage whether the subject is a service that is completely down, as opposed to degraded
 * @param temporary whether the problem is only downgraded to a note for now, for example while a host reboots
 * @param failsOn the hosts, services, VIPs or VRRP instances that are involved, apart from the subject.
 *     {@link RootCauses} uses them to match effects to their causes
 * @param effects the findings that this problem causes; see {@link RootCauses}
 */
public record Finding(
        FindingCode code,
        Severity severity,
        String subject,
        String title,
        Optional<String> detail,
        List<String> remedy,
        Optional<String> host,
        boolean remote,
        boolean outage,
        boolean temporary,
        List<String> failsOn,
        List<Finding> effects) {
    /** The subject of a finding about the whole Swarm. */
    public static final String SWARM = "swarm";

    private Finding(FindingCode code, String subject, String title, Optional<String> detail, List<String> remedy) {
        this(
                code,
                code.severity(),
                subject,
                title,
                detail,
                remedy,
                /* host= */ Optional.empty(),
                /* remote= */ false,
                /* outage= */ false,
                /* temporary= */ false,
                /* failsOn= */ List.of(),
                /* effects= */ List.of());
    }

    public Finding(FindingCode code, String subject, String title, List<String> remedy) {
        this(code, subject, title, Optional.empty(), remedy);
    }

    public Finding(FindingCode code, String subject, String title, String detail, List<String> remedy) {
        this(code, subject, title, Optional.of(detail), remedy);
    }

    public Finding(FindingCode code, String subject, String title, String remedy) {
        this(code, subject, title, remedy.lines().toList());
    }

    public Finding(FindingCode code, String subject, String title, String detail, String remedy) {
        this(code, subject, title, detail, remedy.lines().toList());
    }

    /** Creates a finding whose remedy is the {@link Advice} for its code. */
    public static Finding of(FindingCode code, String subject, String title, String detail) {
        return new Finding(code, subject, title, detail, Advice.remedy(code));
    }

    /** Returns an identifier that is the same on all hosts and stays stable while the texts change. */
    public String key() {
        String key = code.label() + "/" + subject;
        return code.scope() == FindingCode.Scope.HOST && host.isPresent() ? key + "@" + host.get() : key;
    }

    /** Returns the title and the detail as sentences. */
    public String text() {
        return title + "." + detail.map(sentences -> " " + sentences).orElse("");
    }

    public boolean isError() {
        return severity == Severity.ERROR;
    }

    /**
     * Returns whether the notification is a critical alert. An overlap on a volume is only a warning once it has ended,
     * but a short one has usually ended before the notification is sent.
     */
    public boolean needsCriticalAlert() {
        return isError() || code == FindingCode.VOLUME_SHARED;
    }

    /** Returns whether this is an error or a warning, rather than a note. */
    public boolean isProblem() {
        return severity != Severity.NOTE;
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

    /** Returns a copy that is attributed to the local host, which has the given name. */
    public Finding asLocal(String hostName) {
        return new Finding(
                code,
                severity,
                subject,
                title,
                detail,
                remedy,
                Optional.of(hostName),
                false,
                outage,
                temporary,
                failsOn,
                effects);
    }

    /**
     * Returns a copy that is attributed to another host. The remedy is replaced with generic {@link Advice}, because
     * operators paste remedies into a shell and the other host may be compromised.
     */
    public Finding asRemote(String hostName) {
        List<String> safeRemedy = remedy.isEmpty() ? List.of() : List.of(Advice.remedy(code, hostName));
        return new Finding(
                code,
                severity,
                subject,
                title,
                detail,
                safeRemedy,
                Optional.of(hostName),
                true,
                outage,
                temporary,
                failsOn,
                List.of());
    }

    /** Returns a copy that is shown, but causes no alert. */
    public Finding asNote() {
        return withSeverity(Severity.NOTE);
    }

    /** Returns a copy with a lower severity than that of its code. */
    public Finding withSeverity(Severity lower) {
        return new Finding(
                code, lower, subject, title, detail, remedy, host, remote, outage, temporary, failsOn, effects);
    }

    /** Returns a copy that causes no alert for now. Unlike {@link #asNote}, this does not resolve a firing alert. */
    public Finding asTemporaryNote() {
        return new Finding(
                code, Severity.NOTE, subject, title, detail, remedy, host, remote, outage, true, failsOn, effects);
    }

    /** Returns a copy that says whether its service is completely down, as opposed to degraded. */
    public Finding withOutage(boolean servesNobody) {
        return new Finding(
                code,
                severity,
                subject,
                title,
                detail,
                remedy,
                host,
                remote,
                servesNobody,
                temporary,
                failsOn,
                effects);
    }

    /** Returns a copy with the given {@link #failsOn}, by which {@link RootCauses} matches effects to their causes. */
    public Finding failingOn(List<String> hosts) {
        return new Finding(
                code, severity, subject, title, detail, remedy, host, remote, outage, temporary, hosts, effects);
    }

    public Finding reworded(String newSubject, String newTitle, Optional<String> newDetail) {
        return new Finding(
                code,
                severity,
                newSubject,
                newTitle,
                newDetail,
                remedy,
                host,
                remote,
                outage,
                temporary,
                failsOn,
                effects);
    }

    public Finding withRemedy(List<String> newRemedy) {
        return new Finding(
                code, severity, subject, title, detail, newRemedy, host, remote, outage, temporary, failsOn, effects);
    }

    Finding withEffects(List<Finding> newEffects) {
        return new Finding(
                code,
                severity,
                subject,
                title,
                detail,
                remedy,
                host,
                remote,
                outage,
                temporary,
                failsOn,
                List.copyOf(newEffects));
    }
}
