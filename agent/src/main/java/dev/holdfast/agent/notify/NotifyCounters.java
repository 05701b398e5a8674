package dev.holdfast.agent.notify;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;

/** Counts hook results by instance. */
final class NotifyCounters {
    private final Map<String, LongAdder> succeeded = new ConcurrentHashMap<>();
    private final Map<String, LongAdder> failed = new ConcurrentHashMap<>();
    private final Map<String, LongAdder> dropped = new ConcurrentHashMap<>();
    /** By instance and program. */
    private final Map<String, NotifyTotals.Failing> failing = new ConcurrentHashMap<>();

    void succeeded(String instance, Path program) {
        increment(succeeded, instance);
        failing.remove(instance + " " + program);
    }

    void failed(String instance, Path program, String why) {
        increment(failed, instance);
        failing.put(instance + " " + program, new NotifyTotals.Failing(instance, "hook " + program + " for " + why));
    }

    void dropped(String instance) {
        increment(dropped, instance);
    }

    NotifyTotals totals() {
        return new NotifyTotals(read(succeeded), read(failed), read(dropped), List.copyOf(failing.values()));
    }

    private static void increment(Map<String, LongAdder> counters, String instance) {
        counters.computeIfAbsent(instance, name -> new LongAdder()).increment();
    }

    private static Map<String, Long> read(Map<String, LongAdder> counters) {
        return counters.entrySet().stream()
                .collect(Collectors.toUnmodifiableMap(
                        Map.Entry::getKey, entry -> entry.getValue().sum()));
    }
}
