package dev.holdfast.swarm.core.plan;

import dev.holdfast.swarm.core.reason.LabelledEnum;

/** The outcome of an attempt to execute an {@link Operation}, as recorded in the journal. */
public enum Result implements LabelledEnum {
    /** The operation has been recorded and has not ended yet. */
    RUNNING,
    SUCCESS,
    FAILURE,
    /** The operation was not executed, typically because the final check right before it failed. */
    CANCELLED,
    /** The agent stopped during the operation, which may or may not have taken effect. */
    UNKNOWN
}
