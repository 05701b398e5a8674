package dev.holdfast.agent.config;

import com.typesafe.config.ConfigList;
import com.typesafe.config.ConfigValue;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.text.ShellWords;
import java.util.List;
import java.util.Optional;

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

    /** Reads a list of words, or one string that is split as a shell splits it; empty, and reported, if it is wrong. */
    static Optional<Command> read(ConfigReport report, String key, ConfigValue value, String accepted) {
        boolean isList = value instanceof ConfigList list && list.stream().noneMatch(HoconSection::isCompound);
        if (HoconSection.isCompound(value) && !isList) {
            report.fault(FaultReason.WRONG_TYPE, key, HoconSection.render(value), accepted);
            return Optional.empty();
        }
        List<String> words;
        try {
            words = value instanceof ConfigList list
                    ? list.stream().map(HoconSection::text).toList()
                    : ShellWords.split(HoconSection.text(value));
        } catch (IllegalArgumentException e) {
            report.fault(FaultReason.MALFORMED, key, "", accepted + "; " + e.getMessage());
            return Optional.empty();
        }
        String program = words.isEmpty() ? "" : words.getFirst();
        // A PATH search would depend on the environment in which the agent was started.
        if (!program.startsWith("/") || program.endsWith("/")) {
            // Show only the program: the arguments may contain a password.
            String shown = program.contains("://") ? ConfigFault.HIDDEN : program;
            report.fault(FaultReason.MALFORMED, key, program.isEmpty() ? "\"\"" : shown, accepted);
            return Optional.empty();
        }
        if (words.stream().anyMatch(word -> word.indexOf('\0') >= 0)) {
            report.fault(FaultReason.MALFORMED, key, "", accepted + "; a command must not contain a NUL character");
            return Optional.empty();
        }
        return Optional.of(new Command(words));
    }
}
