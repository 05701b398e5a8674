package dev.holdfast.agent.monitoring.status.host;

import java.util.List;
import java.util.Map;

/**
 * The delivery statistics of this host's notifications since the agent started. Part of the {@link HostReport}, from
 * which the hosts also determine which of them sends the next alert.
 *
 * @param receivers the configuration keys of this host's receivers, such as {@code alerts.url}
 * @param delivered the number of delivered notifications
 * @param failed the number of failed attempts; one notification may be attempted several times
 * @param failing the error of each receiver that is currently failing, by configuration key
 */
public record AlertStatus(List<String> receivers, long delivered, long failed, Map<String, String> failing) {
    /** The status of a host that has no receiver configured. */
    public static final AlertStatus OFF = new AlertStatus(List.of(), 0, 0, Map.of());
}
