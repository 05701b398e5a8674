package dev.holdfast.agent.systemd;

import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.ffi.UnixDatagram;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the agent's state to systemd or another supervisor that supports sd_notify(3). Sends nothing without
 * {@code NOTIFY_SOCKET}. A failure to send only logs a warning.
 */
public final class SystemdNotifier {
    private static final Logger LOG = LoggerFactory.getLogger(SystemdNotifier.class);

    private static final String SOCKET = "NOTIFY_SOCKET";
    private static final String WATCHDOG = "WATCHDOG_USEC";
    private static final String WATCHDOG_PROCESS = "WATCHDOG_PID";

    /** Empty if there is no service manager. */
    private final String socket;

    private final Optional<Duration> watchdog;
    private final AtomicBoolean warned = new AtomicBoolean();

    private SystemdNotifier(String socket, Optional<Duration> watchdog) {
        this.socket = socket;
        this.watchdog = watchdog;
    }

    /**
     * Finds the service manager, if any, in the environment.
     *
     * @param pid this process's id; the watchdog may be meant for another process
     */
    public static SystemdNotifier of(Map<String, String> environment, long pid) {
        String socket = environment.getOrDefault(SOCKET, "");
        return new SystemdNotifier(socket, socket.isEmpty() ? Optional.empty() : watchdog(environment, pid));
    }

    private static Optional<Duration> watchdog(Map<String, String> environment, long pid) {
        String process = environment.getOrDefault(WATCHDOG_PROCESS, "");
        try {
            long micros = Long.parseLong(environment.getOrDefault(WATCHDOG, "0"));
            return micros > 0 && (process.isEmpty() || Long.parseLong(process) == pid)
                    ? Optional.of(Duration.ofNanos(Math.multiplyExact(micros, 1_000)))
                    : Optional.empty();
        } catch (NumberFormatException | ArithmeticException e) {
            LOG.warn("{} or {} is invalid, so there is no watchdog", WATCHDOG, WATCHDOG_PROCESS);
            return Optional.empty();
        }
    }

    /** Whether there is a service manager to notify. */
    public boolean isPresent() {
        return !socket.isEmpty();
    }

    /** The time without {@link #alive} after which the service manager kills and restarts the agent. */
    public Optional<Duration> watchdog() {
        return watchdog;
    }

    /** Reports that the agent is running its configuration. */
    public void ready() {
        send("READY=1");
    }

    /** A new configuration is being read; {@link #ready} ends it. */
    public void reloading() {
        // The JDK's clock is CLOCK_MONOTONIC, as it must be here (Type=notify-reload, systemd.service(5)).
        send("RELOADING=1\nMONOTONIC_USEC=" + System.nanoTime() / 1_000);
    }

    /** Reports that the agent is stopping. */
    public void stopping() {
        send("STOPPING=1");
    }

    /** Resets the {@link #watchdog} timer. */
    public void alive() {
        send("WATCHDOG=1");
    }

    /**
     * What the agent is doing.
     *
     * @param line for people; one line
     */
    public void status(String line) {
        send("STATUS=" + line.replace('\n', ' '));
    }

    private void send(String text) {
        if (!isPresent()) {
            return;
        }
        try {
            UnixDatagram.send(socket, text);
            warned.set(false);
        } catch (SystemCallException | IllegalArgumentException e) {
            if (!warned.getAndSet(true)) {
                LOG.warn("Can't notify the service manager at {}: {}", SOCKET, e.getMessage());
            }
        }
    }
}
