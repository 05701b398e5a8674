package dev.holdfast.config.report;

import java.util.List;
import java.util.stream.Collectors;

/** A configuration that can't be used, with everything that is wrong with it. */
public final class ConfigException extends Exception {
    private static final long serialVersionUID = 1L;

    private final transient List<ConfigFault> faults;
    private final transient List<ConfigWarning> warnings;

    /** @param faults at least one, in the order of the file */
    public ConfigException(List<ConfigFault> faults) {
        this(faults, List.of());
    }

    /**
     * Includes the warnings, because one of them often shows the cause of a fault.
     *
     * @param faults at least one, in the order of the file
     * @param warnings in the order of the file
     */
    public ConfigException(List<ConfigFault> faults, List<ConfigWarning> warnings) {
        super(faults.stream().map(ConfigFault::message).collect(Collectors.joining("\n")));
        this.faults = List.copyOf(faults);
        this.warnings = List.copyOf(warnings);
    }

    /** All faults, in the order of the file. */
    public List<ConfigFault> faults() {
        return faults;
    }

    /** All warnings, in the order of the file. */
    public List<ConfigWarning> warnings() {
        return warnings;
    }
}
