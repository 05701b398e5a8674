package dev.holdfast.swarm.core.reason;

/**
 * Why Holdfast keeps new tasks off a node. The constants are in order of urgency. Each has the same label as its
 * {@link #reason}, under which it appears in the log, the journal and the host's report.
 */
public enum HoldReason implements LabeledEnum {
    /** This host has forced a new cluster, and its recovery needs the node paused or drained. */
    RECOVERING(Reason.RECOVERING),
    /** Swarm has marked the node {@code Down}, or may be about to. */
    NODE_MAY_BE_DOWN(Reason.NODE_MAY_BE_DOWN),
    /** A task that Swarm has replaced, or is about to replace, may still be running on the node. */
    OLD_TASKS_RUNNING(Reason.OLD_TASKS_RUNNING),
    /** The node's agent needs to restart Docker, because the node is isolated from the overlay networks. */
    RESTART_NEEDED(Reason.RESTART_NEEDED);

    private final Reason reason;

    HoldReason(Reason reason) {
        this.reason = reason;
    }

    public Reason reason() {
        return reason;
    }
}
