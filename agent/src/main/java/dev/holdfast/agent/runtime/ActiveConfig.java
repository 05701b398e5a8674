package dev.holdfast.agent.runtime;

import dev.holdfast.agent.runtime.log.LogRateLimiter;
import dev.holdfast.agent.runtime.log.LogSetup;
import dev.holdfast.agent.runtime.schedule.Scheduler;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.loader.ConfigHostChecks;
import dev.holdfast.config.loader.ConfigHostChecks.Host;
import dev.holdfast.config.loader.LoadedConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigWarning;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The configuration that the agent runs with, and what is known to be wrong with its file. Only the agent's life cycle
 * changes it. Any thread may read it, and reading never blocks.
 */
public final class ActiveConfig implements Supplier<HoldfastConfig> {
    private static final Logger LOG = LoggerFactory.getLogger(ActiveConfig.class);

    private final ConfigWatcher watcher;
    private final AtomicLong reloads = new AtomicLong();
    private final AtomicLong reloadsRefused = new AtomicLong();
    private volatile LoadedConfig loaded;
    /** Whether the last valid file could not be applied on this host. */
    private volatile boolean inapplicable;
    /** The result of {@link #startHostChecks}. Each reload replaces the future, so a slow earlier run has no effect. */
    private volatile CompletableFuture<List<ConfigWarning>> hostWarnings = new CompletableFuture<>();

    /** Loads the first configuration, and sets up logging from it. */
    public ActiveConfig(ConfigSupplier source) throws ConfigException {
        watcher = new ConfigWatcher(source);
        loaded = source.load();
        LogSetup.apply(get().log(), file());
        logWarnings(loaded.warnings());
    }

    @Override
    public HoldfastConfig get() {
        return loaded.config();
    }

    public Path file() {
        return Path.of(loaded.positions().file());
    }

    /** Starts to check the configuration against this host, and to watch its file for invalid edits. */
    public void startChecks(Scheduler scheduler) {
        startHostChecks(loaded);
        watcher.start(scheduler, file());
    }

    /** Reads the file for a reload. The caller then calls either {@link #accept} or one of the reject methods. */
    public LoadedConfig readFile() throws ConfigException {
        LoadedConfig next = watcher.load();
        logWarnings(next.warnings());
        return next;
    }

    /** Makes a reloaded configuration the active one. */
    public void accept(LoadedConfig next) {
        loaded = next;
        inapplicable = false;
        reloads.incrementAndGet();
        LogSetup.apply(get().log(), file());
        startHostChecks(next);
    }

    /** Logs and counts a reload of an invalid file. */
    public ReloadResult rejectInvalid(ConfigException e) {
        reloadsRefused.incrementAndGet();
        logWarnings(e.warnings());
        List<String> faults = e.messages();
        faults.forEach(fault -> LOG.error(LogRateLimiter.ALWAYS, "{}", fault));
        LOG.error(
                "Reload failed: the new configuration is invalid (errors: {}); keeping the previous configuration",
                e.faults().size());
        return new ReloadResult(faults, e.warnings());
    }

    /** Logs and counts a reload of a configuration that is valid, but that cannot be applied on this host. */
    public ReloadResult rejectInapplicable(Exception reason) {
        String message = String.valueOf(reason.getMessage());
        reloadsRefused.incrementAndGet();
        inapplicable = true;
        LOG.error(
                "Reload failed: the new configuration cannot be applied: {}; keeping the previous configuration",
                message);
        return new ReloadResult(List.of(message), List.of());
    }

    /** Returns the warnings about the active configuration, including those of the host checks that have finished. */
    public List<ConfigWarning> warnings() {
        return Stream.concat(loaded.warnings().stream(), hostWarnings.getNow(List.of()).stream())
                .toList();
    }

    /** Returns the location of the error if the file on disk is invalid, or its path if it could not be applied. */
    public Optional<String> errorLocation() {
        return watcher.fault().or(() -> inapplicable ? Optional.of(file().toString()) : Optional.empty());
    }

    public long reloads() {
        return reloads.get();
    }

    public long reloadsRefused() {
        return reloadsRefused.get();
    }

    /** Checks in the background that the scripts and other resources named in the configuration are usable. */
    private void startHostChecks(LoadedConfig checked) {
        CompletableFuture<List<ConfigWarning>> result = new CompletableFuture<>();
        hostWarnings = result;
        Thread.ofPlatform().daemon().name("host-checks").start(() -> {
            List<ConfigWarning> warnings = ConfigHostChecks.permanentWarnings(checked, Host.ofThisHost());
            warnings.forEach(warning -> LOG.warn("{}", warning.message()));
            result.complete(warnings);
        });
    }

    private static void logWarnings(List<ConfigWarning> warnings) {
        for (ConfigWarning warning : warnings) {
            LOG.warn(LogRateLimiter.ALWAYS, "{}", warning.message());
        }
    }
}
