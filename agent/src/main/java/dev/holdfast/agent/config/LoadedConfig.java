package dev.holdfast.agent.config;

import dev.holdfast.agent.config.ConfigHostChecks.Host;
import dev.holdfast.config.report.ConfigWarning;
import java.util.List;
import java.util.stream.Stream;

/**
 * A configuration that can be used.
 *
 * @param config the settings
 * @param warnings in file order; for a keepalived.conf, the most important first
 * @param positions where its keys were written
 */
public record LoadedConfig(HoldfastConfig config, List<ConfigWarning> warnings, KeyPositions positions) {
    public LoadedConfig {
        warnings = List.copyOf(warnings);
    }

    /** Returns the warnings about the file, and then those about what this host lacks. */
    public List<ConfigWarning> warningsOnThisHost() {
        return Stream.concat(warnings.stream(), ConfigHostChecks.of(this, Host.ofThisHost()).stream())
                .toList();
    }
}
