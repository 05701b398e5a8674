package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.quarantine.QuarantineState;
import java.time.Duration;

/** Whether a quarantine will end by itself, or needs a person. */
public enum QuarantineOutlook {
    NO_QUARANTINE,
    ENDS_BY_ITSELF,
    /** The host cannot enforce the quarantine, or cannot find out whether the other side has changes to lose. */
    STUCK,
    /** The Swarm exists twice, and a person has to choose the side to keep. */
    DIVERGED;

    /** Managers that have just started need this long to elect a leader, and their agents to report. */
    private static final Duration SETTLE_TIME = Duration.ofSeconds(45);

    public static QuarantineOutlook of(World world) {
        QuarantineTracking tracking = world.transientState().quarantine();
        if (tracking.blockFailure().isPresent()) {
            return STUCK;
        }
        QuarantineState state = tracking.state();
        boolean hasSettled = state.situationSince().isPresent()
                && state.situationSince().get().hasReachedAge(SETTLE_TIME, world.now());
        return switch (state.situation().kind()) {
            case NONE -> NO_QUARANTINE;
            case WAITING, MERGING -> ENDS_BY_ITSELF;
            case UNVERIFIED, COMPARING -> hasSettled ? STUCK : ENDS_BY_ITSELF;
            case RECORD_LOST -> STUCK;
            case NEWER_LOG -> hasSettled ? DIVERGED : ENDS_BY_ITSELF;
            case DIVERGED, UNDECIDED -> DIVERGED;
        };
    }
}
