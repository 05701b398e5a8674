package dev.holdfast.agent.config;

import dev.holdfast.config.report.ConfigException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Knows whether the configuration on disk is valid, because the next start depends on it. It applies nothing. */
public final class ConfigWatch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ConfigWatch.class);
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    /** An unchanged file is read too, but less often: what it includes, or a key file, may have changed. */
    private static final int ROUNDS_PER_READ = 15;

    private final ConfigSupplier source;
    private volatile Optional<String> fault = Optional.empty();
    private @Nullable Thread thread;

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
    public void start(Path file, BooleanSupplier busy) {
        if (Files.isRegularFile(file)) {
            long modified = file.toFile().lastModified();
            thread = Thread.ofPlatform().daemon().name("config-watch").start(() -> watch(file, modified, busy));
        }
    }

    private void watch(Path file, long modifiedAtStart, BooleanSupplier busy) {
        long seen = modifiedAtStart;
        try {
            for (long round = 1; ; round++) {
                Thread.sleep(INTERVAL);
                long modified = file.toFile().lastModified();
                if (modified != seen || (round % ROUNDS_PER_READ == 0 && !busy.getAsBoolean())) {
                    seen = modified;
                    check();
                }
            }
        } catch (InterruptedException e) {
            // The agent stops.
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

    @Override
    public void close() {
        if (thread != null) {
            thread.interrupt();
        }
    }
}
