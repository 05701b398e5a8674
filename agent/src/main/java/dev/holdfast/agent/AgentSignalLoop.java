package dev.holdfast.agent;

import dev.holdfast.agent.cli.Cli.ConfigSupplier;
import dev.holdfast.agent.service.SystemdNotifier;
import dev.holdfast.agent.service.SystemdStatusLine;
import dev.holdfast.agent.service.SystemdWatchdog;
import dev.holdfast.agent.signals.Signals;
import dev.holdfast.config.report.ConfigException;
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
    static void run(ConfigSupplier source, Path runDir, Path stateDir) throws ConfigException, AgentException {
        // First, so that a signal during the start is queued and handled afterwards.
        BlockingQueue<Order> orders = new LinkedBlockingQueue<>();
        Signals.on("TERM", () -> orders.add(Order.LEAVE));
        Signals.on("INT", () -> orders.add(Order.LEAVE));
        Signals.on("HUP", () -> orders.add(Order.RELOAD));
        Agent agent = Agent.start(source, runDir, stateDir);
        StartCache.complaint(
                        Path.of(System.getProperty("java.library.path", "")), System.getProperty("java.vm.info", ""))
                .ifPresent(LOG::warn);
        StartCache.keepSmall(agent::rehearse);
        SystemdNotifier manager =
                SystemdNotifier.of(System.getenv(), ProcessHandle.current().pid());
        try (SystemdWatchdog heartbeat =
                SystemdWatchdog.start(manager, agent::isWell, () -> SystemdStatusLine.of(agent.roles()))) {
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
}
