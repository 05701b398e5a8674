package dev.holdfast.agent.config;

import dev.holdfast.agent.config.UnsafeScriptPath.ScriptWritePolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The hooks of an instance. On a transition those of the new state start first, then those for any state.
 *
 * @param any started on every transition
 * @param master started on becoming MASTER
 * @param backup started on becoming BACKUP
 * @param fault started on entering FAULT
 * @param stop started when the instance is stopped
 * @param longestWait how long after its transition a hook waits for the previous hook, 0..1 h; then both run
 * @param priorityChanges whether the FIFO also reports changes of the effective priority
 * @param rivalGone started on a MASTER after another MASTER has given way
 */
public record NotifyConfig(
        List<Hook> any,
        List<Hook> master,
        List<Hook> backup,
        List<Hook> fault,
        List<Hook> stop,
        Duration longestWait,
        boolean priorityChanges,
        List<Hook> rivalGone) {
    /** Long enough for a hook that starts or stops a service, and short enough for an urgent next hook. */
    public static final Duration DEFAULT_WAIT = Duration.ofSeconds(2);

    /** Starts nothing. */
    public static final NotifyConfig NONE =
            new NotifyConfig(List.of(), List.of(), List.of(), List.of(), List.of(), DEFAULT_WAIT, false, List.of());

    public NotifyConfig {
        any = List.copyOf(any);
        master = List.copyOf(master);
        backup = List.copyOf(backup);
        fault = List.copyOf(fault);
        stop = List.copyOf(stop);
        rivalGone = List.copyOf(rivalGone);
    }

    /** Returns a copy that does or does not report priority changes. */
    public NotifyConfig withPriorityChanges(boolean enabled) {
        return new NotifyConfig(any, master, backup, fault, stop, longestWait, enabled, rivalGone);
    }

    public Stream<Hook> all() {
        return Stream.of(any, master, backup, fault, stop, rivalGone).flatMap(List::stream);
    }

    /**
     * A program that transitions start, or a directory of such programs.
     *
     * @param command what is run; a hook for any state gets the event's arguments as well
     * @param user who runs it; empty: the agent's own user
     * @param timeout when it is killed with its children, 1 s..1 d; empty: never
     * @param writers who may have write access to it if it runs as root
     */
    public record Hook(Command command, Optional<String> user, Optional<Duration> timeout, ScriptWritePolicy writers) {
        private static final Pattern IGNORED_FILE =
                Pattern.compile("^\\.|~$|\\.(?:bak|dpkg-\\w+|rpm(?:new|orig|save)|swp)$");

        /** Returns the programs of a directory sorted by name, without hidden files and backups of editors or package managers. */
        public static List<Path> programsIn(Path directory) throws IOException {
            try (Stream<Path> files = Files.list(directory)) {
                return files.filter(Files::isRegularFile)
                        .filter(Files::isExecutable)
                        .filter(file -> !IGNORED_FILE
                                .matcher(file.getFileName().toString())
                                .find())
                        .sorted()
                        .toList();
            }
        }
    }
}
