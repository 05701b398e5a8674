package dev.holdfast.agent.failover.notify;

import dev.holdfast.config.NotifyConfig;
import dev.holdfast.config.script.Command;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Counts the results of notify hooks for each VRRP instance or sync group, which is identified by its
 * {@link NotifyEvent#subject}, and remembers the hooks whose last run failed. The status and the metrics read them
 * as {@link Totals}. This class is thread-safe.
 */
public final class HookCounters {
    private final Map<String, Long> succeeded = new ConcurrentHashMap<>();
    private final Map<String, Long> failed = new ConcurrentHashMap<>();
    private final Map<String, Long> dropped = new ConcurrentHashMap<>();

    /** Identifies a hook by its whole command, because several hooks may use the same interpreter. */
    private record Key(String subject, Command command) {
        Path program() {
            return command.program();
        }

        /** Returns whether the program is the given hook, or is in the given hook directory. */
        boolean belongsTo(Path hook) {
            return hook.equals(program()) || hook.equals(program().getParent());
        }

        /** Returns whether the configuration still has this command, or the directory that contains its program. */
        boolean isConfiguredIn(NotifyConfig config) {
            Path directory = program().getParent();
            return config.all()
                    .anyMatch(hook -> hook.command().equals(command)
                            || hook.command().program().equals(directory));
        }
    }

    private final Map<Key, Totals.Failing> failing = new ConcurrentHashMap<>();

    HookCounters() {}

    void recordSuccess(String subject, Command command) {
        succeeded.merge(subject, 1L, Long::sum);
        failing.remove(new Key(subject, command));
    }

    /**
     * Counts a failed run.
     *
     * @param failure the state and the error, such as "MASTER failed: exit status 1"
     */
    void recordFailure(String subject, Command command, String failure) {
        failed.merge(subject, 1L, Long::sum);
        failing.put(
                new Key(subject, command),
                new Totals.Failing(subject, "hook " + command.publicName() + " for " + failure));
    }

    void recordDrop(String subject) {
        dropped.merge(subject, 1L, Long::sum);
    }

    /**
     * Clears the failures that are obsolete after a hook directory has been listed successfully: an earlier failure to
     * list it, and the failures of programs that are no longer in it.
     *
     * @param programs the programs that the directory contains now
     */
    void forgetRemovedPrograms(String subject, Path directory, List<Path> programs) {
        failing.keySet()
                .removeIf(key ->
                        key.subject().equals(subject) && key.belongsTo(directory) && !programs.contains(key.program()));
    }

    /**
     * Returns the current totals. Failures of hooks that are no longer configured are cleared here instead of at the
     * reload, because a removed hook may still be running then, and fail later.
     */
    Totals totals(Map<String, NotifyConfig> hooks) {
        failing.keySet().removeIf(key -> !key.isConfiguredIn(hooks.getOrDefault(key.subject(), NotifyConfig.EMPTY)));
        return new Totals(
                Map.copyOf(succeeded), Map.copyOf(failed), Map.copyOf(dropped), List.copyOf(failing.values()));
    }

    /**
     * The hook results since the agent started. The maps are keyed by subject and omit zero counts.
     *
     * @param succeeded the runs that exited with status 0
     * @param failed the runs that exited with another status, timed out, or could not be started
     * @param dropped the runs that were killed or skipped because the queue was full
     * @param failing the hooks whose last run failed
     */
    public record Totals(
            Map<String, Long> succeeded, Map<String, Long> failed, Map<String, Long> dropped, List<Failing> failing) {
        /**
         * A hook whose last run failed.
         *
         * @param subject the name of the instance or sync group
         * @param text describes the hook, the state that triggered it, and the error
         */
        public record Failing(String subject, String text) {}
    }
}
