package dev.holdfast.config.loader;

import com.typesafe.config.ConfigList;
import com.typesafe.config.ConfigValue;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.script.Command;
import dev.holdfast.config.text.ShellWords;
import java.util.List;
import java.util.Optional;

/**
 * Converts a HOCON value into a {@link Command}, for {@link HoconSection}. Arguments may contain passwords, so
 * error messages show only the program.
 */
final class CommandReader {
    /** Describes a valid command in error messages. */
    static final String ACCEPTED = "a list of words or one string, beginning with the absolute path of a program";

    /** Describes a valid item of a command list in error messages. */
    static final String ACCEPTED_ITEM =
            "a command: one string with its arguments, or a list of words, beginning with the absolute path of a program";

    /** Describes a valid list of hooks in error messages. */
    static final String ACCEPTED_HOOKS = "a list of commands, each one string with its arguments or a list of words,"
            + " or { command = COMMAND, user = NAME, timeout = TIME }";

    private CommandReader() {}

    /**
     * Reads a list of words, or one string that is split by shell quoting rules.
     *
     * @param key the full key of the value, for error messages
     * @param accepted describes a valid value in error messages
     * @return the command; empty if the value is invalid, in which case a fault has been reported
     */
    static Optional<Command> read(ConfigReport report, String key, ConfigValue value, String accepted) {
        boolean isWordList = value instanceof ConfigList list && list.stream().noneMatch(HoconSection::isCompound);
        if (HoconSection.isCompound(value) && !isWordList) {
            report.addFault(FaultReason.WRONG_TYPE, key, HoconSection.render(value), accepted);
            return Optional.empty();
        }
        List<String> words;
        try {
            words = value instanceof ConfigList list
                    ? list.stream().map(HoconSection::text).toList()
                    : ShellWords.split(HoconSection.text(value));
        } catch (IllegalArgumentException e) {
            report.addFault(FaultReason.MALFORMED, key, accepted + "; " + e.getMessage());
            return Optional.empty();
        }
        String program = words.isEmpty() ? "" : words.getFirst();
        // Require an absolute path, because a PATH search would depend on the agent's environment.
        if (!program.startsWith("/") || program.endsWith("/")) {
            // A URL that was written here by mistake may contain a token.
            String displayValue = program.contains("://") ? ConfigFault.HIDDEN : program;
            report.addFault(FaultReason.MALFORMED, key, program.isEmpty() ? "\"\"" : displayValue, accepted);
            return Optional.empty();
        }
        if (words.stream().anyMatch(word -> word.indexOf('\0') >= 0)) {
            report.addFault(FaultReason.MALFORMED, key, accepted + "; a command must not contain a NUL character");
            return Optional.empty();
        }
        if (words.stream().anyMatch(ConfigFileReader::hasInvalidBytes)) {
            report.addFault(FaultReason.MALFORMED, key, HoconSection.ACCEPTED_ENCODING);
            return Optional.empty();
        }
        return Optional.of(new Command(words));
    }
}
