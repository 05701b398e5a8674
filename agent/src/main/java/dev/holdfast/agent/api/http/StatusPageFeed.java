package dev.holdfast.agent.api.http;

import dev.holdfast.agent.api.http.ServerSentEvents.Feed;
import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport.Agent;
import dev.holdfast.agent.monitoring.status.format.ReportCodec;
import dev.holdfast.agent.runtime.schedule.Scheduler;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the status of all agents to the web status page, as numbered versions that clients wait for. The feed
 * polls only while clients are reading, and publishes a version when the content has changed.
 *
 * <p>This object's lock guards all non-final fields, and clients wait on it. It is never held during a poll.
 */
public final class StatusPageFeed implements Feed, AutoCloseable {
    /** How often the status is polled. VRRP transitions also trigger an update. */
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    /** Updates continue for this long after the last request. */
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(15);

    private final Supplier<Optional<ClusterReport>> reports;
    private final Supplier<List<Event>> history;
    private final Scheduler.Job job;

    /** False while the feed is idle. */
    private boolean polling;

    /** The {@link System#nanoTime} after which the feed becomes idle. Each call of {@link #next} resets it. */
    private long activeUntilNanos;

    private boolean closed;

    /** Null from each start of polling until the first version is published. */
    private @Nullable Version latest;

    /** The checksum of the latest version, without its timestamp. */
    private @Nullable String latestChecksum;

    /** The report and the events that were last serialized as JSON. */
    private List<?> latestContent = List.of();

    /** Never reset, so that version numbers keep increasing across idle periods. */
    private long lastVersionNumber = BEFORE_FIRST_VERSION;

    /**
     * Creates an idle feed.
     *
     * @param reports polls all hosts; empty if this host's event loop does not respond
     */
    public StatusPageFeed(
            Supplier<Optional<ClusterReport>> reports, Supplier<List<Event>> history, Scheduler scheduler) {
        this.reports = reports;
        this.history = history;
        job = scheduler.every("page", () -> isPolling() ? POLL_INTERVAL : Scheduler.UNTIL_WOKEN, this::poll);
    }

    @Override
    public synchronized Optional<Version> next(long afterVersion, Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        activeUntilNanos = System.nanoTime() + timeout.plus(IDLE_TIMEOUT).toNanos();
        startPollingIfIdle();
        while (latest == null || latest.number() <= afterVersion) {
            long remaining = deadline - System.nanoTime();
            if (remaining <= 0 || closed) {
                return Optional.empty();
            }
            // Round up, because wait(0) would wait forever.
            wait(TimeUnit.NANOSECONDS.toMillis(remaining) + 1);
        }
        return Optional.of(latest);
    }

    /** Triggers an update for all clients. Never blocks; may be called on the event loop. */
    public void refresh() {
        job.wake();
    }

    @Override
    public synchronized void close() {
        closed = true;
        notifyAll();
    }

    private void startPollingIfIdle() {
        if (!polling && !closed) {
            polling = true;
            latest = null;
            latestChecksum = null;
            job.wake();
        }
    }

    /** Returns whether to keep polling. Makes the feed idle if it is closed, or if no client has asked for a while. */
    private synchronized boolean isPolling() {
        polling &= !closed && System.nanoTime() - activeUntilNanos <= 0;
        return polling;
    }

    private void poll() {
        if (isPolling()) {
            // If this host's event loop does not respond, publish a report that lists this host without a status.
            ClusterReport report = reports.get()
                    .orElseGet(() -> ClusterReport.of(List.of(Agent.local(Optional.empty())), Instant.now()));
            List<Event> events = history.get();
            if (rememberIfNew(List.of(report, events))) {
                publishIfChanged(ReportCodec.writeForPage(report, events));
            }
        }
    }

    /** Remembers the content, and returns whether it needs to be serialized because it is new. */
    private synchronized boolean rememberIfNew(List<?> content) {
        boolean isNew = latest == null || !content.equals(latestContent);
        latestContent = content;
        return isNew;
    }

    /** Publishes a new version and wakes the waiting clients, unless only the timestamp has changed. */
    private synchronized void publishIfChanged(ReportCodec.PageJson page) {
        if (!page.checksum().equals(latestChecksum)) {
            latestChecksum = page.checksum();
            lastVersionNumber++;
            latest = new Version(lastVersionNumber, page.json());
            notifyAll();
        }
    }
}
