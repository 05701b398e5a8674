package dev.holdfast.agent;

import dev.holdfast.agent.cli.Cli.ConfigSupplier;
import dev.holdfast.agent.cli.Cli.RunFailure;
import dev.holdfast.agent.systemd.SystemdNotifier;
import dev.holdfast.agent.systemd.SystemdStatusLine;
import dev.holdfast.agent.systemd.SystemdWatchdog;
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

/** Runs an agent until TERM or INT stops it. A second such signal skips the hand-over. HUP reloads. */
final class AgentSignalLoop {
    private static final Logger LOG = LoggerFactory.getLogger(AgentSignalLoop.class);

    /** The time limit for a stop, because a kernel call may hang forever. */
    private static final Duration LEAVE_LIMIT = Duration.ofSeconds(30);

    /** What a signal asks for. */
    enum Order {
        RELOAD,
        LEAVE
    }

    private AgentSignalLoop() {}

    /** Blocks until the agent has stopped; throws only if it could not start. */
    static void run(ConfigSupplier source, Path runDir, Path stateDir) throws ConfigException, RunFailure {
        // First, so that a signal during the start is queued and handled afterwards.
        BlockingQueue<Order> orders = new LinkedBlockingQueue<>();
        onSignal("TERM", () -> orders.add(Order.LEAVE));
        onSignal("INT", () -> orders.add(Order.LEAVE));
        onSignal("HUP", () -> orders.add(Order.RELOAD));
        Agent agent = Agent.start(source, runDir, stateDir);
        StartCache.complaint(
                        Path.of(System.getProperty("java.library.path", "")), System.getProperty("java.vm.info", ""))
                .ifPresent(LOG::warn);
        StartCache.keepSmall(agent::rehearse);
        SystemdNotifier manager =
                SystemdNotifier.of(System.getenv(), ProcessHandle.current().pid());
        try (SystemdWatchdog heartbeat = SystemdWatchdog.start(
                manager, () -> agent.status().isPresent(), () -> SystemdStatusLine.of(agent.roles()))) {
            agent.whenChanged(heartbeat::changed);
            manager.ready();
            obey(agent, orders, manager, heartbeat);
        }
    }

    private static void obey(
            Agent agent, BlockingQueue<Order> orders, SystemdNotifier manager, SystemdWatchdog heartbeat) {
        try {
            while (orders.take() == Order.RELOAD) {
                manager.reloading();
                agent.reload();
                manager.ready();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        heartbeat.leaving();
        Thread.ofPlatform().daemon().name("leave-limit").start(() -> watchLeaving(agent, orders));
        agent.stop();
    }

    /** A second stop signal skips the hand-over. Halts the process if the stop takes too long. */
    private static void watchLeaving(Agent agent, BlockingQueue<Order> orders) {
        long end = System.nanoTime() + LEAVE_LIMIT.toNanos();
        try {
            for (long left = LEAVE_LIMIT.toNanos(); left > 0; left = end - System.nanoTime()) {
                if (orders.poll(left, TimeUnit.NANOSECONDS) == Order.LEAVE) {
                    agent.hurry();
                }
            }
            LOG.error("The agent did not stop within {} s: exiting now", LEAVE_LIMIT.toSeconds());
            Runtime.getRuntime().halt(1);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Installs a handler that replaces the signal's default action. {@code sun.misc.Signal} is the JDK's only API for
     * that. This uses reflection, because javac warns about each direct use and the warning can't be suppressed.
     *
     * @param name without SIG, for example HUP
     * @param action runs on a JDK thread and must return quickly
     */
    static void onSignal(String name, Runnable action) {
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handler = Class.forName("sun.misc.SignalHandler");
            MethodHandle run = MethodHandles.lookup()
                    .findVirtual(Runnable.class, "run", MethodType.methodType(void.class))
                    .bindTo(action);
            Object proxy =
                    MethodHandleProxies.asInterfaceInstance(handler, MethodHandles.dropArguments(run, 0, signal));
            Object wanted = signal.getConstructor(String.class).newInstance(name);
            Method handle = signal.getMethod("handle", signal, handler);
            Object ignored = handler.getField("SIG_IGN").get(null);
            if (ignored.equals(handle.invoke(null, wanted, proxy))) {
                // The JVM keeps ignoring what nohup or a shell's background job ignores, but the agent needs HUP and
                // INT.
                Libc.resetSignal((int) signal.getMethod("getNumber").invoke(wanted));
                Object _ = handle.invoke(null, wanted, proxy);
            }
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this Java runtime can't handle SIG" + name, e);
        }
    }
}
