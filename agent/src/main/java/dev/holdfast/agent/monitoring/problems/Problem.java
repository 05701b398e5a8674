package dev.holdfast.agent.monitoring.problems;

import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A finding and its course, as the {@link ProblemTracker} holds it.
 *
 * @param finding the latest finding
 * @param cause its root cause with all effects, which may be the finding itself
 * @param since when the problem began
 * @param present whether the latest report has it. If not, it is ending or can't be measured now
 * @param goneSince since when it has been measured to be gone
 * @param relapse whether it had fired and was resolved shortly before
 * @param continuous whether it has been present since it began, as far as this agent could see. Otherwise the time
 *     since then is not its duration
 * @param outage whether it follows only the time in which a service serves nobody. That is tracked beside the
 *     service's general problem, so that it is news even while that one is open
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

    /** The stages of a problem, as in Prometheus. */
    public enum Stage {
        /** It is expected, or adds nothing to its cause. Its delay does not run. */
        MUTED,
        /** It has not yet lasted long enough to be reported. */
        PENDING,
        /** It has lasted for its delay. It keeps firing through short gaps, and while it can't be measured. */
        FIRING,
        /** It has fired and is over. It is remembered for a while, in case it comes back. */
        RESOLVED
    }

    /** Returns the key. The same fault on several hosts is one problem, and so are all faults of one service. */
    public static String key(FindingCode code, String subject) {
        return (code.isServiceFault() ? FindingCode.SERVICE_DEGRADED : code).label() + "/" + subject;
    }

    /** Returns whether the {@link #id} is that of a service's outage, rather than of its general problem. */
    public static boolean isOutage(String id) {
        return id.startsWith(OUTAGE_PREFIX);
    }

    /** Returns the {@link #key} of the problem with the given {@link #id}. */
    public static String keyOf(String id) {
        return isOutage(id) ? id.substring(OUTAGE_PREFIX.length()) : id;
    }

    /** Returns a finding that has the given {@link #key}. */
    public static Finding findingOf(String key, String title) {
        String[] codeAndSubject = key.split("/", 2);
        return new Finding(
                FindingCode.fromLabel(codeAndSubject[0]), codeAndSubject[codeAndSubject.length - 1], title, List.of());
    }

    public String key() {
        return key(finding.code(), finding.subject());
    }

    /** Returns the key, made unique among the tracked problems. */
    public String id() {
        return id(finding, outage);
    }

    static String id(Finding finding, boolean outage) {
        return (outage ? OUTAGE_PREFIX : "") + key(finding.code(), finding.subject());
    }

    public boolean isFiring() {
        return stage == Stage.FIRING;
    }

    /** Returns whether it follows from another problem. Each lost host counts as a cause. */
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
