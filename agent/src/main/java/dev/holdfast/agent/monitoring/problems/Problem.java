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
        boolean outage) {

    /** The stages of a problem, as in Prometheus. */
    public enum Stage {
        /** It is expected, or its cause says it all. Its delay does not run. */
        MUTED,
        /** It is not yet old enough to tell anybody. */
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
        return key(finding.code(), finding.subject()) + (outage ? "/outage" : "");
    }

    public boolean isFiring() {
        return stage == Stage.FIRING;
    }

    /** Returns whether it follows from another problem. Each lost host counts as a cause. */
    public boolean isEffect() {
        return finding.code() != cause.code();
    }

    Problem inStage(Stage next) {
        return new Problem(finding, cause, next, since, present, goneSince, relapse, outage);
    }

    Problem asOutage() {
        return new Problem(finding, cause, stage, since, present, goneSince, relapse, /* outage= */ true);
    }

    Problem absent(Optional<Timestamp> gone) {
        return new Problem(finding, cause, stage, since, /* present= */ false, gone, relapse, outage);
    }

    boolean isGoneFor(Duration time, Timestamp now) {
        return goneSince.filter(gone -> gone.hasReachedAge(time, now)).isPresent();
    }
}
