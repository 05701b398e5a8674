package dev.holdfast.swarm.core.world.queries;

/**
 * The health of the agent's state directory. The agent executes no action that it cannot record in the journal there.
 *
 * @param detail the path and the error, for display only
 */
public record StorageStatus(State state, String detail) {

    public static final StorageStatus HEALTHY = new StorageStatus(State.HEALTHY, "");

    /** Whether the journal can be written. */
    public enum State {
        HEALTHY,
        /** The disk is full, but the journal can still use space that was reserved in advance. */
        ON_RESERVE,
        /** The journal cannot be read or written, so all actions are refused. */
        UNUSABLE
    }
}
