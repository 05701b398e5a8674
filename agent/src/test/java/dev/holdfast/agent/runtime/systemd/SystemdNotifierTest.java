package dev.holdfast.agent.runtime.systemd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.holdfast.vrrp.election.VrrpState;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the sd_notify messages, the watchdog and the status line, with a {@link NotifySocket} in place of
 * systemd.
 */
@Timeout(60)
@Tag("built") // Needs Perl.
class SystemdNotifierTest {
    private static final long PID = 4711;
    private static final Pattern RELOADING = Pattern.compile("RELOADING=1\\|MONOTONIC_USEC=(\\d+)");

    @TempDir
    private Path directory;

    @Test
    void sendsSdNotifyMessages() throws Exception {
        try (NotifySocket socket = new NotifySocket(directory)) {
            SystemdNotifier notifier = SystemdNotifier.of(Map.of("NOTIFY_SOCKET", socket.name()), PID);

            notifier.notifyReady();
            notifier.notifyStatus("VI_1 MASTER\nREADY=0");
            notifier.sendKeepAlive();
            notifier.notifyStopping();

            assertThat(notifier.isPresent()).isTrue();
            assertThat(socket.next()).isEqualTo("READY=1");
            assertThat(socket.next()).isEqualTo("STATUS=VI_1 MASTER READY=0");
            assertThat(socket.next()).isEqualTo("WATCHDOG=1");
            assertThat(socket.next()).isEqualTo("STOPPING=1");
        }
    }

    @Test
    void writesMessagesToPipeOfContainerEntrypoint() throws Exception {
        Path pipe = Files.createFile(directory.resolve("pipe"));
        SystemdNotifier notifier =
                SystemdNotifier.of(Map.of("NOTIFY_PIPE", pipe.toString(), "WATCHDOG_USEC", "10000000"), PID);

        notifier.notifyReady();
        notifier.sendKeepAlive();

        assertThat(notifier.isPresent()).isTrue();
        assertThat(notifier.watchdogTimeout()).contains(Duration.ofSeconds(10));
        assertThat(Files.readString(pipe)).isEqualTo("READY=1\nWATCHDOG=1\n");
    }

    /** The clock matters, because systemd ignores a reload notification that is older than its own request. */
    @Test
    void stampsReloadWithMonotonicClock() throws Exception {
        try (NotifySocket socket = new NotifySocket(directory)) {
            long before = monotonicMicros();
            SystemdNotifier.of(Map.of("NOTIFY_SOCKET", socket.name()), PID).notifyReloading();
            long after = monotonicMicros();

            var message = RELOADING.matcher(socket.next());

            assertThat(message.matches()).isTrue();
            assertThat(Long.parseLong(message.group(1))).isBetween(before, after);
        }
    }

    private static long monotonicMicros() throws Exception {
        Process perl = new ProcessBuilder(
                        "perl",
                        "-MTime::HiRes=clock_gettime,CLOCK_MONOTONIC",
                        "-e",
                        "printf '%d', 1e6*clock_gettime(CLOCK_MONOTONIC)")
                .start();
        try (var out = perl.inputReader()) {
            return Long.parseLong(out.readLine());
        }
    }

    @ParameterizedTest
    @CsvSource({
        // WATCHDOG_USEC, WATCHDOG_PID, expected timeout in ms; an empty column is an absent value
        "10000000,        , 10000",
        "10000000,    4711, 10000", // meant for this process
        "10000000,    4712,", // meant for another process
        "       0,        ,",
        "        ,        ,",
        "     -5 ,        ,",
        "     ten,        ,",
        "9223372036854775807, ,", // overflows in nanoseconds
    })
    void readsWatchdogTimeoutFromEnvironment(String micros, String pid, Long millis) {
        Map<String, String> environment = new HashMap<>(Map.of("NOTIFY_SOCKET", "/run/nobody"));
        Optional.ofNullable(micros).ifPresent(value -> environment.put("WATCHDOG_USEC", value));
        Optional.ofNullable(pid).ifPresent(value -> environment.put("WATCHDOG_PID", value));

        assertThat(SystemdNotifier.of(environment, PID).watchdogTimeout())
                .isEqualTo(Optional.ofNullable(millis).map(Duration::ofMillis));
    }

