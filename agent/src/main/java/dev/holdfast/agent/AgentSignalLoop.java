package dev.holdfast.agent;

import dev.holdfast.agent.failover.vrrp.VrrpEngineApi;
import dev.holdfast.agent.runtime.ConfigSupplier;
import dev.holdfast.agent.runtime.StartupException;
import dev.holdfast.agent.runtime.jvm.AotCache;
import dev.holdfast.agent.runtime.systemd.SystemdNotifier;
import dev.holdfast.agent.runtime.systemd.SystemdStatusLine;
import dev.holdfast.agent.runtime.systemd.SystemdWatchdog;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.vrrp.engine.ffi.Libc;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandleProxies;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs an {@link Agent} as a daemon: handles POSIX signals and reports the agent's state to systemd.
 *
 * <p>SIGHUP reloads the configuration. SIGTERM and SIGINT hand the VIPs over to another host and stop the agent. A
 * second SIGTERM or SIGINT skips the handover.
 */
final class AgentSignalLoop {
    private static final Logger LOG = LoggerFactory.getLogger(AgentSignalLoop.class);

    /** The time limit for a stop, because a kernel call may hang forever. */
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);

    /** The action that a signal requests from the main thread. */
    enum SignalRequest {
        RELOAD,
        STOP
    }

    private AgentSignalLoop() {}

    /** Blocks until the agent has stopped; throws only if it could not start. */
    static void run(ConfigSupplier source, Path runDir, Path stateDir) throws ConfigException, StartupException {
        // The handlers are installed first, so that a signal during startup is queued and handled afterwards.
        BlockingQueue<SignalRequest> requests = new LinkedBlockingQueue<>();
        onSignal("TERM", () -> requests.add(SignalRequest.STOP));
        onSignal("INT", () -> requests.add(SignalRequest.STOP));
        onSignal("HUP", () -> requests.add(SignalRequest.RELOAD));
        Agent agent = Agent.start(source, runDir, stateDir);
        Path libDirectory = Path.of(System.getProperty("java.library.path", ""));
        AotCache.warningIfUnused(libDirectory, System.getProperty("java.vm.info", ""))
                .ifPresent(LOG::warn);
        SystemdNotifier systemd =
                SystemdNotifier.of(System.getenv(), ProcessHandle.current().pid());
        // The watchdog checks only the VRRP event loop, so that a failure of self-healing cannot get the agent killed.
        VrrpEngineApi engine = agent.components().engine;
        VrrpEventDispatcher vrrpEvents = agent.components().vrrpEvents;
        try (SystemdWatchdog watchdog =
                SystemdWatchdog.start(systemd, engine::isResponsive, () -> SystemdStatusLine.of(vrrpEvents.roles()))) {
            vrrpEvents.onChange(watchdog::onStatusChanged);
            systemd.notifyReady();
            handleSignals(agent, requests, systemd, watchdog);
        }
    }

    /** Reloads for each SIGHUP until the first stop signal arrives, and then stops the agent. */
    private static void handleSignals(
            Agent agent, BlockingQueue<SignalRequest> requests, SystemdNotifier systemd, SystemdWatchdog watchdog) {
        try {
            while (requests.take() == SignalRequest.RELOAD) {
                systemd.notifyReloading();
                agent.reload();
                systemd.notifyReady();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        watchdog.onStopping();
        Thread.ofPlatform().daemon().name("leave-limit").start(() -> superviseStop(agent, requests));
        agent.stop();
    }

    /**
     * Skips the handover if a second stop signal arrives, and halts the JVM if the stop times out. This runs on a
     * daemon thread that never needs to be canceled, because after a normal stop the process exits before the deadline.
     */
    private static void superviseStop(Agent agent, BlockingQueue<SignalRequest> requests) {
        long deadline = System.nanoTime() + STOP_TIMEOUT.toNanos();
        try {
            for (long remaining = STOP_TIMEOUT.toNanos(); remaining > 0; remaining = deadline - System.nanoTime()) {
                if (requests.poll(remaining, TimeUnit.NANOSECONDS) == SignalRequest.STOP) {
                    agent.skipHandover();
                }
            }
            LOG.error("The agent did not stop within {} s; exiting now", STOP_TIMEOUT.toSeconds());
            Runtime.getRuntime().halt(1);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Installs a handler that replaces the signal's default action. {@code sun.misc.Signal} is the JDK's only API for
     * that. This uses reflection, because javac warns about each direct use and the warning can't be suppressed.
     *
     * @param name the signal's name without the prefix SIG, for example HUP
     * @param action runs on a JDK thread and must return quickly
     */
    static void onSignal(String name, Runnable action) {
        try {
            // Without reflection, this would be: Signal.handle(new Signal(name), _ -> action.run()).
            Class<?> signalClass = Class.forName("sun.misc.Signal");
            Class<?> handlerClass = Class.forName("sun.misc.SignalHandler");
            MethodHandle run = MethodHandles.lookup()
                    .findVirtual(Runnable.class, "run", MethodType.methodType(void.class))
                    .bindTo(action);
            Object proxy = MethodHandleProxies.asInterfaceInstance(
                    handlerClass, MethodHandles.dropArguments(run, 0, signalClass));
            Object namedSignal = signalClass.getConstructor(String.class).newInstance(name);
            Method handle = signalClass.getMethod("handle", signalClass, handlerClass);
            Object sigIgn = handlerClass.getField("SIG_IGN").get(null);
            Object previousHandler = handle.invoke(null, namedSignal, proxy);
            if (sigIgn.equals(previousHandler)) {
                // The JVM installs no handler for a signal that the parent process ignored, as nohup and background
                // jobs do. Restore the default disposition and try again.
                Libc.resetSignal((int) signalClass.getMethod("getNumber").invoke(namedSignal));
                Object _ = handle.invoke(null, namedSignal, proxy);
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this Java runtime can't handle SIG" + name, e);
        }
    }
}
