package dev.holdfast.agent.notify;

import dev.holdfast.agent.config.NotifyConfig;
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

    private record Key(String instance, Path program) {
        /** Whether the program is this hook, or is in this hook directory. */
        boolean belongsTo(Path hook) {
            return hook.equals(program) || hook.equals(program.getParent());
        }
    }

    private final Map<Key, NotifyTotals.Failing> failing = new ConcurrentHashMap<>();

    void succeeded(String instance, Path program) {
        increment(succeeded, instance);
        failing.remove(new Key(instance, program));
    }

    void failed(String instance, Path program, String why) {
        increment(failed, instance);
        failing.put(new Key(instance, program), new NotifyTotals.Failing(instance, "hook " + program + " for " + why));
    }

    void dropped(String instance) {
        increment(dropped, instance);
    }

    /** Forgets the failures of a directory that could be listed, and of the programs that are no longer in it. */
    void listed(String instance, Path directory, List<Path> programs) {
        failing.keySet()
                .removeIf(key -> key.instance().equals(instance)
                        && key.belongsTo(directory)
                        && !programs.contains(key.program()));
    }

    /** Drops the failures of removed hooks here and not at the reload, because such a hook may still fail after it. */
    NotifyTotals totals(Map<String, NotifyConfig> hooks) {
        failing.keySet()
                .removeIf(key -> hooks.getOrDefault(key.instance(), NotifyConfig.NONE)
                        .all()
                        .noneMatch(hook -> key.belongsTo(hook.command().program())));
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
