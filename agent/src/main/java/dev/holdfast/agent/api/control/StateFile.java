package dev.holdfast.agent.api.control;

import dev.holdfast.config.InstanceConfig;
import dev.holdfast.config.VrrpConfig;
import dev.holdfast.swarm.host.AtomicFile;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains the file {@code state} in the run directory, from which shell scripts read the current VRRP states.
 * A background thread replaces the file atomically after each change and retries failed writes, so
 * {@link #markChanged} never blocks.
 */
public final class StateFile implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(StateFile.class);

    private final Path file;
    private final Supplier<String> content;
    private final Duration retryInterval;
    /** Has a permit for each change that is not written yet. One write covers all of them. */
    private final Semaphore changes = new Semaphore(0);

    private final Thread writer;
    private volatile boolean closed;

    /** Only the writer thread uses this field. */
    private boolean lastWriteFailed;

    /** Starts the writer thread, which calls {@code content} for each write. */
    public StateFile(Path runDir, Supplier<String> content) {
        this(runDir, content, Duration.ofSeconds(5));
    }

    StateFile(Path runDir, Supplier<String> content, Duration retryInterval) {
        this.file = runDir.resolve("state");
        this.content = content;
        this.retryInterval = retryInterval;
        this.writer = Thread.ofVirtual().name("state-file").start(this::writeLoop);
    }

    /**
     * Returns the file's text: a line such as {@code INSTANCE VI_1 MASTER 100} for each instance, then one for each
     * sync group. Groups have no priority, so their lines end in 0.
     */
    public static String format(
            VrrpConfig config,
            Function<InstanceSpec, VrrpState> state,
            ToIntFunction<InstanceSpec> priority,
            Function<String, VrrpState> groupState) {
        Stream<String> instances = config.instances().stream()
                .map(InstanceConfig::spec)
                .map(spec ->
                        "INSTANCE " + spec.name() + " " + state.apply(spec) + " " + priority.applyAsInt(spec) + "\n");
        Stream<String> groups = config.groups().stream()
                .map(group -> "GROUP " + group.name() + " " + groupState.apply(group.name()) + " 0\n");
        return Stream.concat(instances, groups).collect(Collectors.joining());
    }

    /** Signals that the content may have changed. */
    public void markChanged() {
        changes.release();
    }

    /** Writes any pending change and stops the writer thread, waiting at most one second. */
    @Override
    public void close() {
        closed = true;
        changes.release();
        try {
            writer.join(Duration.ofSeconds(1));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Writes the file immediately and then after each change, until this is closed and no change is pending. */
    private void writeLoop() {
        writePendingChanges();
        while (!closed || changes.availablePermits() > 0) {
            try {
                awaitChangeOrRetry();
            } catch (InterruptedException e) {
                return;
            }
            writePendingChanges();
        }
    }

    private void awaitChangeOrRetry() throws InterruptedException {
        if (lastWriteFailed) {
            boolean _ = changes.tryAcquire(retryInterval.toNanos(), TimeUnit.NANOSECONDS);
        } else {
            changes.acquire();
        }
    }

    private void writePendingChanges() {
        changes.drainPermits();
        try {
            AtomicFile.write(file, content.get().getBytes(StandardCharsets.UTF_8), AtomicFile.Mode.PUBLIC_VOLATILE);
            if (lastWriteFailed) {
                LOG.info("{} is writable again", file);
            }
            lastWriteFailed = false;
        } catch (IOException e) {
            // Warn once, not on every retry.
            if (!lastWriteFailed) {
                LOG.warn("Cannot write {}, so it is out of date: {}", file, RunDir.describeError(e));
            }
            lastWriteFailed = true;
        }
    }
}
