package dev.holdfast.agent;

import dev.holdfast.agent.api.commands.ControlCommands;
import dev.holdfast.agent.api.commands.RemoteMaintenance;
import dev.holdfast.agent.api.commands.TargetedHandover;
import dev.holdfast.agent.api.control.ControlServer;
import dev.holdfast.agent.api.control.StateFile;
import dev.holdfast.agent.api.http.HttpPages;
import dev.holdfast.agent.api.http.StatusPageFeed;
import dev.holdfast.agent.cluster.AddressFollower;
import dev.holdfast.agent.cluster.AdvertisementSenders;
import dev.holdfast.agent.cluster.ClusterSettings;
import dev.holdfast.agent.cluster.ClusterVrrpBridge;
import dev.holdfast.agent.cluster.Maintenance;
import dev.holdfast.agent.cluster.PeerChannelWiring;
import dev.holdfast.agent.cluster.heal.CurrentReconciler;
import dev.holdfast.agent.cluster.heal.SwarmSupervisor;
import dev.holdfast.agent.cluster.peers.Membership;
import dev.holdfast.agent.cluster.survey.ContainerWatch;
import dev.holdfast.agent.failover.notify.NotifyHooks;
import dev.holdfast.agent.failover.track.LatestSwarmSnapshot;
import dev.holdfast.agent.failover.track.Trackers;
import dev.holdfast.agent.failover.vrrp.MasterStateTracker;
import dev.holdfast.agent.failover.vrrp.VrrpEngineApi;
import dev.holdfast.agent.monitoring.alerts.Alerts;
import dev.holdfast.agent.monitoring.alerts.ChangeNotices;
import dev.holdfast.agent.monitoring.firewall.FirewallProbes;
import dev.holdfast.agent.monitoring.history.HistoryRecorder;
import dev.holdfast.agent.monitoring.metrics.AgentTimers;
import dev.holdfast.agent.monitoring.status.host.HttpServerStatus;
import dev.holdfast.agent.monitoring.views.AgentSnapshots;
import dev.holdfast.agent.monitoring.views.ClusterMonitor;
import dev.holdfast.agent.monitoring.views.StatusService;
import dev.holdfast.agent.runtime.ActiveConfig;
import dev.holdfast.agent.runtime.ReloadResult;
import dev.holdfast.agent.runtime.schedule.Scheduler;
import dev.holdfast.swarm.core.force.MastershipAdvice;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.vrrp.engine.status.EngineListener;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Creates the agent's components and connects them. {@link Agent} then starts, reloads and stops them.
 *
 * <p>The components are created in dependency order: each one receives only components that already exist, which the
 * compiler enforces for final fields. Events that travel the other way go to listeners, which subscribe at the end.
 */
final class Components {
    final Scheduler scheduler = new Scheduler();
    final ContainerWatch container = new ContainerWatch();
    final HttpServerStatus httpStatus = new HttpServerStatus();
    final NotifyHooks hooks;
    final Trackers trackers;
    final VrrpEventDispatcher vrrpEvents;
    final VrrpEngineApi engine;
    final StateFile stateFile;
    final ClusterVrrpBridge vrrp;
    final PeerChannelWiring peers;
    final FirewallProbes firewallProbes;
    final SwarmSupervisor swarm;
    final HistoryRecorder history;
    final Alerts alerts;
    final Maintenance maintenance;
    final RemoteMaintenance remoteMaintenance;
    final ClusterSettings settings;
    final StatusService status;
    final ClusterMonitor monitor;
    final StatusPageFeed statusFeed;
    final HttpPages pages;

