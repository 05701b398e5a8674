package dev.holdfast.agent.notify;

import dev.holdfast.agent.config.Command;
import dev.holdfast.agent.config.NotifyConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Counts hook results by instance. */
public final class HookCounters {
    private final Map<String, Long> succeeded = new ConcurrentHashMap<>();
    private final Map<String, Long> failed = new ConcurrentHashMap<>();
    private final Map<String, Long> dropped = new ConcurrentHashMap<>();

    /** By the whole command, because several hooks may have the same interpreter. */
    private record Key(String instance, Command command) {
        Path program() {
            return command.program();
        }

        /** Whether the program is this hook, or is in this hook directory. */
        boolean belongsTo(Path hook) {
            return hook.equals(program()) || hook.equals(program().getParent());
        }
    }

    private final Map<Key, Totals.Failing> failing = new ConcurrentHashMap<>();

    HookCounters() {}

    void succeeded(String instance, Command command) {
        succeeded.merge(instance, 1L, Long::sum);
        failing.remove(new Key(instance, command));
    }

    void failed(String instance, Command command, String why) {
        failed.merge(instance, 1L, Long::sum);
        failing.put(
                new Key(instance, command), new Totals.Failing(instance, "hook " + command.program() + " for " + why));
    }

    void dropped(String instance) {
        dropped.merge(instance, 1L, Long::sum);
    }

    /** After a successful listing, forgets the failures of the directory and of programs that left it. */
    void forgetRemovedPrograms(String instance, Path directory, List<Path> programs) {
        failing.keySet()
                .removeIf(key -> key.instance().equals(instance)
                        && key.belongsTo(directory)
                        && !programs.contains(key.program()));
    }

    /** Drops the failures of removed hooks here and not at the reload, because such a hook may still fail after it. */
    Totals totals(Map<String, NotifyConfig> hooks) {
        failing.keySet()
                .removeIf(key -> hooks.getOrDefault(key.instance(), NotifyConfig.NONE)
                        .all()
                        .noneMatch(hook -> key.command().equals(hook.command())
                                || hook.command().program().equals(key.program().getParent())));
        return new Totals(
                Map.copyOf(succeeded), Map.copyOf(failed), Map.copyOf(dropped), List.copyOf(failing.values()));
    }

    /**
     * How many hooks ran since the start, by instance; an instance without any is absent.
     *
     * @param succeeded ended with status 0
     * @param failed ended otherwise, were killed at their time limit, or could not be started
     * @param dropped stopped or never started because the queue was full
     * @param failing the hooks whose last run failed
     */
    public record Totals(
            Map<String, Long> succeeded, Map<String, Long> failed, Map<String, Long> dropped, List<Failing> failing) {
        /**
         * A hook that failed.
         *
         * @param subject the instance, or the group
         * @param text which hook, for which state, and why
         */
        public record Failing(String subject, String text) {}
    }
}
