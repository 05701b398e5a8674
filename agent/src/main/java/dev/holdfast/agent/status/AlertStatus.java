package dev.holdfast.agent.status;

import java.util.List;
import java.util.Map;

/**
 * What became of this host's messages since the start.
 *
 * @param receivers the keys of its receivers, such as {@code alerts.url}
 * @param failed attempts; a message has several
 * @param failing why the last attempt failed, by the receiver's key
 */
public record AlertStatus(List<String> receivers, long delivered, long failed, Map<String, String> failing) {
    /** No receiver. */
    public static final AlertStatus OFF = new AlertStatus(List.of(), 0, 0, Map.of());
}
