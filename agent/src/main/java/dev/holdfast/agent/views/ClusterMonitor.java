package dev.holdfast.agent.views;

import dev.holdfast.agent.alerts.Alerts;
import dev.holdfast.agent.history.Recorder;
import dev.holdfast.agent.schedule.Scheduler;
import dev.holdfast.agent.status.AgentStatus;
import dev.holdfast.agent.status.HostFindings;
import dev.holdfast.agent.status.PeersStatus;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.vrrp.fsm.TransitionReason;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Passes the status to the log, the history and the alerts every few seconds. */
public final class ClusterMonitor {
    private static final Duration INTERVAL = Duration.ofSeconds(5);

    /** With very many adverts, needless garbage could delay them. */
    private static final Duration BUSY_INTERVAL = Duration.ofMinutes(1);

    /** While nothing is going on, the other hosts are asked less often. */
    private static final Duration CALM_MAX_AGE = Duration.ofSeconds(19);

    private final StatusViews views;
    private final Recorder history;
    private final Alerts alerts;
    private final FindingLog log = new FindingLog();
    private volatile boolean calm;
    private volatile boolean linkDown;

    public ClusterMonitor(StatusViews views, Recorder history, Alerts alerts) {
        this.views = views;
        this.history = history;
        this.alerts = alerts;
    }

    /** Starts two tasks, so that a host which does not answer never delays this host's history. */
    public void start(Scheduler scheduler, BooleanSupplier busy) {
        Supplier<Duration> pause = () -> busy.getAsBoolean() ? BUSY_INTERVAL : INTERVAL;
        scheduler.every("host-monitor", pause, () -> views.snapshot().ifPresent(this::checkHost));
        scheduler.every("cluster-monitor", pause, this::checkCluster);
    }

    private void checkHost(AgentStatus status) {
        linkDown = !status.instances().isEmpty()
                && status.instances().stream()
                        .allMatch(instance -> instance.vrrp().reason() == TransitionReason.INTERFACE_DOWN);
        List<PeersStatus.Peer> members = status.peers().peers().stream()
                .filter(peer -> !peer.name().isEmpty() && !peer.name().equals(status.node()))
                .toList();
        List<Finding> findings =
                log.update(HostFindings.of(status), views.betweenHosts().orElse(List.of()));
        calm = members.stream().allMatch(ClusterStatusCollector::isReporting)
                && findings.stream().noneMatch(found -> found.severity() == Code.Severity.ERROR);
        history.look(
                members.stream().map(PeersStatus.Peer::name).toList(),
                status.swarm().map(AgentStatus.Healing::round),
                findings,
                linkDown);
    }

    private void checkCluster() {
        views.all(calm && alerts.isIdle() ? CALM_MAX_AGE : StatusViews.FRESH)
                .ifPresent(report -> alerts.update(report, linkDown));
    }
}
