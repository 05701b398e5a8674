package dev.holdfast.swarm.once;

import java.util.List;

/** Freezes containers by id. */
interface Freezer extends AutoCloseable {

    /** {@return whether this process may freeze a container: not from inside most containers} */
    boolean canFreeze(String container);

    default boolean exists(String container) {
        return true;
    }

    /** {@return whether the container is frozen or freezing} */
    boolean isFrozen(String container);

    /**
     * Freezes containers at the given time, even if this process dies. Each call replaces the one before.
     *
     * @param millis since the host booted; at once if that has passed
     */
    void freezeAt(long millis, List<String> containers);

    /** Resumes the container. */
    void thaw(String container);

    /** Kills a frozen container. It runs no more code, not even signal handlers. */
    void end(String container);

    /** Cancels pending freezes. Frozen containers stay frozen. */
    @Override
    void close();
}
