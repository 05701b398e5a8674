package dev.holdfast.swarm.core.plan;

import dev.holdfast.swarm.core.reason.LabelledEnum;

/** What came of a call. */
public enum Result implements LabelledEnum {
    /** It is in the journal, and has not ended. */
    RUNNING,
    SUCCESS,
    FAILURE,
    /** The last look spoke against it, so it was not made. */
    CANCELLED,
    /** The agent ended meanwhile. It may have been made. */
    UNKNOWN
}
