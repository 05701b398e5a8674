package dev.holdfast.swarm.core.cluster;

import java.util.List;
import java.util.stream.Collectors;

/**
 * A service that a leader could start without its data.
 *
 * @param service its name
 * @param constraints one for each host on which it ran, such as {@code node.hostname==a}
 * @param unnamedVolume whether its task on this host has a volume that no new task gets, so that a constraint does not help
 */
public record DataRisk(String service, List<String> constraints, boolean unnamedVolume) {
    private static final int MAX_SHOWN = 20;

    /** {@return their names, for a message} */
    public static String names(List<DataRisk> risks) {
        return risks.stream().limit(MAX_SHOWN).map(DataRisk::service).distinct().collect(Collectors.joining(", "))
                + (risks.size() > MAX_SHOWN ? " and " + (risks.size() - MAX_SHOWN) + " more" : "");
    }

    /** {@return the commands that tie them to their data} */
    public static List<String> remedies(List<DataRisk> risks) {
        return risks.stream().limit(MAX_SHOWN).map(DataRisk::remedy).toList();
    }

    private String remedy() {
        if (unnamedVolume) {
            return "mount a named volume at each VOLUME of " + service + " (copy the data first)"
                    + ", or if that data may go: docker service update --label-add holdfast.data=movable " + service;
        }
        // One constraint would move the other tasks away from their data.
        return constraints.size() > 1
                ? "make " + service + " global, or one service for each of " + String.join(", ", constraints)
                : "docker service update --constraint-add "
                        + (constraints.isEmpty() ? "node.hostname==HOST" : constraints.getFirst()) + " " + service;
    }
}
