package dev.holdfast.swarm.cluster;

import java.util.List;
import java.util.stream.Collectors;

/**
 * A service that a leader could start on a host that does not have its data.
 *
 * @param service its name
 * @param constraints one for each host on which it ran, such as {@code node.hostname==a}
 */
public record DataRisk(String service, List<String> constraints) {
    private static final int MAX_SHOWN = 20;

    /** {@return their names, for a message} */
    public static String names(List<DataRisk> risks) {
        return risks.stream().limit(MAX_SHOWN).map(DataRisk::service).collect(Collectors.joining(", "))
                + (risks.size() > MAX_SHOWN ? " and " + (risks.size() - MAX_SHOWN) + " more" : "");
    }

    /** {@return the commands that tie them to their data} */
    public static List<String> remedies(List<DataRisk> risks) {
        return risks.stream().limit(MAX_SHOWN).map(DataRisk::remedy).toList();
    }

    private String remedy() {
        // One constraint would move the other tasks away from their data.
        return constraints.size() > 1
                ? "make " + service + " global, or one service for each of " + String.join(", ", constraints)
                : "docker service update --constraint-add "
                        + (constraints.isEmpty() ? "node.hostname==HOST" : constraints.getFirst()) + " " + service;
    }
}
