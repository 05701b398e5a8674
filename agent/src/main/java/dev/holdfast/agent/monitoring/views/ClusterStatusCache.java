package dev.holdfast.agent.monitoring.views;

import dev.holdfast.agent.monitoring.status.ClusterReport;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches the latest {@link ClusterReport}. The status page, the metrics, the log and the alerts share this
 * cache, so that they do not each poll the other hosts. Thread-safe.
 */
final class ClusterStatusCache {
    private final Supplier<Optional<ClusterReport>> source;
    private @Nullable ClusterReport latest;
    private long requestedNanos;

    /**
     * Creates an empty cache.
     *
     * @param source polls all hosts, which may take seconds; returns empty if this host's event loop does not
     *     respond
     */
    ClusterStatusCache(Supplier<Optional<ClusterReport>> source) {
        this.source = source;
    }

    /** Returns the cached status, without waiting for any host. */
    synchronized Optional<ClusterReport> latest() {
        return Optional.ofNullable(latest);
    }

    /** Returns the cached status if it is younger than {@code maxAge}, and otherwise asks the hosts. */
    Optional<ClusterReport> get(Duration maxAge) {
        long now;
        synchronized (this) {
            now = System.nanoTime();
            if (latest != null && now - requestedNanos < maxAge.toNanos()) {
                return Optional.of(latest);
            }
        }
        Optional<ClusterReport> fresh = source.get();
        fresh.ifPresent(report -> store(report, now));
        return fresh;
    }

    /** Stores the report, unless a concurrent poll that started later has already stored its own. */
    private synchronized void store(ClusterReport report, long requested) {
        if (latest == null || requested - requestedNanos > 0) {
            latest = report;
            requestedNanos = requested;
        }
    }
}
