package dev.holdfast.agent.alerts;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpServer;
import dev.holdfast.agent.config.AlertsConfig;
import dev.holdfast.agent.config.AlertsConfig.Format;
import dev.holdfast.agent.config.AlertsConfig.Program;
import dev.holdfast.agent.config.AlertsConfig.Webhook;
import dev.holdfast.agent.config.Command;
import dev.holdfast.agent.config.UnsafeScriptPath.ScriptWritePolicy;
import dev.holdfast.agent.history.Event;
import dev.holdfast.agent.status.AlertStatus;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Against a real HTTP server and real commands. */
@Timeout(120)
class AlertsTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static final Duration SHORT = Duration.ofMillis(1);

    private record Request(String target, Headers headers, String body) {}

    private final BlockingQueue<Request> requests = new LinkedBlockingQueue<>();
    private final Queue<Integer> answers = new ConcurrentLinkedQueue<>();
    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

    AlertsTest() throws IOException {
        server.createContext("/", exchange -> {
            try (exchange) {
                requests.add(new Request(
                        exchange.getRequestURI().toString(),
                        exchange.getRequestHeaders(),
                        new String(exchange.getRequestBody().readAllBytes(), UTF_8)));
                exchange.getResponseHeaders().add("Location", "/elsewhere");
                exchange.sendResponseHeaders(Objects.requireNonNullElse(answers.poll(), 204), -1);
            }
        });
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private static Webhook at(int port, Format format) {
        return new Webhook(URI.create("http://me:p%40ss@127.0.0.1:" + port + "/hush?a=%2F"), format);
    }

    private Webhook webhook(Format format) {
        return at(server.getAddress().getPort(), format);
    }

    private static Program shell(String line) {
        return new Program(Command.of("/bin/sh", "-c", line), ScriptWritePolicy.EVERYBODY);
    }

    /** Its time is so far ahead that it is never late. */
    private static Message message(String text) {
        return new Message("host-back", Event.Level.OK, "b", text, Instant.parse("2999-01-01T00:00:00Z"), "a");
    }

    private Outbox outbox(int capacity, Duration pause, Duration maxAge) {
        Outbox outbox = new Outbox(new Outbox.Limits(capacity, LONG, pause, pause, maxAge));
        outbox.apply(Optional.of(webhook(Format.NTFY)));
        return outbox;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            JSON  | {"kind":"host-back","level":"ok","key":"b","text":"<!here> é?","at":"2999-01-01T00:00:00Z","host":"a"}
            SLACK | {"text":"Holdfast on a: &lt;!here&gt; é?"}
            NTFY  | <!here> é?
            """)
    void formats(Format format, String body) throws InterruptedException {
        assertThat(Delivery.attempt(webhook(format), message("<!here> é\n"), LONG))
                .isEmpty();
        Request request = requests.take();
        assertThat(request.body()).isEqualTo(body);
        assertThat(request.target()).isEqualTo("/hush?a=%2F");
        assertThat(request.headers().getFirst("Authorization")).isEqualTo("Basic bWU6cEBzcw==");
    }

    @Test
    void badNewsSaysWhereTheRemedyIs() {
        assertThat(new Message("error", Event.Level.ERROR, "b", "x", Instant.EPOCH, "a").body(Instant.EPOCH))
                .isEqualTo("x. For what to do, run holdfast status on a.");
    }

    @Test
    void aLateMessageNamesItsTime() {
        assertThat(message("x").body(Instant.parse("2999-01-01T00:05:00Z"))).isEqualTo("x (at 2999-01-01T00:00:00Z)");
    }

    @ParameterizedTest
    @ValueSource(ints = {302, 307, 401, 404, 429, 503})
    void aRefusalIsNamedWithoutTheUrl(int status) throws InterruptedException {
        answers.add(status);
        assertThat(Delivery.attempt(webhook(Format.JSON), message("x"), LONG).orElseThrow())
                .hasToString("the receiver answers with status " + status + " [http-status]");
        assertThat(requests).hasSize(1);
    }

    @Test
    void retriesKeepTheOrderAndARejectedMessageBlocksNothing() throws InterruptedException {
        answers.addAll(List.of(503, 404, 200, 400));
        Outbox outbox = outbox(10, SHORT, LONG);
        Stream.of("1", "2", "3").map(AlertsTest::message).forEach(outbox::add);
        outbox.close(LONG);
        assertThat(requests).extracting(Request::body).containsExactly("1", "1", "1", "2", "3");
        assertThat(outbox.status()).isEqualTo(new AlertStatus(false, 2, 3, 1, Map.of()));
    }

    @Test
    void backToBackMessagesNeverUseAClosedConnection() throws InterruptedException {
        for (int i = 0; i < 300; i++) {
            assertThat(Delivery.attempt(webhook(Format.NTFY), message("x"), LONG))
                    .isEmpty();
        }
    }

    @Test
    void retriesEnd() throws InterruptedException {
        Outbox outbox = outbox(10, SHORT, Duration.ofMillis(100));
        outbox.apply(Optional.of(shell("exit 1")));
        outbox.add(message("x"));
        outbox.close(Duration.ofDays(1));
        assertThat(outbox.status().dropped()).isOne();
    }

    @Test
    void aFullQueueKeepsTheNewestForACorrectedUrl() throws InterruptedException {
        Outbox outbox = outbox(2, Duration.ofDays(1), Duration.ofDays(1));
        outbox.apply(Optional.of(at(1, Format.NTFY)));
        Stream.of("1", "2", "3", "4").map(AlertsTest::message).forEach(outbox::add);
        assertThat(outbox.status().dropped()).isEqualTo(2);
        outbox.apply(Optional.of(webhook(Format.NTFY)));
        assertThat(List.of(requests.take().body(), requests.take().body())).containsExactly("3", "4");
        outbox.close(LONG);
    }

    @Test
    void whatHangsTimesOut() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            for (var receiver : List.of(at(silent.getLocalPort(), Format.JSON), shell("sleep 600"))) {
                assertThat(Delivery.attempt(receiver, message("x"), Duration.ofMillis(200)))
                        .isPresent();
            }
        }
    }

    @Test
    void aCommandGetsTheMessageAsInputAndInItsEnvironment(@TempDir Path folder) throws Exception {
        Path out = folder.resolve("out");
        assertThat(Delivery.attempt(
                        shell("{ cat; echo \"$HOLDFAST_KIND $HOLDFAST_LEVEL $HOLDFAST_TEXT\"; } >" + out),
                        message("~!$(id)"),
                        LONG))
                .isEmpty();
        assertThat(out).hasContent("Holdfast on a: ~!$(id)\nhost-back ok ~!$(id)");
    }

    @Test
    void aFailureStaysUntilThatReceiverTakesAMessage() throws InterruptedException {
        try (Alerts alerts = new Alerts()) {
            alerts.apply(
                    new AlertsConfig(Optional.of(webhook(Format.JSON)), Optional.of(shell("echo hush >&2; exit 7"))));
            answers.add(500);
            assertThat(alerts.test("a").trials()).hasSize(2);
            assertThat(alerts.status().failing()).containsOnlyKeys("alerts.url", "alerts.command");
            assertThat(alerts.test("a").trials().getFirst().failure()).isEmpty();
            assertThat(alerts.status().failing()).isEqualTo(Map.of("alerts.command", "exit status 7 [command-failed]"));
        }
    }
}
