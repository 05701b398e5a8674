package dev.holdfast.agent.views;

import dev.holdfast.agent.status.ClusterReport;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The latest status of the cluster. Page, metrics, log and alerts share it, so their polls of the other hosts do not add up. */
final class ClusterStatusCache {
    private final Supplier<Optional<ClusterReport>> source;
    private @Nullable ClusterReport latest;
    private long requestedNanos;

    /** @param source asks all hosts, which may take seconds; empty if this host's event loop does not answer */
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

    private synchronized void store(ClusterReport report, long requested) {
        if (latest == null || requested - requestedNanos > 0) {
            latest = report;
            requestedNanos = requested;
        }
    }
}
