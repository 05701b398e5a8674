package dev.holdfast.agent.config;

import dev.holdfast.config.report.ConfigException;

/** Reads the configuration at the start and at each reload. */
@FunctionalInterface
public interface ConfigSupplier {
    /**
     * Reads the file as it is now.
     *
     * @throws ConfigException with every fault if it can't be used
     */
    LoadedConfig load() throws ConfigException;
}
