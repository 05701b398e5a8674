package dev.holdfast.agent.monitoring.views;

import dev.holdfast.agent.cluster.heal.HealerStatus;
import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.monitoring.alerts.Alerts;
import dev.holdfast.agent.monitoring.history.HistoryRecorder;
import dev.holdfast.agent.monitoring.status.AgentStatus;
import dev.holdfast.agent.monitoring.status.HostFindings;
import dev.holdfast.agent.runtime.schedule.Scheduler;
import dev.holdfast.swarm.core.finding.Finding;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Polls the status of this host and of the cluster every few seconds, and passes the problems to the log, the
 * history and the alerts.
 */
public final class ClusterMonitor {
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(5);

    /** The poll interval under heavy VRRP load, when garbage collection could delay advertisements. */
    private static final Duration BUSY_POLL_INTERVAL = Duration.ofMinutes(1);

    /** The maximum age of the cached cluster status while all hosts are reporting and there are no errors. */
    private static final Duration MAX_AGE_WHILE_HEALTHY = Duration.ofSeconds(19);

    private final StatusService statusService;
    private final HistoryRecorder history;
    private final Alerts alerts;
    private final FindingLog log = new FindingLog();

    // The host job writes this field, and the cluster job reads it.

    /** Whether all hosts are reporting and there are no errors. */
    private volatile boolean healthy;

    public ClusterMonitor(StatusService statusService, HistoryRecorder history, Alerts alerts) {
        this.statusService = statusService;
        this.history = history;
        this.alerts = alerts;
    }

    /**
     * Schedules the two polls separately, so that an unresponsive peer never delays this host's history.
     *
     * @param busy whether the VRRP engine is under heavy load
     */
    public void start(Scheduler scheduler, BooleanSupplier busy) {
        Supplier<Duration> interval = () -> busy.getAsBoolean() ? BUSY_POLL_INTERVAL : POLL_INTERVAL;
        scheduler.every("host-monitor", interval, () -> statusService.snapshot().ifPresent(this::checkHost));
        scheduler.every("cluster-monitor", interval, this::checkCluster);
    }

    private void checkHost(AgentStatus status) {
        List<PeersStatus.Peer> members = status.peers().agents().stream()
                .filter(peer -> peer.name().isPresent() && !peer.name().get().equals(status.node()))
                .toList();
        List<Finding> findings = log.update(
                HostFindings.of(status), statusService.crossHostFindings().orElse(List.of()));
        healthy = members.stream().allMatch(ClusterStatusCollector::isReporting)
                && findings.stream().noneMatch(Finding::isError);
        history.submitSnapshot(
                members.stream().flatMap(peer -> peer.name().stream()).toList(),
                status.healing().map(HealerStatus::round),
                findings,
                status.linkDown());
    }

    private void checkCluster() {
        Duration maxAge = healthy && alerts.isIdle() ? MAX_AGE_WHILE_HEALTHY : StatusService.MAX_FRESH_AGE;
        statusService.clusterReport(maxAge).ifPresent(alerts::update);
    }
}
