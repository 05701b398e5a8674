package dev.holdfast.agent.runtime;

import dev.holdfast.config.report.ConfigWarning;
import java.util.List;

/**
 * The outcome of a configuration reload, which the daemon returns to {@code holdfast reload}.
 *
 * @param faults the error messages if the file was rejected and nothing changed; empty if it was applied
 * @param warnings the problems in the file that do not prevent its use
 */
public record ReloadResult(List<String> faults, List<ConfigWarning> warnings) {
    public ReloadResult {
        faults = List.copyOf(faults);
        warnings = List.copyOf(warnings);
    }
}
