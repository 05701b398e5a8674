package dev.holdfast.agent.config;

import dev.holdfast.config.report.ConfigWarning;
import java.util.List;

/**
 * How a reload ended.
 *
 * @param faults why nothing was changed; empty if the file is in use now
 * @param warnings about the file
 */
public record ReloadResult(List<String> faults, List<ConfigWarning> warnings) {
    /** Copies the lists. */
    public ReloadResult {
        faults = List.copyOf(faults);
        warnings = List.copyOf(warnings);
    }
}
