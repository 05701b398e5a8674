package dev.holdfast.swarm.core.quarantine;

import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;

/**
 * The recent history of an old manager's Swarm port, which reveals a boot without the help of that host's agent. A host
 * that was off refuses connections until Docker has started, whereas a manager that has lived through a partition never
 * refuses them.
 *
 * @param since when the phase began
 * @param answeredAt when the port last accepted or refused a connection
 */
public record PortWatch(Phase phase, Timestamp since, Timestamp answeredAt) {

    /** A shorter silence is a lost packet or a busy host. It is too short for the old managers to elect a leader. */
    private static final Duration MAX_SILENCE = Duration.ofSeconds(10);

    /**
     * How long the agent of a host that has just started gets to report a newer log. The old managers need at least 14 s
     * to elect a leader, and the block must have ended by then, because their copy has none of the recovery's pins.
     */
    private static final Duration REPORT_TIME = Duration.ofSeconds(7);

    private static final Duration STOPPED_TIME = Duration.ofMinutes(1);

    /** How the port has behaved. */
    public enum Phase {
        SILENT,
        REFUSED,
        /** The port is open, and was refused right before. */
        REOPENED,
        /** The port is open, and was not seen to be refused. */
        OPEN
    }

    static PortWatch silent(Timestamp now) {
        return new PortWatch(Phase.SILENT, now, now);
    }

    /** Returns the history after a probe. Applying the same probe again changes nothing. */
    PortWatch after(PortOutcome outcome, Timestamp at) {
        Phase previous = answeredAt.isFresh(MAX_SILENCE, at) ? phase : Phase.SILENT;
        if (outcome == PortOutcome.SILENT) {
            return previous == phase ? this : silent(at);
        }
        Phase next = outcome == PortOutcome.REFUSED
                ? Phase.REFUSED
                : switch (previous) {
                    case REFUSED, REOPENED -> Phase.REOPENED;
                    case SILENT, OPEN -> Phase.OPEN;
                };
        return new PortWatch(next, next == previous ? since : at, at);
    }

    boolean showsRestart() {
        return phase == Phase.REOPENED && since.hasReachedAge(REPORT_TIME, answeredAt);
    }

    boolean showsStop() {
        return phase == Phase.REFUSED && since.hasReachedAge(STOPPED_TIME, answeredAt);
    }

    boolean isOpen() {
        return phase == Phase.OPEN || phase == Phase.REOPENED;
    }
}
