package dev.holdfast.agent.monitoring.problems;

import dev.holdfast.agent.findings.Definition.Evidence;
import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.time.Timestamp;

/**
 * A finding that the {@link ProblemTracker} follows over time. A service can have two problems at once: a
 * <em>general</em> one for any of its faults, and an <em>outage</em> while it is completely down. They have the same
 * {@link #key}, but different IDs, so that an outage causes a new alert even if the service was already degraded.
 *
 * @param id the {@link #key}, with a prefix if this is an outage
 * @param finding the latest finding
 * @param cause its root cause with all effects, which may be the finding itself
 * @param since when the problem began
 * @param sighting what the latest report says about the problem
 * @param lastSeenGone whether the latest report that could measure the problem has shown it to be gone
 * @param flapping whether the problem has come back shortly after it had cleared
 */
public record Problem(
        String id,
        Finding finding,
        Finding cause,
        Stage stage,
        Timestamp since,
        Sighting sighting,
        boolean lastSeenGone,
        boolean flapping) {

    private static final String OUTAGE_PREFIX = "outage/";

    /** The stages of a problem, modeled on those of a Prometheus alert. */
    public enum Stage {
        /** Another alert covers the problem (see {@link Inhibition}). The delay before it fires has not started. */
        MUTED,
        /** The problem has not yet lasted long enough to be reported. */
        PENDING,
        /** The problem has outlasted its delay. It keeps firing through short gaps, and while it cannot be measured. */
        FIRING,
        /** The problem has an open alert, but this agent has not seen it fire. It ends like a firing one. */
        INHERITED,
        /** The problem has ended for the log, the history and the metrics. Its alert stays open in case it returns. */
        CLEARED,
        /** The problem has been gone for long enough to resolve its alert. */
        RESOLVED
    }

    /** What one report says about a problem. */
    public enum Sighting {
        PRESENT,
        GONE,
        /** The report lacks the finding, but would also lack it if it were still true. */
        UNKNOWN
    }

    /** Returns whether the finding needs a critical alert. Damage to data does so even after its cause has passed. */
    public static boolean isCritical(Finding finding) {
        return finding.isError() || finding.is(Trait.ENDANGERS_DATA);
    }

    /**
     * Returns whether two hosts claim the same role. Unlike the loss of a host, such an error lasts until a person acts,
     * and no single reporter can vouch for its end.
     */
    public static boolean isConflict(Finding finding) {
        Evidence evidence = finding.code().definition().evidence();
        return finding.isError()
                && finding.is(Trait.NEEDS_PERSON)
                && !finding.is(Trait.HOST_INCIDENT)
                && (evidence == Evidence.ANY_REPORT || evidence == Evidence.LEADER);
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
        return keyOf(id);
    }

    boolean outage() {
        return isOutage(id);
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

    public boolean isPresent() {
        return sighting == Sighting.PRESENT;
    }

    /** Returns whether the problem has ended, and the latest report confirms that. */
    public boolean hasCleared() {
        return sighting == Sighting.GONE && (stage == Stage.CLEARED || stage == Stage.RESOLVED);
    }

    public boolean isAboutHost() {
        return finding.code() == FindingCode.HOST_UNREACHABLE;
    }
}
