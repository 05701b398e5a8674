package dev.holdfast.agent.config;

import dev.holdfast.agent.schedule.Scheduler;
import dev.holdfast.config.report.ConfigException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Knows whether the configuration on disk is valid, because the next start depends on it. It applies nothing. */
public final class ConfigWatch {
    private static final Logger LOG = LoggerFactory.getLogger(ConfigWatch.class);
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    /** An unchanged file is read too, but less often: what it includes, or a key file, may have changed. */
    private static final int ROUNDS_PER_READ = 15;

    private final ConfigSupplier source;
    private volatile Optional<String> fault = Optional.empty();
    private long lastModified;
    private long rounds;

    public ConfigWatch(ConfigSupplier source) {
        this.source = source;
    }

    /** Reads the configuration now. */
    public synchronized LoadedConfig load() throws ConfigException {
        try {
            LoadedConfig loaded = source.load();
            fault = Optional.empty();
            return loaded;
        } catch (ConfigException e) {
            fault = Optional.of(e.faults().getFirst().message());
            throw e;
        }
    }

    /** The first fault that the last reading found. */
    public Optional<String> fault() {
        return fault;
    }

    /**
     * Starts watching, unless the file is a pipe, which can be read only once.
     *
     * @param busy whether there are so many adverts that the garbage of a needless reading could delay them
     */
    public void start(Scheduler scheduler, Path file, BooleanSupplier busy) {
        if (Files.isRegularFile(file)) {
            lastModified = file.toFile().lastModified();
            scheduler.every("config-watch", () -> INTERVAL, () -> poll(file, busy));
        }
    }

    private void poll(Path file, BooleanSupplier busy) {
        long modified = file.toFile().lastModified();
        if (modified != lastModified || (++rounds % ROUNDS_PER_READ == 0 && !busy.getAsBoolean())) {
            lastModified = modified;
            check();
        }
    }

    private synchronized void check() {
        boolean wasValid = fault.isEmpty();
        try {
            load();
        } catch (ConfigException e) {
            if (wasValid) {
                LOG.warn("The configuration on disk is wrong, so the next start would fail: {}", fault.orElse(""));
            }
        }
    }
}
