package dev.holdfast.swarm.core.world;

/**
 * The health of the agent's state folder. The agent executes no action that it cannot record in the journal
 * there.
 *
 * @param detail the path and the error, for display only
 */
public record Storage(State state, String detail) {

    public static final Storage WELL = new Storage(State.WELL, "");

    /** Whether the journal can be written. */
    public enum State {
        WELL,
        /** The disk is full, but the journal can still use space that was reserved in advance. */
        ON_RESERVE,
        /** The journal cannot be read or written, so all actions are refused. */
        UNUSABLE
    }
}
