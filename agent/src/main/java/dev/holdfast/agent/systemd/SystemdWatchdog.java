package dev.holdfast.agent.systemd;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Sends the service manager four keep-alives per watchdog period, and the agent's status when it changes. */
public final class SystemdWatchdog implements AutoCloseable {
    private static final Duration WITHOUT_WATCHDOG = Duration.ofMinutes(1);

    private final SystemdNotifier manager;
    private final BooleanSupplier well;
    private final Supplier<String> status;
    private final Duration period;
    private final Semaphore changes = new Semaphore(0);
    private String told = "";
    private volatile boolean leaving;
    private volatile boolean closed;

    private SystemdWatchdog(SystemdNotifier manager, BooleanSupplier well, Supplier<String> status) {
        this.manager = manager;
        this.well = well;
        this.status = status;
        this.period = manager.watchdog().map(limit -> limit.dividedBy(4)).orElse(WITHOUT_WATCHDOG);
    }

    /**
     * Starts the heartbeat if there is a service manager.
     *
     * @param well whether the event loop answers; may block
     * @param status one line for people
     */
    public static SystemdWatchdog start(SystemdNotifier manager, BooleanSupplier well, Supplier<String> status) {
        SystemdWatchdog heartbeat = new SystemdWatchdog(manager, well, status);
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
    public void leaving() {
        manager.stopping();
        leaving = true;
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
                if (manager.watchdog().isPresent() && (leaving || well.getAsBoolean())) {
                    manager.alive();
                }
            }
            tellStatus();
            try {
                if (changes.tryAcquire(Math.max(0, next - System.nanoTime()), TimeUnit.NANOSECONDS)) {
                    changes.drainPermits();
                }
            } catch (InterruptedException e) {
                return;
            }
        }
    }

    private void tellStatus() {
        String now = leaving ? "leaving" : status.get();
        if (!now.equals(told)) {
            told = now;
            manager.status(now);
        }
    }
}
