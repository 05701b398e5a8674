package dev.holdfast.agent.systemd;

import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The roles of all instances in one line that stays short. */
public final class SystemdStatusLine {
    /** With more instances than this, the line shows counts instead of names. */
    private static final int MAX_NAMED_INSTANCES = 4;

    private SystemdStatusLine() {}

    /**
     * For example {@code VI_1 MASTER, VI_2 BACKUP}, or {@code 12 MASTER, 3 BACKUP}.
     *
     * @param roles the role of each instance, by name
     */
    public static String of(Map<String, ? extends Enum<?>> roles) {
        if (roles.size() <= MAX_NAMED_INSTANCES) {
            return roles.entrySet().stream()
                    .sorted(Map.Entry.comparingByKey())
                    .map(role -> role.getKey() + " " + role.getValue())
                    .collect(Collectors.joining(", "));
        }
        Map<String, Long> counts =
                roles.values().stream().collect(Collectors.groupingBy(Enum::name, TreeMap::new, Collectors.counting()));
        return counts.entrySet().stream()
                .map(count -> count.getValue() + " " + count.getKey())
                .collect(Collectors.joining(", "));
    }
}
