package dev.holdfast.agent.monitoring.problems;

import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;
import java.util.Optional;

/**
 * A finding that the {@link ProblemTracker} follows over time.
 *
 * @param finding the latest finding
 * @param cause its root cause with all effects, which may be the finding itself
 * @param since when the problem began
 * @param present whether the latest report contains the finding. If not, the problem is ending or cannot be measured
 * @param goneSince when a report first confirmed that the problem was gone
 * @param relapse whether the problem has come back shortly after it was resolved
 * @param continuous whether this agent has seen the problem without a gap. Otherwise the history cannot state how long
 *     a host was unreachable
 * @param outage whether this tracks a service's total outage. An outage is tracked separately from the service's
 *     general problem, so that it causes a new alert even if the service was already degraded
 */
public record Problem(
        Finding finding,
        Finding cause,
        Stage stage,
        Timestamp since,
        boolean present,
        Optional<Timestamp> goneSince,
        boolean relapse,
        boolean continuous,
        boolean outage) {

    private static final String OUTAGE_PREFIX = "outage/";

    /** The stages of a problem, modeled on those of a Prometheus alert. */
    public enum Stage {
        /** The problem is expected, or adds nothing to its root cause. The delay before it fires has not started. */
        MUTED,
        /** The problem has not yet lasted long enough to be reported. */
        PENDING,
        /** The problem has outlasted its delay. It keeps firing through short gaps, and while it cannot be measured. */
        FIRING,
        /** The problem has fired and ended. It is remembered for a while, in case it comes back. */
        RESOLVED
    }

    /**
     * Returns the key that identifies a problem. The same fault on several hosts has one key, and so do all faults of
     * one service.
     */
    public static String key(FindingCode code, String subject) {
        return (code.is(Trait.SERVICE_FAULT) ? FindingCode.SERVICE_DEGRADED : code).label() + "/" + subject;
    }

    /** Returns whether the {@link #id} is that of a service's outage, rather than of its general problem. */
    public static boolean isOutage(String id) {
        return id.startsWith(OUTAGE_PREFIX);
    }

    /** Returns the {@link #key} of the problem with the given {@link #id}. */
    public static String keyOf(String id) {
        return isOutage(id) ? id.substring(OUTAGE_PREFIX.length()) : id;
    }

    /** Returns whether this version of Holdfast has the finding code with which the {@link #key} begins. */
    public static boolean hasKnownCode(String key) {
        return key.startsWith(findingOf(key).code().label());
    }

    /** Returns a finding without values that has the given {@link #key}. */
    public static Finding findingOf(String key) {
        String[] codeAndSubject = key.split("/", 2);
        return Finding.of(FindingCode.fromLabel(codeAndSubject[0]), codeAndSubject[codeAndSubject.length - 1]);
    }

    public String key() {
        return key(finding.code(), finding.subject());
    }

    /** Returns a unique ID: the {@link #key}, with a prefix if this is an outage. */
    public String id() {
        return id(finding, outage);
    }

    static String id(Finding finding, boolean outage) {
        return (outage ? OUTAGE_PREFIX : "") + key(finding.code(), finding.subject());
    }

    public boolean isFiring() {
        return stage == Stage.FIRING;
    }

    /** Returns whether this problem is caused by another one. A lost host is never an effect of another lost host. */
    public boolean isEffect() {
        return finding.code() != cause.code();
    }

    Problem inStage(Stage next) {
        return new Problem(finding, cause, next, since, present, goneSince, relapse, continuous, outage);
    }

    Problem asOutage() {
        return new Problem(finding, cause, stage, since, present, goneSince, relapse, continuous, /* outage= */ true);
    }

    Problem absent(Optional<Timestamp> gone) {
        return new Problem(finding, cause, stage, since, /* present= */ false, gone, relapse, continuous, outage);
    }

    boolean isGoneFor(Duration time, Timestamp now) {
        return goneSince.filter(gone -> gone.hasReachedAge(time, now)).isPresent();
    }
}
