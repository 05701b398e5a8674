package dev.holdfast.agent.monitoring.problems;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.monitoring.problems.Problem.Sighting;
import dev.holdfast.agent.monitoring.problems.Problem.Stage;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The state machine of one {@link Problem}. The {@link ProblemTracker} tells it what each report shows. */
final class LifeCycle {

    private final String id;
    private Finding finding;
    private Finding cause;
    private Stage stage;
    private Sighting sighting = Sighting.UNKNOWN;
    private Timestamp since;

    /** The finding with which the problem last began to fire, so that it ends under the same name. */
    private Finding firstFinding;

    /** The hosts that were responding when the problem was last reported; null if this agent has never seen it. */
    private @Nullable Set<String> sources;

    /** Since when every report has confirmed that the problem is gone; null unless the latest one has. */
    private @Nullable Timestamp goneSince;

    /** When the problem disappeared before it last cleared; null if it has never cleared. */
    private @Nullable Timestamp endedAt;

    private boolean flapping;

    /** Whether the latest report that could measure the problem has shown it to be gone. */
    private boolean lastSeenGone;

    /** Whether the problem has been gone at some time since it began. */
    private boolean interrupted;

    LifeCycle(String id, Finding finding, Stage stage, Timestamp now) {
        this.id = id;
        this.finding = finding;
        this.cause = finding;
        this.firstFinding = finding;
        this.stage = stage;
        this.since = now;
    }

    /**
     * Notes that the report contains the finding. The caller then decides on the stage.
     *
     * @param began when the problem began, as far as this report can tell
     */
    void see(Finding latest, Finding rootCause, Set<String> responding, Timestamp began, Timestamp now) {
        boolean continues = stage == Stage.PENDING || stage == Stage.FIRING;
        if (stage == Stage.CLEARED || stage == Stage.RESOLVED) {
            flapping = endedAt != null && endedAt.isYoungerThan(Delays.FLAP, now);
        }
        since = continues ? Timestamp.earlier(since, began) : began;
        interrupted = continues && (interrupted || lastSeenGone);
        stage = stage == Stage.FIRING ? Stage.FIRING : Stage.PENDING;
        finding = latest;
        cause = rootCause;
        sources = responding;
        sighting = Sighting.PRESENT;
        goneSince = null;
        lastSeenGone = false;
    }

    void mute() {
        stage = Stage.MUTED;
    }

    void fire() {
        if (stage != Stage.FIRING) {
            stage = Stage.FIRING;
            firstFinding = finding;
        }
    }

    /** Notes that the problem has an open alert, so that it needs an end even if it has not fired on this host. */
    void inherit() {
        if (stage == Stage.MUTED || stage == Stage.PENDING) {
            stage = Stage.INHERITED;
        }
    }

    /** Notes that the report lacks the finding, but proves nothing. The wait for the problem's end starts again. */
    void loseSight() {
        sighting = Sighting.UNKNOWN;
        goneSince = null;
        if (stage == Stage.RESOLVED) {
            stage = Stage.CLEARED;
        }
    }

    /** Notes that the report shows the problem to be gone. */
    void confirmGone(Timestamp now) {
        sighting = Sighting.GONE;
        lastSeenGone = true;
        if (goneSince == null) {
            goneSince = now;
        }
        if ((stage == Stage.FIRING || stage == Stage.INHERITED) && isGoneFor(Delays.CLEAR, now)) {
            stage = Stage.CLEARED;
            endedAt = goneSince;
        }
        if (stage == Stage.CLEARED && isGoneFor(flapping ? Delays.FLAP : Delays.RESOLVE, now)) {
            stage = Stage.RESOLVED;
        }
    }

    boolean isGoneFor(Duration time, Timestamp now) {
        return goneSince != null && goneSince.hasReachedAge(time, now);
    }

    /** Returns how long ago the problem began if it is firing, and otherwise how long ago it disappeared. */
    Duration ageOfChange(Timestamp now) {
        return now.since(stage == Stage.FIRING || goneSince == null ? since : goneSince);
    }

    /** Returns whether this agent has seen the problem, and without a gap. */
    boolean isContinuous() {
        return sources != null && !interrupted;
    }

    Finding firstFinding() {
        return firstFinding;
    }

    Optional<Set<String>> sources() {
        return Optional.ofNullable(sources);
    }

    Problem snapshot() {
        return new Problem(id, finding, cause, stage, since, sighting, lastSeenGone, flapping);
    }
}
