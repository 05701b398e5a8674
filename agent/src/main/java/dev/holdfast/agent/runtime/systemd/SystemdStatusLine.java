package dev.holdfast.agent.runtime.systemd;

import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Summarizes the states of all VRRP instances in one short line for {@code systemctl status}. */
public final class SystemdStatusLine {
    /** With more instances than this, the line shows counts instead of names. */
    private static final int MAX_NAMED_INSTANCES = 4;

    private SystemdStatusLine() {}

    /**
     * Returns a line such as {@code VI_1 MASTER, VI_2 BACKUP}, or {@code 3 BACKUP, 12 MASTER} for many instances.
     *
     * @param states the state of each instance, by name
     */
    public static String of(Map<String, ? extends Enum<?>> states) {
        if (states.size() <= MAX_NAMED_INSTANCES) {
            return states.entrySet().stream()
                    .sorted(Map.Entry.comparingByKey())
                    .map(entry -> entry.getKey() + " " + entry.getValue())
                    .collect(Collectors.joining(", "));
        }
        Map<String, Long> counts = states.values().stream()
                .collect(Collectors.groupingBy(Enum::name, TreeMap::new, Collectors.counting()));
        return counts.entrySet().stream()
                .map(count -> count.getValue() + " " + count.getKey())
                .collect(Collectors.joining(", "));
    }
}
