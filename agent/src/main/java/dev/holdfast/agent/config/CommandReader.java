package dev.holdfast.agent.config;

import dev.holdfast.config.text.ShellWords;
import java.util.List;

/** Reads commands. */
final class CommandReader {
    /** The accepted form of a command, for messages. */
    static final String ACCEPTED = "a list of words or one string, beginning with the absolute path of a program";

    /** The accepted form of a command in a list. */
    static final String ACCEPTED_ITEM =
            "a command: one string with its arguments, or a list of words, beginning with the absolute path of a program";

    /** The accepted form of a list of hooks. */
    static final String ACCEPTED_HOOKS = "a list of commands, each one string with its arguments or a list of words,"
            + " or { command = COMMAND, user = NAME, timeout = TIME }";

    private CommandReader() {}

    /** Splits one string as a shell would. */
    static Command parse(String text) {
        return ofWords(ShellWords.split(text));
    }

    /**
     * A command of these words.
     *
     * @throws NoProgramException if the first one is not an absolute path
     */
    static Command ofWords(List<String> words) {
        if (words.isEmpty()) {
            throw new NoProgramException("\"\"");
        }
        // A PATH search would depend on the environment in which the agent was started.
        if (!words.getFirst().startsWith("/") || words.getFirst().endsWith("/")) {
            throw new NoProgramException(words.getFirst().isEmpty() ? "\"\"" : words.getFirst());
        }
        if (words.stream().anyMatch(word -> word.indexOf('\0') >= 0)) {
            throw new IllegalArgumentException("a command must not contain a NUL character");
        }
        return new Command(words);
    }

    /** The first word is not the absolute path of a program. */
    static final class NoProgramException extends IllegalArgumentException {
        private static final long serialVersionUID = 1L;

        private final String program;

        NoProgramException(String program) {
            super("not an absolute path");
            this.program = program;
        }

        String program() {
            return program;
        }
    }
}
