package dev.holdfast.agent.http;

import java.time.Duration;
import java.util.Optional;

/**
 * A changing value of which only the latest version matters. A slow reader skips versions, so nothing queues up in
 * memory.
 */
public interface Feed {
    /**
     * One version of the value.
     *
     * @param number greater than that of every earlier version
     * @param json on one line
     */
    record Version(long number, String json) {}

    /**
     * Waits for a version newer than the given one. Several virtual threads may call this at once.
     *
     * @param than a version number; 0 accepts any version
     * @param limit how long to wait
     * @return empty if there was none in time
     */
    Optional<Version> next(long than, Duration limit) throws InterruptedException;
}
