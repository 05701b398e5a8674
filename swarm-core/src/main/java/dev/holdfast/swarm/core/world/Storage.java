package dev.holdfast.swarm.core.world;

/**
 * The condition of the state folder.
 *
 * @param detail the folder and its error, for people only
 */
public record Storage(State state, String detail) {

    public static final Storage WELL = new Storage(State.WELL, "");

    /** Whether the journal can be written. */
    public enum State {
        WELL,
        /** The disk is full. The journal lives on its reserve. */
        ON_RESERVE,
        /** It can't be read or written, so nothing is done. */
        UNUSABLE
    }
}
