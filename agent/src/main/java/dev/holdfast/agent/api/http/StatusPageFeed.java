package dev.holdfast.agent.api.http;

import dev.holdfast.agent.api.http.ServerSentEvents.Feed;
import dev.holdfast.agent.monitoring.status.ClusterReport;
import dev.holdfast.agent.monitoring.status.ClusterReport.Agent;
import dev.holdfast.agent.monitoring.status.HostReport;
import dev.holdfast.agent.monitoring.status.ReportCodec;
import dev.holdfast.agent.monitoring.views.StatusSource;
import dev.holdfast.agent.runtime.schedule.Scheduler;
import dev.holdfast.agent.runtime.text.HostCommands;
import dev.holdfast.swarm.core.finding.Finding;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the status of all agents to the web status page, as numbered versions that clients wait for. The
 * feed polls only while clients are reading:
 * <ol>
 * <li>A call of {@link #next} on an idle feed discards the outdated data, and wakes two jobs.
 * <li>The peers job fetches the other agents' reports. The local job adds this host's report, and publishes a
 * version if the content has changed. With separate jobs, an unresponsive peer never delays this host's status.
 * <li>Until the first poll of the peers has ended, versions cover only this host. Later versions are
 * <em>complete</em>.
 * <li>When no client has called for {@link #IDLE_TIMEOUT}, the feed becomes idle again.
 * </ol>
 *
 * <p>This object's lock guards all non-final fields, and clients wait on it. It is never held during a poll.
 */
public final class StatusPageFeed implements Feed, AutoCloseable {
    /** How often the status is polled. VRRP transitions also trigger an update. */
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    /** Updates continue for this long after the last request. */
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(15);

    private final StatusSource source;
    private final Scheduler.Job localJob;
    private final Scheduler.Job peersJob;

    /** False while the feed is idle. */
    private boolean polling;

    /** The {@link System#nanoTime} after which the feed becomes idle. Each call of {@link #next} sets it anew. */
    private long activeUntilNanos;

    private boolean closed;

    /** Whether {@link #peerReports} has been fetched since polling last started. */
    private boolean peersPolled;

    private List<Agent> peerReports = List.of();

    /** Null from each start of polling until the first version is published. */
    private @Nullable Version latest;

    private boolean latestIsComplete;

    /** The checksum of the latest version, without its timestamp. */
    private @Nullable String latestChecksum;

    /** Never reset, so that version numbers keep increasing across idle periods. */
    private long lastVersionNumber = BEFORE_FIRST_VERSION;

    public StatusPageFeed(StatusSource source, Scheduler scheduler) {
        this.source = source;
        localJob = scheduler.every("page-own", this::nextDelay, this::pollLocal);
        peersJob = scheduler.every("page-others", this::nextDelay, this::pollPeers);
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

    /** Waits for a version that has the other agents' answers. Returns the latest version after the timeout. */
    public synchronized Optional<Version> awaitComplete(Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        Optional<Version> version = next(BEFORE_FIRST_VERSION, timeout);
        while (version.isPresent() && !latestIsComplete) {
            Duration remaining = Duration.ofNanos(deadline - System.nanoTime());
            if (!remaining.isPositive()) {
                break;
            }
            Optional<Version> later = next(version.get().number(), remaining);
            version = later.isPresent() ? later : version;
        }
        return version;
    }

    /** Triggers an update for all clients. Never blocks; may be called on the event loop. */
    public void refresh() {
        localJob.wake();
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
            latestIsComplete = false;
            peersPolled = false;
            peerReports = List.of();
            localJob.wake();
            peersJob.wake();
        }
    }

    private void pollLocal() {
        stopPollingIfUnused();
        if (isPolling()) {
            publishIfChanged(source.localReport());
        }
    }

    private void pollPeers() throws InterruptedException {
        stopPollingIfUnused();
        if (isPolling()) {
            List<Agent> answers = source.peerReports();
            synchronized (this) {
                peerReports = answers;
                peersPolled = true;
            }
            localJob.wake();
        }
    }

    private Duration nextDelay() {
        stopPollingIfUnused();
        return isPolling() ? POLL_INTERVAL : Scheduler.UNTIL_WOKEN;
    }

    private synchronized void stopPollingIfUnused() {
        boolean idleTimeoutElapsed = System.nanoTime() - activeUntilNanos > 0;
        if (closed || idleTimeoutElapsed) {
            polling = false;
        }
    }

    private synchronized boolean isPolling() {
        return polling;
    }

    private void publishIfChanged(Optional<HostReport> localReport) {
        List<Agent> answers;
        boolean isComplete;
        synchronized (this) {
            answers = peerReports;
            isComplete = peersPolled;
        }

        List<Agent> agents = Stream.concat(Stream.of(Agent.local(localReport)), answers.stream())
                .toList();
        ClusterReport report =
                isComplete ? ClusterReport.of(agents, Instant.now()) : partialReport(agents, localReport);
        ReportCodec.PageJson page = ReportCodec.writeForPage(report, source.history());
        synchronized (this) {
            if (!page.checksum().equals(latestChecksum)) {
                latestChecksum = page.checksum();
                lastVersionNumber++;
                latest = new Version(lastVersionNumber, HostCommands.adapt(page.json()));
                latestIsComplete = isComplete;
                notifyAll();
            }
        }
    }

    /** Returns a report with only this host's problems, for use until the peers have been polled. */
    private static ClusterReport partialReport(List<Agent> agents, Optional<HostReport> localReport) {
        List<Finding> problems = localReport.map(HostReport::problems).orElse(List.of());
        return new ClusterReport(agents, problems, /* addresses= */ List.of(), /* complete= */ false, Instant.now());
    }
}
