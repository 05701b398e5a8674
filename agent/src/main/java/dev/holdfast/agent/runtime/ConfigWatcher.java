package dev.holdfast.agent.runtime;

import dev.holdfast.agent.runtime.schedule.Scheduler;
import dev.holdfast.config.loader.LoadedConfig;
import dev.holdfast.config.report.ConfigException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls the configuration file and validates it when it changes, so that operators learn about a broken edit
 * before it makes the next restart fail. It never applies a change; that takes an explicit reload.
 */
public final class ConfigWatcher {
    private static final Logger LOG = LoggerFactory.getLogger(ConfigWatcher.class);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    /** An unchanged file is revalidated after this many polls, because an include or a key file may have changed. */
    private static final int POLLS_PER_REVALIDATION = 15;

    private final ConfigSupplier source;
    /** Written under this object's lock, because a reload and the polling job may load the file at the same time. */
    private volatile Optional<String> fault = Optional.empty();

    // After start(), only the polling job uses these two fields.
    private long lastModified;
    private long unchangedPolls;

    public ConfigWatcher(ConfigSupplier source) {
        this.source = source;
    }

    /** Loads the configuration and records whether it is valid. */
    public synchronized LoadedConfig load() throws ConfigException {
        try {
            LoadedConfig loaded = source.load();
            fault = Optional.empty();
            return loaded;
        } catch (ConfigException e) {
            fault = Optional.of(e.faults().getFirst().location());
            throw e;
        }
    }

    /** Returns the location of the first error in the most recent load, or empty if that load succeeded. */
    public Optional<String> fault() {
        return fault;
    }

    /** Starts polling, unless the file is a pipe, which can be read only once. */
    public void start(Scheduler scheduler, Path file) {
        if (Files.isRegularFile(file)) {
            lastModified = file.toFile().lastModified();
            scheduler.every("config-watch", () -> POLL_INTERVAL, () -> poll(file));
        }
    }

    private void poll(Path file) {
        long modified = file.toFile().lastModified();
        if (modified != lastModified) {
            lastModified = modified;
            validate();
            return;
        }
        unchangedPolls++;
        if (unchangedPolls % POLLS_PER_REVALIDATION == 0) {
            validate();
        }
    }

    /** Loads the file only to update {@link #fault()}, and logs a warning when it turns from valid to invalid. */
    private synchronized void validate() {
        boolean wasValid = fault.isEmpty();
        try {
            load();
        } catch (ConfigException e) {
            if (wasValid) {
                LOG.warn(
                        "The configuration file on disk is invalid, so the agent would fail to restart: {}",
                        e.faults().getFirst().message());
            }
        }
    }
}
