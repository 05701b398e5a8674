package dev.holdfast.config.report;

import java.util.List;
import java.util.stream.Stream;

/**
 * Thrown when a configuration is unreadable or invalid. It carries all errors that were found, and its message
 * consists of their {@link #messages}.
 */
public final class ConfigException extends Exception {
    private static final long serialVersionUID = 1L;
    private static final int MAX_MESSAGES = 50;

    private final transient List<ConfigFault> faults;
    private final transient List<ConfigWarning> warnings;

    /** Creates an exception for one or more faults, given in file order. */
    public ConfigException(List<ConfigFault> faults) {
        this(faults, List.of());
    }

    /** Creates an exception that also carries the warnings, because a warning often explains the cause of a fault. */
    public ConfigException(List<ConfigFault> faults, List<ConfigWarning> warnings) {
        super(String.join("\n", describe(faults)));
        this.faults = List.copyOf(faults);
        this.warnings = List.copyOf(warnings);
    }

    /** Returns a line for each error. If there are very many, the last line counts the rest. */
    public List<String> messages() {
        return describe(faults);
    }

    private static List<String> describe(List<ConfigFault> faults) {
        Stream<String> rest = faults.size() > MAX_MESSAGES
                ? Stream.of("only the first " + MAX_MESSAGES + " of " + faults.size() + " errors are shown")
                : Stream.empty();
        return Stream.concat(faults.stream().limit(MAX_MESSAGES).map(ConfigFault::message), rest)
                .toList();
    }

    /** Returns all errors, in file order. */
    public List<ConfigFault> faults() {
        return faults;
    }

    /** Returns the warnings that were found along with the errors. */
    public List<ConfigWarning> warnings() {
        return warnings;
    }
}
