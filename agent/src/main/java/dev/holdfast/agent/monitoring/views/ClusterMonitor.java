package dev.holdfast.agent.monitoring.views;

import dev.holdfast.agent.cluster.heal.HealerStatus;
import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.monitoring.alerts.Alerts;
import dev.holdfast.agent.monitoring.history.HistoryRecorder;
import dev.holdfast.agent.monitoring.problems.ProblemTracker;
import dev.holdfast.agent.monitoring.problems.Problems;
import dev.holdfast.agent.monitoring.problems.Transition;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.host.AgentSnapshot;
import dev.holdfast.agent.monitoring.status.host.HostFindings;
import dev.holdfast.agent.monitoring.status.triage.PlannedWork;
import dev.holdfast.agent.runtime.schedule.Scheduler;
import dev.holdfast.swarm.host.HealClock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Drives the monitoring pipeline. Every few seconds, and whenever the status is requested, it collects the reports of
 * all hosts and feeds them to the {@link ProblemTracker}. It then passes the tracker's state to the log, the history
 * and the alerts. The status, the status page and the metrics read the latest result from here. This class is
 * thread-safe.
 */
public final class ClusterMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterMonitor.class);

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(5);

    /** The age at which the result of the last poll is discarded, because polls must be failing. */
    private static final Duration MAX_RESULT_AGE = Duration.ofMinutes(2);

    /** The time between polls of the other hosts while all hosts are reporting and there are no errors. */
    private static final Duration MAX_AGE_WHILE_HEALTHY = Duration.ofSeconds(19);

    private final StatusService statusService;
    private final HistoryRecorder history;
    private final Alerts alerts;
    private final ProblemTracker tracker = new ProblemTracker();

    private volatile Optional<Problems> latest = Optional.empty();

    /** The latest report, which is newer than that of {@link #latest} if the tracker has skipped it. */
    private volatile Optional<ClusterReport> latestReport = Optional.empty();

    /** The {@link System#nanoTime} at which the poll for {@link #latest} began. */
    private volatile long polledNanos;

    // Only the status page's job uses these fields, through refreshIfChanged.
    private Optional<Outline> viewedOutline = Optional.empty();
    private long changedNanos;

    public ClusterMonitor(StatusService statusService, HistoryRecorder history, Alerts alerts) {
        this.statusService = statusService;
        this.history = history;
        this.alerts = alerts;
    }

    /** Schedules the poll. */
    public void start(Scheduler scheduler) {
        scheduler.every("cluster-monitor", () -> POLL_INTERVAL, () -> {
            long began = System.nanoTime();
            statusService.snapshot().ifPresent(status -> poll(status, began));
        });
    }

    /** Resumes the problems that were open when the agent's previous run ended. */
    public synchronized void resume(List<Finding> open) {
        tracker.resume(open, HealClock.system().timestamp());
    }

    /** Runs one scheduled step. While everything is healthy and stable, the other hosts are polled less often. */
    private void poll(AgentSnapshot status, long began) {
        history.recordRepairs(status.healing().map(HealerStatus::round));
        boolean allReport = status.peers().agents().stream()
                .filter(peer -> peer.name().isPresent())
                .allMatch(PeersStatus.Peer::isReporting);
        boolean idle = allReport
                && latest.filter(Problems::isStable).isPresent()
                && alerts.isIdle()
                && began - polledNanos <= MAX_AGE_WHILE_HEALTHY.toNanos()
                && HostFindings.of(status).stream().noneMatch(Finding::isError);
        if (!idle) {
            ClusterReport _ = track(statusService.collect(status), began);
        }
        latest().ifPresent(alerts::update);
    }

    /** Polls all hosts, which may take seconds. Returns empty if this host's event loop does not respond. */
    public Optional<ClusterReport> refresh() {
        long began = System.nanoTime();
        return statusService.snapshot().map(status -> track(statusService.collect(status), began));
    }

    /** Like {@link #refresh}, but reuses a recent report while neither this host nor a heartbeat shows a change. */
    public Optional<ClusterReport> refreshIfChanged() {
        Optional<Outline> outline = statusService.snapshot().map(Outline::of);
        boolean unchanged = outline.isPresent() && outline.equals(viewedOutline);
        viewedOutline = outline;
        long now = System.nanoTime();
        if (!unchanged) {
            changedNanos = now;
        }
        // Keep polling for a while after a change, because the other hosts may need a moment to reflect it. Even
        // without a change, the report is reused only while it is younger than the poll interval.
        boolean settled = now - changedNanos > POLL_INTERVAL.toNanos() && now - polledNanos < POLL_INTERVAL.toNanos();
        return settled && latestReport.isPresent() ? latestReport : refresh();
    }

    /**
     * A summary of what this host knows about the cluster without polling the others, used to detect changes. Counters
     * are left out, because they change constantly.
     */
    private record Outline(List<Finding> findings, List<List<?>> routers, List<List<?>> peers, PlannedWork planned) {
        static Outline of(AgentSnapshot status) {
            return new Outline(
                    HostFindings.of(status),
                    Stream.concat(
                                    status.instances().stream().map(AgentSnapshot.Instance::vrrp),
                                    status.serviceRouters().stream())
                            .<List<?>>map(router ->
                                    List.of(router.state(), router.masterAddress(), router.effectivePriority()))
                            .toList(),
                    status.peers().agents().stream()
                            .<List<?>>map(peer -> List.of(
                                    peer.name(),
                                    peer.connected(),
                                    peer.isReporting(),
                                    peer.master(),
                                    peer.swarmState()))
                            .toList(),
                    status.plannedWork());
        }
    }

    /**
     * Returns the result of the last poll without waiting. It is empty before the first poll, and once the result is
     * older than {@link #MAX_RESULT_AGE}.
     */
    public Optional<Problems> latest() {
        return latest.filter(_ -> System.nanoTime() - polledNanos < MAX_RESULT_AGE.toNanos());
    }

    private synchronized ClusterReport track(ClusterReport report, long began) {
        if (latestReport.isPresent() && began - polledNanos < 0) {
            // A poll that began later has overtaken this one.
            return latestReport.get();
        }
        Problems problems =
                tracker.update(report, history.openAlerts(), HealClock.system().timestamp());
        latest = Optional.of(problems);
        latestReport = Optional.of(report);
        polledNanos = began;
        for (Transition transition : problems.transitions()) {
            LOG.atLevel(transition.isStart() ? Level.WARN : Level.INFO).log("{}", transition.logLine());
        }
        history.recordTransitions(problems);
        return report;
    }
}
