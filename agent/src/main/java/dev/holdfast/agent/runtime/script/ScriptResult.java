package dev.holdfast.agent.runtime.script;

import java.time.Duration;
import java.util.List;

/** The outcome of running a script with {@link ScriptRunner}. */
public sealed interface ScriptResult {
    /** Returns whether the script exited with status 0. */
    default boolean isSuccess() {
        return false;
    }

    /** Returns a short description for the public status. It omits the script's output, which may contain secrets. */
    String describe();

    /** Returns the last lines of the script's stderr, sanitized and truncated by {@link StderrTail}. */
    default List<String> stderrLines() {
        return List.of();
    }

    /** Returns a description for the log only, which includes the last line of a failed script's stderr. */
    default String describeWithStderr() {
        return isSuccess() || stderrLines().isEmpty()
                ? describe()
                : describe() + ": " + stderrLines().getLast();
    }

    /**
     * The script exited before its timeout.
     *
     * @param status the exit status, or 128 + N if signal N killed the script
     */
    record Exited(int status, List<String> stderrLines) implements ScriptResult {
        @Override
        public boolean isSuccess() {
            return status == 0;
        }

        @Override
        public String describe() {
            return switch (status) {
                case 126 -> "exit status 126 (not executable)";
                case 127 -> "exit status 127 (command not found)";
                default -> "exit status " + status;
            };
        }
    }

    /** The script and its children were killed at the timeout. */
    record TimedOut(Duration timeout, List<String> stderrLines) implements ScriptResult {
        @Override
        public String describe() {
            return "killed after " + timeout.toMillis() + " ms";
        }
    }

    /**
     * The script was not run, because it runs {@code docker swarm init --force-new-cluster}, or because it would run
     * as root although another user can modify it.
     *
     * @param reason the complete message for the user
     */
    record Unsafe(String reason) implements ScriptResult {
        @Override
        public String describe() {
            return reason;
        }
    }

    /** The script could not be started, for example because the program or its user does not exist. */
    record NotStarted(String reason) implements ScriptResult {
        @Override
        public String describe() {
            return "not started: " + reason;
        }
    }
}
