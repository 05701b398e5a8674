package dev.holdfast.config.report;

import java.util.List;
import java.util.stream.Collectors;

/**
 * Thrown when a configuration is unreadable or invalid. It carries all errors that were found, and its message
 * has one line for each.
 */
public final class ConfigException extends Exception {
    private static final long serialVersionUID = 1L;

    private final transient List<ConfigFault> faults;
    private final transient List<ConfigWarning> warnings;

    /** Creates an exception for one or more faults, given in file order. */
    public ConfigException(List<ConfigFault> faults) {
        this(faults, List.of());
    }

    /** Creates an exception that also carries the warnings, because a warning often explains the cause of a fault. */
    public ConfigException(List<ConfigFault> faults, List<ConfigWarning> warnings) {
        super(faults.stream().map(ConfigFault::message).collect(Collectors.joining("\n")));
        this.faults = List.copyOf(faults);
        this.warnings = List.copyOf(warnings);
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
