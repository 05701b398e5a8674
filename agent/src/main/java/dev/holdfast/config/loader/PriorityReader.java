package dev.holdfast.config.loader;

import dev.holdfast.config.TrackConfig;
import dev.holdfast.config.TrackConfig.TrackerReference;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.vrrp.policy.PriorityRange;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads this host's VRRP priority for each instance. The healthy host with the highest priority becomes MASTER.
 * An instance has a single {@code priority}, or a {@code priorities} map by host name, which lets all hosts
 * share one file.
 */
final class PriorityReader {
    static final ValueType<Integer> PRIORITY = ValueType.integer(1, 255);

    private final ConfigReport report;
    private final String node;

    /** The {@code priorities} map of each instance read so far, by the instance's full key. */
    private final Map<String, Map<String, Integer>> prioritiesByInstance = new HashMap<>();

    /** Creates a reader for the host named {@code node}. */
    PriorityReader(ConfigReport report, String node) {
        this.report = report;
        this.node = node;
    }

    /** Returns this host's priority, 1..255. */
    int read(HoconSection instance) {
        int defaultPriority = instance.read("priority", PRIORITY);
        HoconSection priorities = instance.section("priorities");
        Map<String, Integer> byNode = new TreeMap<>();
        for (String name : priorities.keys()) {
            byNode.put(name, priorities.readOptional(name, PRIORITY).orElse(defaultPriority));
        }
        prioritiesByInstance.put(instance.path(), byNode);
        if (byNode.isEmpty()) {
            return defaultPriority;
        }
        if (Set.copyOf(byNode.values()).size() < byNode.size()) {
            report.addWarning(
                    WarningReason.EQUAL_PRIORITIES,
                    instance.path("priorities"),
                    "two hosts have the same priority, so their IP addresses decide which of them becomes MASTER");
        }
        if (!byNode.containsKey(node)) {
            report.addWarning(
                    WarningReason.NODE_WITHOUT_PRIORITY,
                    instance.path("priorities"),
                    "this host, " + node + ", is not one of " + String.join(", ", byNode.keySet())
                            + "; its priority is " + defaultPriority);
        }
        return byNode.getOrDefault(node, defaultPriority);
    }

    /**
     * Warns if the tracker weights are too small for a failed check to drop the highest priority below the second
     * highest. Call this method after {@link #read}.
     */
    void checkFailover(HoconSection instance, TrackConfig track, boolean preempt) {
        List<Map.Entry<String, Integer>> ranked =
                prioritiesByInstance.getOrDefault(instance.path(), Map.of()).entrySet().stream()
                        .sorted(Map.Entry.<String, Integer>comparingByValue().reversed())
                        .toList();
        if (ranked.size() < 2) {
            return;
        }
        List<Integer> weights = Stream.of(TrackerKind.values())
                .flatMap(kind -> track.of(kind).stream())
                .map(TrackerReference::weight)
                .toList();
        Map.Entry<String, Integer> highest = ranked.get(0);
        Map.Entry<String, Integer> second = ranked.get(1);
        PriorityRange highestRange = new PriorityRange(highest.getValue(), weights);
        PriorityRange secondRange = new PriorityRange(second.getValue(), weights);
        Optional<String> explanation =
                highestRange.neverFallsBelow(highest.getKey(), secondRange, second.getKey(), preempt);
        explanation.ifPresent(text -> report.addWarning(
                WarningReason.WEIGHT_TOO_SMALL,
                instance.path("priorities"),
                "a failed check can never trigger a failover: " + text));
    }

    /** Returns the host names in the {@code priorities} maps of all instances. */
    Set<String> nodes() {
        return prioritiesByInstance.values().stream()
                .flatMap(byNode -> byNode.keySet().stream())
                .collect(Collectors.toSet());
    }
}
