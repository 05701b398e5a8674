package dev.holdfast.agent.monitoring.views;

import dev.holdfast.agent.cluster.ClusterSettings;
import dev.holdfast.agent.cluster.Maintenance;
import dev.holdfast.agent.cluster.PeerChannelWiring;
import dev.holdfast.agent.cluster.heal.SwarmSupervisor;
import dev.holdfast.agent.cluster.peers.Membership;
import dev.holdfast.agent.cluster.survey.ContainerWatch;
import dev.holdfast.agent.failover.notify.NotifyHooks;
import dev.holdfast.agent.failover.track.Trackers;
import dev.holdfast.agent.failover.vrrp.ServiceRouters;
import dev.holdfast.agent.failover.vrrp.VrrpEngineApi;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.monitoring.alerts.Alerts;
import dev.holdfast.agent.monitoring.status.host.AgentSnapshot;
import dev.holdfast.agent.monitoring.status.host.HttpServerStatus;
import dev.holdfast.agent.monitoring.status.triage.PlannedWork;
import dev.holdfast.agent.runtime.ActiveConfig;
import dev.holdfast.agent.runtime.HoldfastVersion;
import dev.holdfast.agent.runtime.log.LogSetup;
import dev.holdfast.agent.runtime.schedule.Scheduler;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.vrrp.engine.status.EngineException;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** Assembles an {@link AgentSnapshot} from the components that have something to report. */
public record AgentSnapshots(
        ActiveConfig config,
        ContainerWatch container,
        VrrpEngineApi engine,
        Trackers trackers,
        NotifyHooks hooks,
        SwarmSupervisor swarm,
        PeerChannelWiring peers,
        Membership membership,
        Maintenance maintenance,
        ClusterSettings settings,
        Alerts alerts,
        HttpServerStatus http,
        Scheduler scheduler) {

    /** Returns a snapshot of the whole agent, or empty if the VRRP event loop does not respond in time. */
    public Optional<AgentSnapshot> take() {
        try {
            // The virtual routers of service VIPs are reported separately from the configured instances.
            List<AgentSnapshot.Instance> configuredInstances = new ArrayList<>();
            List<InstanceStatus> serviceRouters = new ArrayList<>();
            for (InstanceStatus instance : VrrpEngineApi.await(engine.status(), VrrpEngineApi.STATUS_TIMEOUT)) {
                String name = instance.spec().name();
                if (ServiceRouters.isServiceRouter(name)) {
                    serviceRouters.add(instance);
                } else {
                    configuredInstances.add(new AgentSnapshot.Instance(instance, trackers.effectsOn(name)));
                }
            }
            return Optional.of(new AgentSnapshot(
                    config.get().node(),
                    HoldfastVersion.current(),
                    configuration(),
                    configuredInstances,
                    VrrpEngineApi.await(engine.engineStatus(), VrrpEngineApi.STATUS_TIMEOUT),
                    VrrpEngineApi.await(engine.rejectedByInterface(), VrrpEngineApi.STATUS_TIMEOUT),
                    trackers.statuses(),
                    hooks.totals(),
                    swarm.status().filter(_ -> !swarm.isWithoutDocker()),
                    peers.peersStatus(),
                    alerts.status(),
                    settings.status(),
                    plannedWork(),
                    processCounters(),
                    serviceRouters));
        } catch (EngineException e) {
            return Optional.empty();
        }
    }

    private AgentSnapshot.Configuration configuration() {
        List<Finding> findings = new ArrayList<>(container.findings());
        settings.findProblem()
                .ifPresent(problem -> findings.add(problem.asLocal(config.get().node())));
        return new AgentSnapshot.Configuration(
                config.file().toString(), config.warnings(), config.errorLocation(), findings);
    }

    /** Returns the hosts whose absence is planned, for example because they are in maintenance mode. */
    private PlannedWork plannedWork() {
        return PlannedWork.of(
                maintenance.isOn(),
                membership.list(),
                peers.peers().hosts(),
                HealClock.system().timestamp());
    }

    private AgentSnapshot.ProcessCounters processCounters() {
        return new AgentSnapshot.ProcessCounters(
                config.reloads(),
                config.reloadsRefused(),
                LogSetup.droppedLines(),
                !http.isFailing(),
                http.refusals().entrySet().stream()
                        .collect(Collectors.toMap(count -> count.getKey().label(), Map.Entry::getValue)),
                scheduler.failingTasks());
    }
}
