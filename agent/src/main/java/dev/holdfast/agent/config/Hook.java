package dev.holdfast.agent.config;

import java.time.Duration;
import java.util.Optional;

/**
 * A program that transitions start, or a directory of such programs.
 *
 * @param command what is run; a hook for any state gets the event's arguments as well
 * @param user who runs it; empty: the agent's own user
 * @param timeout when it is killed with its children, 1 s..1 d; empty: never
 * @param writers who else may be able to change it if it runs as root
 */
public record Hook(Command command, Optional<String> user, Optional<Duration> timeout, ScriptWritePolicy writers) {
    /** Creates a hook that runs as the agent's user, without a timeout. */
    public static Hook of(String... argv) {
        return of(Command.of(argv));
    }

    /** The same for a command. */
    public static Hook of(Command command) {
        return new Hook(command, Optional.empty(), Optional.empty(), ScriptWritePolicy.GROUP);
    }
}
