package dev.holdfast.agent.status;

import java.util.Map;

/**
 * What became of this host's messages since the start.
 *
 * @param enabled whether it has a receiver
 * @param failed attempts; a message has several
 * @param dropped messages that were given up
 * @param failing why the last attempt failed, by the receiver's key
 */
public record AlertStatus(boolean enabled, long delivered, long failed, long dropped, Map<String, String> failing) {
    /** No receiver. */
    public static final AlertStatus OFF = new AlertStatus(false, 0, 0, 0, Map.of());
}
