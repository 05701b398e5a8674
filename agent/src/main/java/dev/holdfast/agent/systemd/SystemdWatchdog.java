package dev.holdfast.agent.systemd;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Sends the service manager four keep-alives per watchdog period, and the agent's status when it changes. */
public final class SystemdWatchdog implements AutoCloseable {
    private static final Duration PERIOD_WITHOUT_WATCHDOG = Duration.ofMinutes(1);

    private final SystemdNotifier manager;
    private final BooleanSupplier healthy;
    private final Supplier<String> status;
    private final Duration period;
    private final Semaphore changes = new Semaphore(0);
    private String lastStatus = "";
    private volatile boolean stopping;
    private volatile boolean closed;

    private SystemdWatchdog(SystemdNotifier manager, BooleanSupplier healthy, Supplier<String> status) {
        this.manager = manager;
        this.healthy = healthy;
        this.status = status;
        this.period = manager.watchdog().map(limit -> limit.dividedBy(4)).orElse(PERIOD_WITHOUT_WATCHDOG);
    }

    /**
     * Starts the heartbeat if there is a service manager.
     *
     * @param healthy whether the event loop answers; may block
     * @param status one line for people
     */
    public static SystemdWatchdog start(SystemdNotifier manager, BooleanSupplier healthy, Supplier<String> status) {
        SystemdWatchdog heartbeat = new SystemdWatchdog(manager, healthy, status);
        if (manager.isPresent()) {
            // Use a platform thread: it must run even if all carriers of virtual threads are blocked.
            Thread.ofPlatform().daemon().name("heartbeat").start(heartbeat::work);
        }
        return heartbeat;
    }

    /** Signals that the status may have changed. Never blocks. */
    public void changed() {
        changes.release();
    }

    /**
     * Reports shutdown and stops checking the event loop. Shutdown has its own time limit, and the watchdog must not
     * interrupt a hand-over.
     */
    public void stopping() {
        manager.stopping();
        stopping = true;
        changes.release();
    }

    @Override
    public void close() {
        closed = true;
        changes.release();
    }

    private void work() {
        long next = System.nanoTime();
        while (!closed) {
            if (System.nanoTime() - next >= 0) {
                next = System.nanoTime() + period.toNanos();
                if (manager.watchdog().isPresent() && (stopping || healthy.getAsBoolean())) {
                    manager.alive();
                }
            }
            sendStatusIfChanged();
            try {
                if (changes.tryAcquire(Math.max(0, next - System.nanoTime()), TimeUnit.NANOSECONDS)) {
                    changes.drainPermits();
                }
            } catch (InterruptedException e) {
                return;
            }
        }
    }

    private void sendStatusIfChanged() {
        String now = stopping ? "leaving" : status.get();
        if (!now.equals(lastStatus)) {
            lastStatus = now;
            manager.status(now);
        }
    }
}
