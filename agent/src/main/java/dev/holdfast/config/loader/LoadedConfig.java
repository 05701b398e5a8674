package dev.holdfast.config.loader;

import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.loader.ConfigHostChecks.Host;
import dev.holdfast.config.report.ConfigWarning;
import java.util.List;
import java.util.stream.Stream;

/**
 * The result of loading a valid configuration file.
 *
 * @param config the settings
 * @param warnings the problems that do not prevent its use, in file order; for a keepalived.conf, the most
 *     important come first
 * @param positions the file and line of each key
 */
public record LoadedConfig(HoldfastConfig config, List<ConfigWarning> warnings, KeyPositions positions) {
    public LoadedConfig {
        warnings = List.copyOf(warnings);
    }

    /** Returns {@link #warnings()}, followed by the results of {@link ConfigHostChecks} for the local host. */
    public List<ConfigWarning> warningsOnThisHost() {
        return Stream.concat(warnings.stream(), ConfigHostChecks.run(this, Host.ofThisHost()).stream())
                .toList();
    }
}
