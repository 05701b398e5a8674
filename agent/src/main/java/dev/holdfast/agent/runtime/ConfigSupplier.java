package dev.holdfast.agent.runtime;

import dev.holdfast.config.loader.LoadedConfig;
import dev.holdfast.config.report.ConfigException;

/** Supplies the daemon's configuration, at startup and again on each reload. */
@FunctionalInterface
public interface ConfigSupplier {
    /**
     * Reads the current content of the configuration file.
     *
     * @throws ConfigException if the file is unreadable or invalid; it lists all errors
     */
    LoadedConfig load() throws ConfigException;
}
