package dev.holdfast.swarm.core.plan;

import dev.holdfast.swarm.core.reason.LabeledEnum;

/** The outcome of an attempt to execute an {@link Operation}, as recorded in the journal. */
public enum Result implements LabeledEnum {
    /** The operation has been recorded and has not ended yet. */
    RUNNING,
    SUCCESS,
    FAILURE,
    /**
     * The operation was not executed, typically because the safety checks failed when they were repeated right before
     * it.
     */
    CANCELED,
    /** The agent stopped during the operation, and Docker's state has not shown whether it took effect. */
    UNKNOWN,
    /** The agent stopped during the operation, and Docker's state shows that it was not completed. */
    INCOMPLETE
}