    Components(ActiveConfig config, Path runDir, Path stateDir, Function<EngineListener, VrrpEngineApi> engineFactory) {
        // State that some components write and others read.
        AgentTimers timers = new AgentTimers();
        MasterStateTracker mastership = new MasterStateTracker();
        CurrentReconciler reconciler = new CurrentReconciler();
        LatestSwarmSnapshot swarmSnapshot = new LatestSwarmSnapshot(
                () -> reconciler
                        .world()
                        .filter(MastershipAdvice::canLeaveHealingToOthers)
                        .isPresent(),
                () -> reconciler
                        .world()
                        .filter(MastershipAdvice::shouldNotPreempt)
                        .isPresent());

        // Failover: the VRRP engine, with the health checks that feed it and the hooks that follow it.
        hooks = new NotifyHooks(() -> config.get().scriptsMayForce());
        trackers = new Trackers(swarmSnapshot, timers::recordCheck);
        vrrpEvents = new VrrpEventDispatcher(config, trackers, hooks, mastership, reconciler);
        engine = engineFactory.apply(vrrpEvents);
        stateFile = new StateFile(
                runDir,
                () -> StateFile.format(
                        config.get().vrrp(), vrrpEvents::state, vrrpEvents::priority, vrrpEvents::groupState));

        // The cluster: the member list, the channel to the other agents, and self-healing.
        AddressFollower addressFollower = new AddressFollower(trackers, vrrpEvents::state, engine);
        vrrp = new ClusterVrrpBridge(engine, config.get(), config::file, reconciler, addressFollower, stateDir);
        Membership membership = vrrp.membership();
        peers = new PeerChannelWiring(mastership::isMaster, reconciler, vrrp);
        firewallProbes = new FirewallProbes(
                config,
                swarmSnapshot::latest,
                () -> reconciler
                        .world()
                        .flatMap(world -> world.addressTracking().overlayPort()));
        swarm = new SwarmSupervisor(
                stateDir,
                mastership,
                reconciler,
                new HealEventDispatcher(swarmSnapshot, addressFollower, reconciler, peers, timers),
                timers::recordDockerRequest,
                peers.peers(),
                () -> AdvertisementSenders.competingMasters(engine),
                (agent, address) -> firewallProbes.measureOverlay(agent, address, peers.peers()));

        // The history and the alerts, and the cluster-wide settings that operators change.
        history = new HistoryRecorder(stateDir, () -> config.get().node(), peers.peers(), scheduler);
        alerts = new Alerts(history, () -> config.get().http().listen(), scheduler);
        maintenance = new Maintenance(stateDir, vrrp, engine, peers, swarm, history::recordMaintenance);
        remoteMaintenance = new RemoteMaintenance(
                () -> config.get().node(),
                vrrp::authority,
                agent -> reconciler
                        .world()
                        .filter(world -> RemoteMaintenance.isReachedAtManager(agent, world))
                        .isPresent(),
                peers::ask,
                maintenance::set);
        settings = new ClusterSettings(config.get(), membership, peers, effective -> {
            alerts.apply(effective.alerts());
            swarm.apply(effective.swarm());
        });

        // The views of all of the above.
        AgentSnapshots snapshots = new AgentSnapshots(
                config,
                container,
                engine,
                trackers,
                hooks,
                swarm,
                peers,
                membership,
                maintenance,
                settings,
                alerts,
                httpStatus,
                scheduler);
        status = new StatusService(snapshots::take, config, peers.peers(), membership::list);
        monitor = new ClusterMonitor(status, history, alerts);
        statusFeed = new StatusPageFeed(monitor::refreshIfChanged, history::events, scheduler);
        pages = new HttpPages(status, monitor, statusFeed, timers, engine::isResponsive, vrrp::isRunning);

        subscribe(config, membership);
    }

    /** Connects the listeners. No events occur before {@link Agent} has applied the first configuration. */
    private void subscribe(ActiveConfig config, Membership membership) {
        trackers.onPriorityChange((instance, priority) -> {
            CompletableFuture<Void> _ = engine.track(instance, priority);
            vrrpEvents.priorityChanged(instance, priority.priority());
        });
        vrrpEvents.onMove(history::recordMove);
        vrrpEvents.onChange(stateFile::markChanged);
        vrrpEvents.onChange(statusFeed::refresh);

        peers.onRequest(PeerRequest.Status.class, status::handleStatusRequest);
        peers.onRequest(PeerRequest.Notes.class, history::handleSync);
        peers.onRequest(PeerRequest.Probe.class, firewallProbes::answer);
        peers.onRequest(PeerRequest.StepForward.class, request -> TargetedHandover.stepForward(request, trackers));
        peers.onRequest(PeerRequest.HandOver.class, request -> TargetedHandover.handOver(request, engine));
        peers.onRequestFrom(PeerRequest.Maintain.class, remoteMaintenance::obey);
        peers.onRequest(PeerRequest.Confirm.class, remoteMaintenance::confirm);

        Scheduler.Job refresh = scheduler.every("cluster-settings", () -> Scheduler.UNTIL_WOKEN, settings::refresh);
        membership.onChange(change -> {
            refresh.wake();
            ChangeNotices.announce(change, config.get(), history, alerts);
        });
    }

    /** Returns the handlers of the control socket's commands. */
    Map<String, ControlServer.Handler> commands(ActiveConfig config, Supplier<ReloadResult> reload) {
        return ControlCommands.handlers(
                status,
                monitor,
                history,
                config,
                engine,
                swarm,
                peers,
                firewallProbes,
                alerts,
                settings,
                maintenance,
                remoteMaintenance,
                reload);
    }
}
