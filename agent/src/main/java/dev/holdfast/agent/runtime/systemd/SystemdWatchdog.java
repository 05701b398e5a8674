package dev.holdfast.agent.runtime.systemd;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Sends keep-alives to systemd for as long as the VRRP event loop responds, so that systemd restarts an agent
 * that hangs. It also sends the agent's status line whenever that changes.
 *
 * <p>One thread does both, from {@link #start} until {@link #close}. It sleeps until the next keep-alive is due, or
 * until another thread wakes it. After {@link #onStopping}, it sends keep-alives without checking the event loop.
 */
public final class SystemdWatchdog implements AutoCloseable {
    /** Without a watchdog no keep-alives are sent, and the thread wakes up only to check the status line. */
    private static final Duration PERIOD_WITHOUT_WATCHDOG = Duration.ofMinutes(1);

    private static final int KEEP_ALIVES_PER_TIMEOUT = 4;

    private final SystemdNotifier notifier;
    private final BooleanSupplier healthy;
    private final Supplier<String> status;
    private final Duration period;
    private final Semaphore wakeUps = new Semaphore(0);
    /** The status line that was sent last. Only the watchdog's thread uses it. */
    private String lastStatus = "";

    private volatile boolean stopping;
    private volatile boolean closed;

    private SystemdWatchdog(SystemdNotifier notifier, BooleanSupplier healthy, Supplier<String> status) {
        this.notifier = notifier;
        this.healthy = healthy;
        this.status = status;
        this.period = notifier.watchdogTimeout()
                .map(timeout -> timeout.dividedBy(KEEP_ALIVES_PER_TIMEOUT))
                .orElse(PERIOD_WITHOUT_WATCHDOG);
    }

    /**
     * Starts the watchdog's thread if there is a service manager.
     *
     * @param healthy checks whether the VRRP event loop responds; may block
     * @param status supplies the line that {@code systemctl status} shows
     */
    public static SystemdWatchdog start(SystemdNotifier notifier, BooleanSupplier healthy, Supplier<String> status) {
        SystemdWatchdog watchdog = new SystemdWatchdog(notifier, healthy, status);
        if (notifier.isPresent()) {
            // Use a platform thread: it must run even if all carriers of virtual threads are blocked.
            Thread.ofPlatform().daemon().name("heartbeat").start(watchdog::run);
        }
        return watchdog;
    }

    /** Signals that the status may have changed. Never blocks. */
    public void onStatusChanged() {
        wakeUps.release();
    }

    /**
     * Reports shutdown and stops checking the event loop. Shutdown has its own time limit, and the watchdog must not
     * interrupt a handover.
     */
    public void onStopping() {
        notifier.notifyStopping();
        stopping = true;
        wakeUps.release();
    }

    @Override
    public void close() {
        closed = true;
        wakeUps.release();
    }

    private void run() {
        long nextKeepAlive = System.nanoTime();
        while (!closed) {
            boolean keepAliveDue = System.nanoTime() - nextKeepAlive >= 0;
            if (keepAliveDue) {
                nextKeepAlive = System.nanoTime() + period.toNanos();
                sendKeepAliveIfHealthy();
            }
            sendStatusIfChanged();
            try {
                sleepUntilDeadlineOrWakeUp(nextKeepAlive);
            } catch (InterruptedException e) {
                return;
            }
        }
    }

    private void sendKeepAliveIfHealthy() {
        if (notifier.watchdogTimeout().isPresent() && (stopping || healthy.getAsBoolean())) {
            notifier.sendKeepAlive();
        }
    }

    /** Sleeps until {@link System#nanoTime} reaches the deadline, or until another thread releases {@link #wakeUps}. */
    private void sleepUntilDeadlineOrWakeUp(long deadlineNanos) throws InterruptedException {
        boolean woken = wakeUps.tryAcquire(Math.max(0, deadlineNanos - System.nanoTime()), TimeUnit.NANOSECONDS);
        if (woken) {
            // One pass of the loop serves all wake-ups so far.
            wakeUps.drainPermits();
        }
    }

    private void sendStatusIfChanged() {
        String currentStatus = stopping ? "stopping" : status.get();
        if (!currentStatus.equals(lastStatus)) {
            lastStatus = currentStatus;
            notifier.notifyStatus(currentStatus);
        }
    }
}
