package dev.holdfast.config;

import dev.holdfast.config.script.Command;
import dev.holdfast.config.script.UnsafeScriptPath.ScriptWritePolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The hooks of a VRRP instance or sync group: commands that run when its state changes, like keepalived's notify
 * scripts. The hooks of the new state start first, followed by the {@code any} hooks.
 *
 * @param any the hooks for every transition
 * @param master the hooks for entering MASTER
 * @param backup the hooks for entering BACKUP
 * @param fault the hooks for entering FAULT
 * @param stop the hooks for stopping the instance
 * @param maxWait how long after its transition a hook waits for the previous hook before both run
 *     concurrently
 * @param rivalGone the hooks that run on a MASTER after a second MASTER has stepped down
 */
public record NotifyConfig(
        List<Hook> any,
        List<Hook> master,
        List<Hook> backup,
        List<Hook> fault,
        List<Hook> stop,
        Duration maxWait,
        List<Hook> rivalGone) {
    /** The {@link #maxWait()} of {@link #EMPTY}. It equals the default in reference.conf. */
    public static final Duration DEFAULT_WAIT = Duration.ofSeconds(2);

    /** The configuration without any hooks. */
    public static final NotifyConfig EMPTY = new NotifyConfig(
            /* any= */ List.of(),
            /* master= */ List.of(),
            /* backup= */ List.of(),
            /* fault= */ List.of(),
            /* stop= */ List.of(),
            DEFAULT_WAIT,
            /* rivalGone= */ List.of());

    public NotifyConfig {
        any = List.copyOf(any);
        master = List.copyOf(master);
        backup = List.copyOf(backup);
        fault = List.copyOf(fault);
        stop = List.copyOf(stop);
        rivalGone = List.copyOf(rivalGone);
    }

    /** Returns the hooks of all events. */
    public Stream<Hook> all() {
        return Stream.of(any, master, backup, fault, stop, rivalGone).flatMap(List::stream);
    }

    /**
     * One hook: a program, or a directory of programs.
     *
     * @param command the command line; an {@code any} hook also gets arguments that describe the transition
     * @param user the user to run as; empty for the agent's own user
     * @param timeout the time after which the hook and its children are killed; empty for no limit
     * @param writers who may have write access to the program if it runs as root
     */
    public record Hook(Command command, Optional<String> user, Optional<Duration> timeout, ScriptWritePolicy writers) {
        private static final Pattern IGNORED_FILE =
                Pattern.compile("^\\.|~$|\\.(?:bak|dpkg-\\w+|rpm(?:new|orig|save)|swp)$");

        /**
         * Returns the executables of a directory sorted by name, without hidden files and without the backup files of
         * editors and package managers.
         */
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