    @Test
    void toleratesMissingOrUnusableSocket() {
        SystemdNotifier withoutSocket = SystemdNotifier.of(Map.of("WATCHDOG_USEC", "10000000"), PID);
        SystemdNotifier missingSocket = SystemdNotifier.of(
                Map.of("NOTIFY_SOCKET", directory.resolve("missing").toString()), PID);
        SystemdNotifier unsupportedSocket = SystemdNotifier.of(Map.of("NOTIFY_SOCKET", "vsock:2:1234"), PID);

        assertThat(withoutSocket.isPresent()).isFalse();
        assertThat(withoutSocket.watchdogTimeout()).isEmpty();
        assertThatCode(() -> {
                    withoutSocket.notifyReady();
                    missingSocket.notifyReady();
                    unsupportedSocket.notifyReady();
                })
                .doesNotThrowAnyException();
    }

    @Test
    void sendsKeepAlivesOnlyWhileHealthyOrStopping() throws Exception {
        try (NotifySocket socket = new NotifySocket(directory)) {
            AtomicBoolean healthy = new AtomicBoolean(true);
            Semaphore failedHealthChecks = new Semaphore(0);
            AtomicReference<String> statusLine = new AtomicReference<>("VI_1 BACKUP");
            SystemdNotifier notifier =
                    SystemdNotifier.of(Map.of("NOTIFY_SOCKET", socket.name(), "WATCHDOG_USEC", "200000"), PID);
            BooleanSupplier healthCheck = () -> {
                boolean isHealthy = healthy.get();
                if (!isHealthy) {
                    failedHealthChecks.release();
                }
                return isHealthy;
            };
            try (SystemdWatchdog watchdog = SystemdWatchdog.start(notifier, healthCheck, statusLine::get)) {
                // While healthy, keep-alives repeat and the status is sent once.
                assertThat(socket.next()).isEqualTo("WATCHDOG=1");
                assertThat(socket.next()).isEqualTo("STATUS=VI_1 BACKUP");
                assertThat(socket.next()).isEqualTo("WATCHDOG=1");

                // While unhealthy, a new status is still sent. Reading up to it also consumes all earlier keep-alives,
                // so nothing may arrive during the next four health checks.
                healthy.set(false);
                failedHealthChecks.acquire();
                statusLine.set("VI_1 MASTER");
                watchdog.onStatusChanged();
                socket.next("STATUS=VI_1 MASTER"::equals);
                failedHealthChecks.acquire(4);
                assertThat(socket.pending()).isEmpty();

                // While stopping, keep-alives resume although the agent is still unhealthy.
                watchdog.onStopping();
                socket.next("STOPPING=1"::equals);
                socket.next("STATUS=stopping"::equals);
                assertThat(socket.next()).isEqualTo("WATCHDOG=1");
            }
        }
    }

    @Test
    void namesFewInstancesInStatusLine() {
        assertThat(SystemdStatusLine.of(Map.of("VI_1", VrrpState.BACKUP))).isEqualTo("VI_1 BACKUP");
        assertThat(SystemdStatusLine.of(Map.of("b", VrrpState.MASTER, "a", VrrpState.FAULT)))
                .isEqualTo("a FAULT, b MASTER");
    }

    @Test
    void countsManyInstancesInStatusLine() {
        Map<String, VrrpState> states = Map.of(
                "a", VrrpState.MASTER,
                "b", VrrpState.MASTER,
                "c", VrrpState.BACKUP,
                "d", VrrpState.MASTER,
                "e", VrrpState.FAULT);

        assertThat(SystemdStatusLine.of(states)).isEqualTo("1 BACKUP, 1 FAULT, 3 MASTER");
    }
}
