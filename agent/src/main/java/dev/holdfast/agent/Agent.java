package dev.holdfast.agent;

import static dev.holdfast.agent.failover.vrrp.VrrpEngineApi.await;

import dev.holdfast.agent.api.control.ControlServer;
import dev.holdfast.agent.api.control.DirectoryLock;
import dev.holdfast.agent.api.control.RunDir;
import dev.holdfast.agent.api.http.HttpApi;
import dev.holdfast.agent.api.http.ServerSentEvents;
import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.failover.notify.NotifyHooks;
import dev.holdfast.agent.failover.vrrp.VrrpEngineApi;
import dev.holdfast.agent.runtime.ActiveConfig;
import dev.holdfast.agent.runtime.ConfigSupplier;
import dev.holdfast.agent.runtime.HoldfastVersion;
import dev.holdfast.agent.runtime.ReloadResult;
import dev.holdfast.agent.runtime.StartupException;
import dev.holdfast.config.AlertsConfig;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.loader.LoadedConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.swarm.host.StateDirectory;
import dev.holdfast.swarm.host.StateMigrationCodec;
import dev.holdfast.vrrp.engine.status.EngineException;
import dev.holdfast.vrrp.engine.status.EngineListener;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The life cycle of the daemon's {@link Components}, which {@link AgentSignalLoop} drives:
 *
 * <ol>
 *   <li>{@link #start} locks the directories and starts the components. VRRP starts first, so that loading the others
 *       does not delay the first advertisement.
 *   <li>{@link #reload} may run any number of times. The VRRP engine gets the new configuration first, because it may
 *       reject it. The other components follow only if it does not.
 *   <li>{@link #stop} stops self-healing, hands the VIPs over, and closes the rest. An agent cannot be restarted.
 * </ol>
 *
 * <p>This object's lock serializes the three steps, which wait for the components. The components have no reference to
 * this object, so they cannot wait for the lock in turn.
 */
public final class Agent {
    private static final Logger LOG = LoggerFactory.getLogger(Agent.class);

    /** The timeout for a request to the VRRP engine. */
    private static final Duration ENGINE_TIMEOUT = Duration.ofSeconds(5);

    /** The timeout for a request to the VRRP engine at startup, when the host may be busy booting. */
    private static final Duration START_TIMEOUT = Duration.ofMinutes(1);

    /** The timeout for handing over all VIPs when the agent stops. With VRRP version 2, this takes at most 3 s. */
    private static final Duration HANDOVER_TIMEOUT = Duration.ofSeconds(10);

    /** How long all hooks together may run when the agent stops. */
    private static final Duration STOP_HOOKS_TIMEOUT = Duration.ofSeconds(5);

    private final ActiveConfig config;
    private final RunDir runDir;
    private final Path stateDir;
    private final Components components;

    /** Null until a configuration needs the state directory; then held until the agent stops. */
    private @Nullable DirectoryLock stateLock;

    private @Nullable ControlServer control;
    private @Nullable HttpApi http;

    private Agent(ActiveConfig config, RunDir runDir, Path stateDir, Components components) {
        this.config = config;
        this.runDir = runDir;
        this.stateDir = stateDir;
        this.components = components;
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
        ActiveConfig config = new ActiveConfig(configSupplier);
        RunDir lockedRunDir;
        try {
            lockedRunDir = RunDir.acquire(runDir);
        } catch (IOException e) {
            throw new StartupException(String.valueOf(e.getMessage()));
        }
        @Nullable Agent agent = null;
        try {
            Components components = new Components(config, lockedRunDir.path(), stateDir, engineFactory);
            agent = new Agent(config, lockedRunDir, stateDir, components);
            agent.startComponents();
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

    Components components() {
        return components;
    }

    private synchronized void startComponents() throws IOException {
        HoldfastConfig initial = config.get();
        lockStateDir(initial);
        LOG.info(
                "Starting holdfast {} on {}, instances: {}",
                HoldfastVersion.current(),
                initial.node(),
                initial.vrrp().instances().size());
        components.hooks.replaceHooks(NotifyHooks.bySubject(initial));
        if (initial.vrrp().realTime()) {
            setRealTime(true);
        }
        components.vrrp.apply(initial, START_TIMEOUT);
        components.trackers.apply(initial.vrrp());
        // The servers start after VRRP, so that loading their many classes does not delay the first advertisement.
        control = ControlServer.open(runDir, components.commands(config, this::reload));
        restartHttp(initial);
        // Self-healing starts last, because the Docker client takes the longest to load.
        applySwarmAndPeers(initial);
        components.container.start(components.scheduler, config, stateDir);
        components.history.start(components.monitor::resume);
        components.monitor.start(components.scheduler);
        config.startChecks(components.scheduler);
    }

    /** Reads the configuration again and applies it. If it is invalid, logs all errors and changes nothing. */
    public synchronized ReloadResult reload() {
        if (!components.vrrp.isRunning()) {
            return new ReloadResult(List.of("the agent is stopping"), List.of());
        }
        LoadedConfig loaded;
        try {
            loaded = config.readFile();
        } catch (ConfigException e) {
            return config.rejectInvalid(e);
        }
        HoldfastConfig previous = config.get();
        HoldfastConfig next = loaded.config();
        try {
            lockStateDir(next);
            // Old and new hooks are both registered during the change, so removed instances still run their stop hooks.
            components.hooks.addHooks(NotifyHooks.bySubject(next));
            components.vrrp.apply(next, ENGINE_TIMEOUT);
        } catch (IOException | IllegalArgumentException | EngineException e) {
            components.hooks.replaceHooks(NotifyHooks.bySubject(previous));
            return config.rejectInapplicable(e);
        }
        config.accept(loaded);
        if (previous.vrrp().realTime() != next.vrrp().realTime()) {
            setRealTime(next.vrrp().realTime());
        }
        components.trackers.apply(next.vrrp());
        components.hooks.replaceHooks(NotifyHooks.bySubject(next));
        applySwarmAndPeers(next);
        if (!previous.http().equals(next.http())) {
            restartHttp(next);
        }
        components.vrrpEvents.notifyChanged();
        LOG.info(
                "Configuration reloaded, instances: {}", next.vrrp().instances().size());
        return new ReloadResult(List.of(), loaded.warnings());
    }

    /**
     * Hands the VIPs over to another host, runs the stop hooks and closes all components. Blocks for a few seconds if
     * no host takes over.
     */
    public synchronized void stop() {
        LOG.info("Stopping Holdfast");
        stopClusterWork();
        handOverAndStopVrrp();
        components.history.close();
        components.scheduler.close();
        awaitStopHooks();
        components.statusFeed.close();
        if (http != null) {
            http.close();
        }
        if (control != null) {
            control.close();
        }
        components.stateFile.close();
        releaseLock(runDir);
        if (stateLock != null) {
            releaseLock(stateLock);
        }
        LOG.info("Holdfast has stopped");
    }

    /** Makes a {@link #stop} that is in progress release the VIPs immediately, even if no host takes over. */
    public void skipHandover() {
        LOG.info("Stopping without waiting for another host to take over");
        CompletableFuture<Void> _ = components.engine.stop();
    }

    private void applySwarmAndPeers(HoldfastConfig newConfig) {
        components.settings.apply(newConfig);
        components.peers.apply(newConfig);
        if (!newConfig.peers().isEnabled()) {
            LOG.info(
                    "{}. To set up a cluster, run: {}",
                    PeersStatus.NO_TOKEN_WARNING,
                    PeersStatus.HOW_TO_JOIN.replace("\n", "; "));
        }
    }

    private void restartHttp(HoldfastConfig newConfig) {
        if (http != null) {
            http.close();
        }
        http = new HttpApi(
                newConfig.http(), components.pages, new ServerSentEvents(components.statusFeed), components.httpStatus);
    }

    /**
     * Turns real-time scheduling of the VRRP event loop on or off. If the kernel refuses, this only logs a warning,
     * because VRRP works without it unless all CPUs are busy.
     */
    private void setRealTime(boolean realTime) {
        // Wait, so that the change takes effect before the first advertisement. Without real-time scheduling, a garbage
        // collection on a busy host can pause the event loop for 150 ms.
        await(components.engine.realTime(realTime), START_TIMEOUT)
                .ifPresent(reason -> LOG.warn("{} (to turn this off, set holdfast.vrrp.real-time = false)", reason));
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
            StateMigrationCodec.run(StateDirectory.in(stateDir));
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

    /**
     * Stops everything that acts on the cluster. This precedes the handover, so that an agent that is shutting down
     * cannot start a forced recovery.
     */
    private void stopClusterWork() {
        components.settings.stop();
        // Alerts are left to the hosts that keep running.
        components.alerts.apply(AlertsConfig.DISABLED);
        components.trackers.close();
        components.swarm.close();
        components.history.stop();
        components.peers.close();
        components.vrrp.stop();
    }

    private void handOverAndStopVrrp() {
        try {
            await(components.engine.leave(HANDOVER_TIMEOUT), HANDOVER_TIMEOUT.plus(ENGINE_TIMEOUT));
        } catch (EngineException e) {
            LOG.error("The VRRP engine did not stop cleanly: {}", e.getMessage());
        }
    }

    private void awaitStopHooks() {
        try {
            components.hooks.close(STOP_HOOKS_TIMEOUT);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void releaseLock(Closeable lock) {
        try {
            lock.close();
        } catch (IOException e) {
            LOG.warn("Failed to release a directory lock: {}", e.getMessage());
        }
    }
}
