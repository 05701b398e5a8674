package dev.holdfast.agent.runtime.systemd;

import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.ffi.UnixDatagram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the agent's state to systemd or another supervisor that supports sd_notify(3).
 *
 * <p>The container's entrypoint is a shell script that cannot receive datagrams, so it gets the same messages as lines
 * in the pipe that {@code NOTIFY_PIPE} names. If neither that variable nor {@code NOTIFY_SOCKET} is set, nothing is
 * sent. A failure to send only logs a warning.
 */
public final class SystemdNotifier {
    private static final Logger LOG = LoggerFactory.getLogger(SystemdNotifier.class);

    private static final String NOTIFY_SOCKET = "NOTIFY_SOCKET";
    private static final String NOTIFY_PIPE = "NOTIFY_PIPE";
    private static final String WATCHDOG_USEC = "WATCHDOG_USEC";
    private static final String WATCHDOG_PID = "WATCHDOG_PID";

    /** Empty if there is no service manager. */
    private final Optional<Channel> channel;

    private final Optional<Duration> watchdogTimeout;
    /** Set after a failed send and cleared by a successful one, so that a series of failures is logged once. */
    private final AtomicBoolean warned = new AtomicBoolean();

    private interface Channel {
        void send(String message) throws IOException;
    }

    private SystemdNotifier(Optional<Channel> channel, Optional<Duration> watchdogTimeout) {
        this.channel = channel;
        this.watchdogTimeout = watchdogTimeout;
    }

    /**
     * Finds the service manager, if any, in the environment.
     *
     * @param pid this process's ID; the watchdog is ignored if {@code WATCHDOG_PID} names a different process
     */
    public static SystemdNotifier of(Map<String, String> environment, long pid) {
        Optional<Channel> channel = findChannel(environment);
        return new SystemdNotifier(
                channel, channel.isPresent() ? parseWatchdogTimeout(environment, pid) : Optional.empty());
    }

    private static Optional<Channel> findChannel(Map<String, String> environment) {
        String pipe = environment.getOrDefault(NOTIFY_PIPE, "");
        if (!pipe.isEmpty()) {
            return Optional.of(message -> Files.writeString(Path.of(pipe), message + "\n", StandardOpenOption.APPEND));
        }
        String socket = environment.getOrDefault(NOTIFY_SOCKET, "");
        return socket.isEmpty() ? Optional.empty() : Optional.of(message -> UnixDatagram.send(socket, message));
    }

    private static Optional<Duration> parseWatchdogTimeout(Map<String, String> environment, long pid) {
        String watchedPid = environment.getOrDefault(WATCHDOG_PID, "");
        try {
            long micros = Long.parseLong(environment.getOrDefault(WATCHDOG_USEC, "0"));
            if (micros <= 0) {
                return Optional.empty();
            }
            boolean watchesThisProcess = watchedPid.isEmpty() || Long.parseLong(watchedPid) == pid;
            if (!watchesThisProcess) {
                return Optional.empty();
            }
            return Optional.of(Duration.ofNanos(Math.multiplyExact(micros, 1_000)));
        } catch (NumberFormatException | ArithmeticException e) {
            LOG.warn("{} or {} is invalid, so the systemd watchdog is disabled", WATCHDOG_USEC, WATCHDOG_PID);
            return Optional.empty();
        }
    }

    /** Returns whether there is a service manager to notify. */
    public boolean isPresent() {
        return channel.isPresent();
    }

    /** Returns how long systemd waits for {@link #sendKeepAlive} before it restarts the agent, if at all. */
    public Optional<Duration> watchdogTimeout() {
        return watchdogTimeout;
    }

    /** Reports that the agent is running its configuration. */
    public void notifyReady() {
        send("READY=1");
    }

    /** Reports that a reload has begun. {@link #notifyReady} reports its end. */
    public void notifyReloading() {
        // systemd expects CLOCK_MONOTONIC here (see Type=notify-reload in systemd.service(5)), which is the clock that
        // System.nanoTime() reads.
        send("RELOADING=1\nMONOTONIC_USEC=" + System.nanoTime() / 1_000);
    }

    /** Reports that the agent is stopping. */
    public void notifyStopping() {
        send("STOPPING=1");
    }

    /** Resets the service manager's watchdog timer. */
    public void sendKeepAlive() {
        send("WATCHDOG=1");
    }

    /** Sets the line that {@code systemctl status} shows. */
    public void notifyStatus(String line) {
        send("STATUS=" + line.replace('\n', ' '));
    }

    private void send(String text) {
        if (channel.isEmpty()) {
            return;
        }
        try {
            channel.get().send(text);
            warned.set(false);
        } catch (IOException | SystemCallException | IllegalArgumentException e) {
            if (!warned.getAndSet(true)) {
                LOG.warn("Cannot notify the service manager: {}", e.getMessage());
            }
        }
    }
}
