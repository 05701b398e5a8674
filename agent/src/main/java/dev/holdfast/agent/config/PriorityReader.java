package dev.holdfast.agent.config;

import dev.holdfast.agent.config.TrackConfig.TrackerReference;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.vrrp.policy.PriorityRange;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads an instance's priority: one for this host, or one for each node, so that all nodes can have the same file. */
final class PriorityReader {
    private static final int MIN_PRIORITY = 1;
    private static final int MAX_PRIORITY = 255;
    private static final int DEFAULT = 100;

    private final ConfigReport report;
    private final String node;

    private final Map<String, Map<String, Integer>> byInstance = new HashMap<>();

    /** @param node this node's name */
    PriorityReader(ConfigReport report, String node) {
        this.report = report;
        this.node = node;
    }

    /** {@return this node's priority, 1..255} */
    int read(HoconSection instance) {
        int defaultPriority = instance.integer("priority", MIN_PRIORITY, MAX_PRIORITY, DEFAULT);
        HoconSection all = instance.section("priorities");
        Map<String, Integer> byNode = new TreeMap<>();
        for (String name : all.keys()) {
            byNode.put(name, all.integer(name, MIN_PRIORITY, MAX_PRIORITY, defaultPriority));
        }
        byInstance.put(instance.path(), byNode);
        if (byNode.isEmpty()) {
            return defaultPriority;
        }
        if (Set.copyOf(byNode.values()).size() < byNode.size()) {
            report.warn(
                    WarningReason.EQUAL_PRIORITIES,
                    instance.path("priorities"),
                    "two nodes have the same priority; which of them is MASTER then depends on their addresses");
        }
        if (!byNode.containsKey(node)) {
            report.warn(
                    WarningReason.NODE_WITHOUT_PRIORITY,
                    instance.path("priorities"),
                    "this node, " + node + ", is not one of " + String.join(", ", byNode.keySet())
                            + "; its priority is " + defaultPriority);
        }
        return byNode.getOrDefault(node, defaultPriority);
    }

    /** Warns if the weights are too small to ever move the addresses. Call it after {@link #read}. */
    void checkFailover(HoconSection instance, TrackConfig track, boolean preempt) {
        List<Map.Entry<String, Integer>> ranked = byInstance.getOrDefault(instance.path(), Map.of()).entrySet().stream()
                .sorted(Map.Entry.<String, Integer>comparingByValue().reversed())
                .toList();
        if (ranked.size() < 2) {
            return;
        }
        // Skip file trackers: their effect depends on the number in the file.
        List<Integer> weights = Stream.of(TrackerKind.values())
                .filter(kind -> kind != TrackerKind.FILE)
                .flatMap(kind -> track.of(kind).stream())
                .map(TrackerReference::weight)
                .toList();
        new PriorityRange(ranked.get(0).getValue(), weights)
                .neverFallsBelow(
                        ranked.get(0).getKey(),
                        new PriorityRange(ranked.get(1).getValue(), weights),
                        ranked.get(1).getKey(),
                        preempt)
                .ifPresent(why -> report.warn(
                        WarningReason.WEIGHT_TOO_SMALL,
                        instance.path("priorities"),
                        "a failed check can never move the address: " + why));
    }

    /** {@return the nodes that {@code priorities} has named in any instance} */
    Set<String> nodes() {
        return byInstance.values().stream()
                .flatMap(byNode -> byNode.keySet().stream())
                .collect(Collectors.toSet());
    }
}
