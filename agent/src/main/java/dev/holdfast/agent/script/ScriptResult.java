package dev.holdfast.agent.script;

import java.time.Duration;
import java.util.List;

/** How one run of a script ended. */
public sealed interface ScriptResult {
    /** Whether the script exited with status 0. */
    default boolean success() {
        return false;
    }

    /** The result in a few words, without secrets. */
    String describe();

    /** The last lines that it wrote to stderr, each in at most {@link StderrTail#LONGEST_LINE} printable characters. */
    default List<String> errors() {
        return List.of();
    }

    /** The result for the log, including a failed script's last line on stderr. */
    default String explain() {
        return success() || errors().isEmpty() ? describe() : describe() + ": " + errors().getLast();
    }

    /**
     * The script exited before its timeout.
     *
     * @param status the exit status; 128 + N where signal N ended it
     * @param errors see {@link #errors}
     */
    record Exited(int status, List<String> errors) implements ScriptResult {
        @Override
        public boolean success() {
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

    /**
     * The script and its children were killed at the timeout.
     *
     * @param limit the time it was given
     * @param errors see {@link #errors}
     */
    record TimedOut(Duration limit, List<String> errors) implements ScriptResult {
        @Override
        public String describe() {
            return "killed after " + limit.toMillis() + " ms";
        }
    }

    /**
     * The script was not run: it forces a new Swarm cluster, or it would run as root and another user can change it.
     *
     * @param reason that it was not run, and why
     */
    record Unsafe(String reason) implements ScriptResult {
        @Override
        public String describe() {
            return reason;
        }
    }

    /**
     * The script could not be started.
     *
     * @param reason why not
     */
    record NotStarted(String reason) implements ScriptResult {
        @Override
        public String describe() {
            return "not started: " + reason;
        }
    }
}
