package dev.holdfast.agent;

import static dev.holdfast.agent.failover.vrrp.VrrpEngineApi.await;

import dev.holdfast.agent.api.commands.ControlCommands;
import dev.holdfast.agent.api.control.ControlServer;
import dev.holdfast.agent.api.control.DirectoryLock;
import dev.holdfast.agent.api.control.RunDir;
import dev.holdfast.agent.api.control.StateFile;
import dev.holdfast.agent.api.http.HttpApi;
import dev.holdfast.agent.api.http.HttpPages;
import dev.holdfast.agent.api.http.ServerSentEvents;
import dev.holdfast.agent.api.http.StatusPageFeed;
import dev.holdfast.agent.cluster.AddressFollower;
import dev.holdfast.agent.cluster.AdvertisementSenders;
import dev.holdfast.agent.cluster.ClusterSettings;
import dev.holdfast.agent.cluster.ClusterVrrpBridge;
import dev.holdfast.agent.cluster.Maintenance;
import dev.holdfast.agent.cluster.PeerChannelWiring;
import dev.holdfast.agent.cluster.heal.HealEventForwarder;
import dev.holdfast.agent.cluster.heal.SwarmSupervisor;
import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.cluster.survey.ContainerWatch;
import dev.holdfast.agent.failover.notify.NotifyEvent;
import dev.holdfast.agent.failover.notify.NotifyHooks;
import dev.holdfast.agent.failover.track.LatestSwarmSnapshot;
import dev.holdfast.agent.failover.track.Trackers;
import dev.holdfast.agent.failover.vrrp.MasterStateTracker;
import dev.holdfast.agent.failover.vrrp.PriorityLog;
import dev.holdfast.agent.failover.vrrp.ServiceRouters;
import dev.holdfast.agent.failover.vrrp.VrrpEngineApi;
import dev.holdfast.agent.monitoring.alerts.Alerts;
import dev.holdfast.agent.monitoring.alerts.ChangeNotices;
import dev.holdfast.agent.monitoring.firewall.FirewallProbes;
import dev.holdfast.agent.monitoring.history.HistoryRecorder;
import dev.holdfast.agent.monitoring.metrics.AgentTimers;
import dev.holdfast.agent.monitoring.status.AgentSnapshot;
import dev.holdfast.agent.monitoring.status.HoldfastVersion;
import dev.holdfast.agent.monitoring.status.PlannedWork;
import dev.holdfast.agent.monitoring.views.ClusterMonitor;
import dev.holdfast.agent.monitoring.views.StatusService;
import dev.holdfast.agent.runtime.ConfigSupplier;
import dev.holdfast.agent.runtime.ConfigWatcher;
import dev.holdfast.agent.runtime.ReloadResult;
import dev.holdfast.agent.runtime.StartupException;
import dev.holdfast.agent.runtime.log.LogRateLimiter;
import dev.holdfast.agent.runtime.log.LogSetup;
import dev.holdfast.agent.runtime.schedule.Scheduler;
import dev.holdfast.config.AlertsConfig;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.InstanceConfig;
import dev.holdfast.config.loader.ConfigHostChecks;
import dev.holdfast.config.loader.ConfigHostChecks.Host;
import dev.holdfast.config.loader.LoadedConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.force.MastershipAdvice;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.ActionHistory;
import dev.holdfast.swarm.core.world.AddressTracking;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.loop.Reconciler;
import dev.holdfast.vrrp.engine.VrrpEngine;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.status.EngineException;
import dev.holdfast.vrrp.engine.status.EngineListener;
import dev.holdfast.vrrp.engine.status.EngineStatus;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.policy.EffectivePriority;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The running daemon and its composition root. It creates the VRRP engine, the health trackers, the notify hooks,
 * self-healing, the channel to the other agents, the HTTP server and the control socket, and connects them.
 *
 * <p>{@link AgentSignalLoop} drives the life cycle:
 * <ol>
 * <li>{@link #start} locks the directories and starts the components. VRRP starts first, so that loading the
 * others does not delay the first advertisement.
 * <li>{@link #reload} may run any number of times. The VRRP engine gets the new configuration first, because it
 * may reject it. The other components follow only if it does not.
 * <li>{@link #stop} stops self-healing, hands the VIPs over, and closes the rest. An agent cannot be restarted.
 * </ol>
 *
 * <p>These three steps hold this object's lock. Status queries and the components' callbacks run on other threads,
 * including the VRRP event loop. They must not take the lock, because the thread that holds it waits for that loop, and
 * the two would deadlock. The mutable fields that they read are therefore volatile.
 */
public final class Agent {
    private static final Logger LOG = LoggerFactory.getLogger(Agent.class);

    /** The timeout for a request to the VRRP engine. */
    private static final Duration ENGINE_TIMEOUT = Duration.ofSeconds(5);

    /** The timeout for a request to the VRRP engine at startup, when the host may be busy booting. */
    private static final Duration START_TIMEOUT = Duration.ofMinutes(1);

    /** The timeout for handing over all VIPs when the agent stops. With VRRP version 2, this takes at most 3 s. */
    private static final Duration HANDOVER_TIMEOUT = Duration.ofSeconds(10);

    /** The agent counts as unhealthy if the engine does not report its status in this time. */
    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(1);

    /** How long all hooks together may run when the agent stops. */
    private static final Duration STOP_HOOKS_TIMEOUT = Duration.ofSeconds(5);


    private final ConfigWatcher configWatcher;
    private final ContainerWatch container = new ContainerWatch();
    private final RunDir runDir;
    private final Path stateDir;
    private final NotifyHooks hooks = new NotifyHooks(this::scriptsMayForce);
    private final Scheduler scheduler = new Scheduler();
    private final AgentTimers timers = new AgentTimers();
    private final Alerts alerts;
    private final HistoryRecorder history;
    private final MasterStateTracker mastership = new MasterStateTracker();
    private final VrrpEventDispatcher transitions;
    private final PriorityLog priorityChanges;
    private final Trackers trackers;
    /** Manages the service VIPs, each of which follows a service's containers from host to host. */
    private final AddressFollower serviceAddresses;

    private final VrrpEngineApi engine;
    /** Runs the {@link Reconciler}, which monitors and repairs the Swarm, while {@code swarm.enabled} is set. */
    private final SwarmSupervisor swarm;
    /** Holds the shared member list, and configures the VRRP engine from that list and the configuration file. */
    private final ClusterVrrpBridge cluster;

    private final PeerChannelWiring peers;
    /** Merges the values of {@code holdfast set} with the configuration file, for alerts and self-healing. */
    private final ClusterSettings settings;

    private final Maintenance maintenance;
    /** Passes the reconciler's latest view of the Swarm to the trackers, which derive VRRP priorities from it. */
    private final LatestSwarmSnapshot swarmSnapshots =
            new LatestSwarmSnapshot(this::canLeaveHealingToOthers, this::shouldNotPreempt);

    private final StatusService statusService;
    private final ClusterMonitor monitor;
    private final FirewallProbes firewallProbes;
    private final StatusPageFeed statusFeed;
    private final ServerSentEvents eventStreams;
    private final HttpPages pages;
    private final AtomicLong reloads = new AtomicLong();
    private final AtomicLong reloadsRefused = new AtomicLong();
    private volatile HoldfastConfig config;
    /**
     * The path and warnings of the configuration file in use. After a reload that could not be applied, it also holds
     * the location of the error, which in that case is just the path of the file.
     */
    private volatile AgentSnapshot.Configuration configStatus =
            new AgentSnapshot.Configuration("", List.of(), Optional.empty());
    /** The result of {@link #startHostChecks}. Each reload replaces the future, so a slow earlier run has no effect. */
    private volatile CompletableFuture<List<ConfigWarning>> hostWarnings = new CompletableFuture<>();

    /** Whether the VRRP engine has been configured and not yet stopped. */
    private volatile boolean running;

    private volatile @Nullable StateFile stateFile;
    private volatile Runnable changeListener = () -> {};
    /** Null until a configuration needs the state directory; then held until the agent stops. */
    private @Nullable DirectoryLock stateLock;

    private @Nullable ControlServer control;
    private volatile @Nullable HttpApi http;

    private Agent(
            ConfigSupplier configSupplier,
            HoldfastConfig config,
            RunDir runDir,
            Path stateDir,
            Function<EngineListener, VrrpEngineApi> engineFactory) {
        this.configWatcher = new ConfigWatcher(configSupplier);
        this.config = config;
        this.runDir = runDir;
        this.stateDir = stateDir;
        // The components depend on each other in cycles. Lambdas and method references break the cycles, because they
        // read a field only when called. For the same reason, "() -> this.config" follows reloads.
        this.firewallProbes = new FirewallProbes(() -> this.config, swarmSnapshots::latest, this::overlayPort);
        this.history = new HistoryRecorder(stateDir, () -> this.config.node(), this::otherAgents, scheduler);
        this.alerts = new Alerts(history, scheduler);
        this.statusService = new StatusService(this::status, () -> this.config, this::otherAgents, this::members);
        this.monitor = new ClusterMonitor(statusService, history, alerts);
        this.statusFeed = new StatusPageFeed(monitor::refreshIfChanged, history::events, scheduler);
        this.eventStreams = new ServerSentEvents(statusFeed);
        this.pages = new HttpPages(statusService, monitor, statusFeed, timers, this::isAlive, () -> running);
        this.trackers = new Trackers(this::onPriorityChanged, swarmSnapshots, timers::recordCheck);
        this.transitions = new VrrpEventDispatcher(
                history::recordMove, mastership, trackers, this::onTransition, hooks::onRivalGone);
        this.priorityChanges = new PriorityLog();
        this.engine = engineFactory.apply(transitions);
        this.serviceAddresses = new AddressFollower(trackers, transitions::state, engine);
        this.swarm = new SwarmSupervisor(
                stateDir,
                mastership,
                new HealEventForwarder(swarmSnapshots, this::applyVipAssessments, this::onActionEnded),
                timers::recordDockerRequest,
                this::otherAgents,
                this::competingMasters,
                (agent, address) -> firewallProbes.measureOverlay(agent, address, otherAgents()));
        this.cluster = new ClusterVrrpBridge(
                engine, config, () -> Path.of(configStatus.file()), swarm::reconciler, serviceAddresses, stateDir);
        this.peers = new PeerChannelWiring(mastership::isMaster, swarm::reconciler, this::handlePeerRequest, cluster);
        this.maintenance = new Maintenance(stateDir, cluster, engine, peers, swarm, history::recordMaintenance);
        this.settings = new ClusterSettings(config, cluster.membership(), peers, effective -> {
            alerts.apply(effective.alerts());
            swarm.apply(effective.swarm());
        });
        Scheduler.Job refresh = scheduler.every("cluster-settings", () -> Scheduler.UNTIL_WOKEN, settings::refresh);
        cluster.membership().onChange(change -> {
            refresh.wake();
            ChangeNotices.announce(change, this.config, history, alerts);
        });
    }

    /**
     * Starts an agent.
     *
     * @param runDir the directory for the control sockets and the VRRP state file; created if missing
     * @param stateDir the directory for state that must survive a reboot
     * @throws ConfigException if the configuration is invalid
     * @throws StartupException if the run directory is unusable, another agent has locked either directory, or the VRRP
     *     engine cannot run on this host
     */
    public static Agent start(ConfigSupplier configSupplier, Path runDir, Path stateDir)
            throws ConfigException, StartupException {
        return start(configSupplier, runDir, stateDir, VrrpEngineApi::open);
    }

    static Agent start(
            ConfigSupplier configSupplier,
            Path runDir,
            Path stateDir,
            Function<EngineListener, VrrpEngineApi> engineFactory)
            throws ConfigException, StartupException {
        LoadedConfig loaded = configSupplier.load();
        LogSetup.apply(loaded.config().log(), Path.of(loaded.positions().file()));
        logWarnings(loaded.warnings());
        RunDir lockedRunDir;
        try {
            lockedRunDir = RunDir.acquire(runDir);
        } catch (IOException e) {
            throw new StartupException(String.valueOf(e.getMessage()));
        }
        @Nullable Agent agent = null;
        try {
            agent = new Agent(configSupplier, loaded.config(), lockedRunDir, stateDir, engineFactory);
            agent.open(loaded);
            return agent;
        } catch (EngineException | IllegalArgumentException | IOException e) {
            if (agent == null) {
                releaseLock(lockedRunDir);
            } else {
                agent.stop();
            }
            throw new StartupException(String.valueOf(e.getMessage()));
        }
    }

    private synchronized void open(LoadedConfig loaded) throws IOException {
        lockStateDir(config);
        LOG.info(
                "Starting holdfast {} on {}, instances: {}",
                HoldfastVersion.current(),
                config.node(),
                config.vrrp().instances().size());
        hooks.replaceHooks(NotifyHooks.bySubject(config));
        stateFile = new StateFile(
                runDir.path(),
                () -> StateFile.format(
                        config.vrrp(), transitions::state, transitions::priority, transitions::groupState));
        startVrrp();
        // The servers start after VRRP, so that loading their many classes does not delay the first advertisement.
        control = ControlServer.open(
                runDir,
                ControlCommands.handlers(
                        statusService,
                        monitor,
                        history,
                        () -> config,
                        engine,
                        swarm,
                        peers,
                        firewallProbes,
                        alerts,
                        settings,
                        maintenance,
                        this::reload));
        http = new HttpApi(config.http().listen(), config.http().allowedHosts(), pages, eventStreams);
        // Self-healing starts last, because the Docker client takes the longest to load.
        applySwarmAndPeers(config);
        container.start(scheduler, () -> config, stateDir);
        history.start(monitor::resume);
        monitor.start(scheduler);
        startHostChecks(loaded);
        configWatcher.start(scheduler, Path.of(loaded.positions().file()));
    }

    /** Starts the VRRP instances and their trackers (health checks). */
    private void startVrrp() {
        applyRealTime(config.vrrp().realTime());
        cluster.apply(config, START_TIMEOUT);
        running = true;
        trackers.apply(config.vrrp());
    }

    private void applySwarmAndPeers(HoldfastConfig newConfig) {
        settings.apply(newConfig);
        peers.apply(newConfig);
        if (!newConfig.peers().isEnabled()) {
            LOG.info(
                    "{}. To set up a cluster, run: {}",
                    PeersStatus.NO_TOKEN_WARNING,
                    PeersStatus.HOW_TO_JOIN.replace("\n", "; "));
        }
    }

    /**
     * Turns real-time scheduling of the VRRP event loop on or off. If the kernel refuses, this only logs a warning,
     * because VRRP works without it unless all CPUs are busy.
     */
    private void applyRealTime(boolean realTime) {
        // The event loop starts with normal scheduling, so there is nothing to turn off at startup.
        if (realTime || running) {
            // Wait, so that the change takes effect before the first advertisement. Without real-time scheduling, a
            // garbage collection on a busy host can pause the event loop for 150 ms.
            await(
                    engine.realTime(realTime)
                            .thenAccept(refused -> refused.ifPresent(reason ->
                                    LOG.warn("{} (to turn this off, set holdfast.vrrp.real-time = false)", reason))),
                    START_TIMEOUT);
        }
    }

    /** Checks in the background that the scripts and other resources named in the configuration are usable. */
    private void startHostChecks(LoadedConfig loaded) {
        String file = loaded.positions().file();
        configStatus = new AgentSnapshot.Configuration(file, loaded.warnings(), Optional.empty());
        CompletableFuture<List<ConfigWarning>> result = new CompletableFuture<>();
        hostWarnings = result;
        Thread.ofPlatform().daemon().name("host-checks").start(() -> {
            List<ConfigWarning> warnings = ConfigHostChecks.permanentWarnings(loaded, Host.ofThisHost());
            warnings.forEach(warning -> LOG.warn("{}", warning.message()));
            result.complete(warnings);
        });
    }

    /**
     * Locks the state directory, so that two agents cannot overwrite each other's state. The lock is skipped if both
     * self-healing and the peer channel are disabled.
     */
    private void lockStateDir(HoldfastConfig newConfig) throws IOException {
        boolean needsStateDir = newConfig.swarm().enabled() || newConfig.peers().isEnabled();
        if (stateLock != null || !needsStateDir) {
            return;
        }
        try {
            stateLock = DirectoryLock.acquire(stateDir, "state-dir", "state.lock");
        } catch (DirectoryLock.AlreadyLockedException e) {
            throw new IOException(
                    e.getMessage()
                            + ". Stop the other agent first, because a host needs either the package or the container, not both",
                    e);
        } catch (IOException e) {
            // VRRP works without the state directory. The components that need it report their own errors.
            LOG.warn("{}", e.getMessage());
        }
    }

    /** Reads the configuration again and applies it. If it is invalid, logs all errors and changes nothing. */
    public synchronized ReloadResult reload() {
        if (!running) {
            return new ReloadResult(List.of("the agent is stopping"), List.of());
        }
        LoadedConfig loaded;
        try {
            loaded = configWatcher.load();
        } catch (ConfigException e) {
            return rejectInvalidConfig(e);
        }
        HoldfastConfig next = loaded.config();
        logWarnings(loaded.warnings());
        try {
            lockStateDir(next);
        } catch (IOException e) {
            return rejectInapplicableConfig(e);
        }
        // Old and new hooks are both registered during the change, so removed instances still run their stop hooks.
        hooks.addHooks(NotifyHooks.bySubject(next));
        try {
            cluster.apply(next, ENGINE_TIMEOUT);
        } catch (IllegalArgumentException | EngineException e) {
            hooks.replaceHooks(NotifyHooks.bySubject(config));
            return rejectInapplicableConfig(e);
        }
        applyAcceptedConfig(next);
        LogSetup.apply(next.log(), Path.of(loaded.positions().file()));
        reloads.incrementAndGet();
        startHostChecks(loaded);
        stateMayHaveChanged();
        LOG.info(
                "Configuration reloaded, instances: {}", next.vrrp().instances().size());
        return new ReloadResult(List.of(), loaded.warnings());
    }

    /** Reconfigures the remaining components after the VRRP engine has accepted the new configuration. */
    private void applyAcceptedConfig(HoldfastConfig next) {
        HoldfastConfig previous = config;
        config = next;
        if (previous.vrrp().realTime() != next.vrrp().realTime()) {
            applyRealTime(next.vrrp().realTime());
        }
        trackers.apply(next.vrrp());
        hooks.replaceHooks(NotifyHooks.bySubject(next));
        applySwarmAndPeers(next);
        if (http != null && !previous.http().equals(next.http())) {
            http.close();
            http = new HttpApi(next.http().listen(), next.http().allowedHosts(), pages, eventStreams);
        }
    }

    private ReloadResult rejectInvalidConfig(ConfigException e) {
        reloadsRefused.incrementAndGet();
        logWarnings(e.warnings());
        List<String> faults = e.faults().stream().map(ConfigFault::message).toList();
        faults.forEach(fault -> LOG.error(LogRateLimiter.ALWAYS, "{}", fault));
        LOG.error(
                "Reload failed: the new configuration is invalid (errors: {}); keeping the previous" + " configuration",
                faults.size());
        return new ReloadResult(faults, e.warnings());
    }

    private static void logWarnings(List<ConfigWarning> warnings) {
        for (ConfigWarning warning : warnings) {
            LOG.warn(LogRateLimiter.ALWAYS, "{}", warning.message());
        }
    }

    /** Rejects a configuration that is valid, but that cannot be applied on this host. */
    private ReloadResult rejectInapplicableConfig(Exception reason) {
        String message = String.valueOf(reason.getMessage());
        reloadsRefused.incrementAndGet();
        configStatus = new AgentSnapshot.Configuration(
                configStatus.file(), configStatus.warnings(), Optional.of(configStatus.file()));
        LOG.error(
                "Reload failed: the new configuration cannot be applied: {}; keeping the previous" + " configuration",
                message);
        return new ReloadResult(List.of(message), List.of());
    }

    /**
     * Hands the VIPs over to another host, runs the stop hooks and closes all components. Blocks for a few seconds if
     * no host takes over.
     */
    public synchronized void stop() {
        LOG.info("Stopping Holdfast");
        stopClusterWork();
        handOverAndStopVrrp();
        history.close();
        scheduler.close();
        awaitStopHooks();
        statusFeed.close();
        if (http != null) {
            http.close();
        }
        if (control != null) {
            control.close();
        }
        if (stateFile != null) {
            stateFile.close();
        }
        releaseLock(runDir);
        if (stateLock != null) {
            releaseLock(stateLock);
        }
        LOG.info("Holdfast has stopped");
    }

    /**
     * Stops everything that acts on the cluster. This precedes the handover, so that an agent that is shutting down
     * cannot start a forced recovery.
     */
    private void stopClusterWork() {
        settings.stop();
        // Alerts are left to the hosts that keep running.
        alerts.apply(AlertsConfig.DISABLED);
        trackers.close();
        swarm.close();
        history.stop();
        peers.close();
        cluster.stop();
    }

    private void handOverAndStopVrrp() {
        try {
            await(engine.leave(HANDOVER_TIMEOUT), HANDOVER_TIMEOUT.plus(ENGINE_TIMEOUT));
        } catch (EngineException e) {
            LOG.error("The VRRP engine did not stop cleanly: {}", e.getMessage());
        }
        running = false;
    }

    private void awaitStopHooks() {
        try {
            hooks.close(STOP_HOOKS_TIMEOUT);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Makes a {@link #stop} that is in progress release the VIPs immediately, even if no host takes over. */
    public void skipHandover() {
        LOG.info("Stopping without waiting for another host to take over");
        CompletableFuture<Void> _ = engine.stop();
    }

    /**
     * Returns whether this host can leave quorum recovery to the others, because one of them sees a Swarm leader or is
     * a MASTER that can recover the Swarm itself.
     */
    private boolean canLeaveHealingToOthers() {
        return swarm.reconciler()
                .map(Reconciler::world)
                .filter(world -> MastershipAdvice.canLeaveHealingToOthers(world))
                .isPresent();
    }

    /** Returns whether hooks that call {@code docker swarm init --force-new-cluster} are allowed to run. */
    private boolean scriptsMayForce() {
        return config.scriptsMayForce();
    }

    /** Returns whether this host, which has no Swarm leader, should leave the VIPs with their current MASTER. */
    private boolean shouldNotPreempt() {
        return swarm.reconciler()
                .map(Reconciler::world)
                .filter(MastershipAdvice::shouldNotPreempt)
                .isPresent();
    }

    /** Returns the addresses of other hosts that also claim to be MASTER of one of this host's instances. */
    private List<InetAddress> competingMasters() {
        return queryInstances().orElse(List.of()).stream()
                .flatMap(instance -> instance.rival().stream()
                        .map(rival -> AdvertisementSenders.withScope(
                                rival, instance.spec().interfaceName())))
                .distinct()
                .toList();
    }

    /** Routes a request from another agent. Any request that is not listed here is meant for self-healing. */
    private PeerReply handlePeerRequest(String from, PeerRequest request) {
        return switch (request) {
            case PeerRequest.Status status -> statusService.handleStatusRequest(status);
            case PeerRequest.Notes notes -> history.handleSync(notes);
            case PeerRequest.Probe probe -> firewallProbes.answer(probe);
            default ->
                swarm.reconciler().isPresent() ? swarm.answer(from, request) : PeerReply.refused(Reason.DISABLED);
        };
    }

    /** Returns whether the HTTP server is listening. Also true before it has been created, which is not a failure. */
    private boolean isHttpOpen() {
        HttpApi api = http;
        return api == null || api.address().isPresent();
    }

    /**
     * Returns whether the VRRP event loop responds. The systemd watchdog uses this check, which ignores self-healing so
     * that a failure there cannot get the agent killed.
     */
    boolean isAlive() {
        return queryInstances().isPresent();
    }

    /** Returns the status of all VRRP instances, or empty if the event loop fails or does not respond in time. */
    private Optional<List<InstanceStatus>> queryInstances() {
        return engine.status()
                .thenApply(Optional::of)
                .exceptionally(_ -> Optional.empty())
                .completeOnTimeout(Optional.empty(), STATUS_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }

    /** Returns a snapshot of the whole agent, or empty if the VRRP event loop does not respond in time. */
    Optional<AgentSnapshot> status() {
        CompletableFuture<List<InstanceStatus>> instancesFuture = engine.status();
        CompletableFuture<EngineStatus> engineStatus = engine.engineStatus();
        try {
            // The virtual routers of service VIPs are reported separately from the configured instances.
            List<AgentSnapshot.Instance> configuredInstances = new ArrayList<>();
            List<InstanceStatus> serviceRouters = new ArrayList<>();
            for (InstanceStatus instance : awaitStatus(instancesFuture)) {
                String name = instance.spec().name();
                if (ServiceRouters.isServiceRouter(name)) {
                    serviceRouters.add(instance);
                } else {
                    configuredInstances.add(new AgentSnapshot.Instance(instance, trackers.effectsOn(name)));
                }
            }
            return Optional.of(new AgentSnapshot(
                    config.node(),
                    HoldfastVersion.current(),
                    currentConfigStatus(),
                    configuredInstances,
                    awaitStatus(engineStatus),
                    awaitStatus(engine.rejectedByInterface()),
                    trackers.statuses(),
                    hooks.totals(),
                    swarm.status().filter(_ -> !swarm.isWithoutDocker()),
                    peers.peersStatus(),
                    alerts.status(),
                    settings.status(),
                    plannedWork(),
                    processCounters(),
                    serviceRouters));
        } catch (ExecutionException | TimeoutException e) {
            return Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
    }

    private static <T> T awaitStatus(CompletableFuture<T> status)
            throws ExecutionException, InterruptedException, TimeoutException {
        return status.get(STATUS_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    private AgentSnapshot.Configuration currentConfigStatus() {
        AgentSnapshot.Configuration current = configStatus;
        List<ConfigWarning> warnings = Stream.concat(
                        current.warnings().stream(), hostWarnings.getNow(List.of()).stream())
                .toList();
        return new AgentSnapshot.Configuration(
                current.file(), warnings, configWatcher.fault().or(current::reloadError), container.findings());
    }

    /** Returns the hosts whose absence is planned, for example because they are in maintenance mode. */
    private PlannedWork plannedWork() {
        return PlannedWork.of(
                maintenance.isOn(),
                members(),
                otherAgents().hosts(),
                HealClock.system().timestamp());
    }

    private AgentSnapshot.ProcessCounters processCounters() {
        return new AgentSnapshot.ProcessCounters(
                reloads.get(),
                reloadsRefused.get(),
                LogSetup.droppedLines(),
                isHttpOpen(),
                eventStreams.refusals().entrySet().stream()
                        .collect(Collectors.toMap(count -> count.getKey().label(), Map.Entry::getValue)),
                scheduler.failingTasks());
    }

    /** Returns the current VRRP state of each configured instance, by instance name. */
    Map<String, VrrpState> roles() {
        return config.vrrp().instances().stream()
                .map(InstanceConfig::spec)
                .collect(Collectors.toMap(InstanceSpec::name, transitions::state));
    }

    /** Sets the listener for possible role changes. It may run on the event loop, so it must not block. */
    void setChangeListener(Runnable listener) {
        changeListener = listener;
    }

    private MemberList members() {
        return cluster.membership().list();
    }

    private Peers otherAgents() {
        return peers.peers();
    }

    /** Passes a VRRP transition on to the hooks and self-healing. Runs on the VRRP event loop. */
    private void onTransition(NotifyEvent transition) {
        if (!ServiceRouters.isServiceRouter(transition.name())) {
            hooks.onTransition(transition);
        }
        swarm.reconciler().ifPresent(Reconciler::wake);
        stateMayHaveChanged();
    }

    /** Returns the UDP port of the Swarm's overlay networks, if a service is known to use such a network. */
    private Optional<Integer> overlayPort() {
        return swarm.reconciler()
                .flatMap(reconciler -> reconciler.world().addressTracking().overlayPort());
    }

    /**
     * Applies the reconciler's latest assessment of how well this host can serve each VIP. The assessments adjust the
     * VRRP priorities, so that a VIP moves to a host where its service works. This method also tells the reconciler if
     * this host's role for a VIP has changed, and sends the other agents the report by which they compare themselves
     * with this host.
     */
    private void applyVipAssessments(AddressTracking latest) {
        serviceAddresses
                .update(latest)
                .ifPresent(observation -> swarm.reconciler().ifPresent(reconciler -> reconciler.submit(observation)));
        peers.publish(latest.report());
    }

    private void onActionEnded(ActionHistory.Entry entry) {
        timers.recordAction(entry.action(), entry.result(), entry.endedAt().since(entry.startedAt()));
    }

    /** Passes the priority that the trackers have computed for an instance to the VRRP engine, and logs it. */
    private void onPriorityChanged(String instance, EffectivePriority priority) {
        CompletableFuture<Void> _ = engine.track(instance, priority);
        priorityChanges.update(config.vrrp(), instance, priority.priority());
        stateMayHaveChanged();
    }

    /**
     * Refreshes everything that displays the VRRP states: the state file, systemd's status line and the status page.
     */
    private void stateMayHaveChanged() {
        StateFile file = stateFile;
        if (file != null) {
            file.markChanged();
        }
        changeListener.run();
        statusFeed.refresh();
    }

    private static void releaseLock(Closeable lock) {
        try {
            lock.close();
        } catch (IOException e) {
            LOG.warn("Failed to release a directory lock: {}", e.getMessage());
        }
    }
}
