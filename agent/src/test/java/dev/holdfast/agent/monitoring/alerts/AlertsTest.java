package dev.holdfast.agent.monitoring.alerts;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpServer;
import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.monitoring.history.HistoryRecorder;
import dev.holdfast.agent.runtime.schedule.Scheduler;
import dev.holdfast.config.AlertsConfig;
import dev.holdfast.config.AlertsConfig.Format;
import dev.holdfast.config.AlertsConfig.Program;
import dev.holdfast.config.AlertsConfig.Webhook;
import dev.holdfast.config.script.Command;
import dev.holdfast.config.script.UnsafeScriptPath.ScriptWritePolicy;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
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
import org.apache.hc.client5.http.SystemDefaultDnsResolver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the delivery of notifications to a real local HTTP server and to real shell commands. */
@Timeout(120)
class AlertsTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private record Request(String target, Headers headers, String body) {}

    private final BlockingQueue<Request> requests = new LinkedBlockingQueue<>();
    /** The status codes of the server's next responses. Once they are used up, the server responds with 204. */
    private final Queue<Integer> responseCodes = new ConcurrentLinkedQueue<>();

    private volatile String retryAfter = "";

    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

    AlertsTest() throws IOException {
        server.createContext("/", exchange -> {
            try (exchange) {
                requests.add(new Request(
                        exchange.getRequestURI().toString(),
                        exchange.getRequestHeaders(),
                        new String(exchange.getRequestBody().readAllBytes(), UTF_8)));
                exchange.getResponseHeaders().add("Location", "/elsewhere");
                exchange.getResponseHeaders().add("Retry-After", retryAfter);
                exchange.sendResponseHeaders(Objects.requireNonNullElse(responseCodes.poll(), 204), -1);
            }
        });
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    /** Returns a webhook whose URL has credentials (me, p@ss) and a secret path. */
    private static Webhook webhookOnPort(int port, Format format) {
        return new Webhook(
                URI.create("http://me:p%40ss@127.0.0.1:" + port + "/hush?a=%2F#format=json"),
                format,
                /* shared= */ false);
    }

    private Webhook webhook(Format format) {
        return webhookOnPort(server.getAddress().getPort(), format);
    }

    private static Program shell(String line) {
        return new Program(Command.of("/bin/sh", "-c", line), ScriptWritePolicy.EVERYBODY);
    }

    private static AlertMessage message(String text) {
        return new AlertMessage(
                AlertMessage.Kind.RESOLVED, Event.Level.OK, "Well", text, List.of(), Instant.EPOCH, "a");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            JSON  | {"kind":"resolved","level":"ok","title":"Well","text":"<!here> é?","problems":[],"firing":[],"resolved":[],"at":"1970-01-01T00:00:00Z","host":"a"}
            SLACK | {"text":"Holdfast: `Well`\\n```\\n&lt;!here&gt; é?\\n```","unfurl_links":false,"unfurl_media":false}
            NTFY  | <!here> é?
            """)
    void postsSanitizedMessageInTheConfiguredFormat(Format format, String body) throws InterruptedException {
        assertThat(AlertSender.send(webhook(format), message("<!here> é\r"), TIMEOUT))
                .isEmpty();
        Request request = requests.take();
        assertThat(request.body()).isEqualTo(body);
        assertThat(request.target()).isEqualTo("/hush?a=%2F");
        assertThat(request.headers().getFirst("Authorization")).isEqualTo("Basic bWU6cEBzcw==");
    }

    @ParameterizedTest
    @ValueSource(ints = {302, 307, 401, 404, 429, 503})
    void reportsHttpErrorWithoutRetryingOrRevealingTheUrl(int status) throws InterruptedException {
        responseCodes.add(status);
        assertThat(AlertSender.send(webhook(Format.JSON), message("x"), TIMEOUT).orElseThrow())
                .hasToString("the receiver responded with status " + status + " [http-status]");
        assertThat(requests).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            120                           | 120  | 120
            Fri, 31 Dec 2100 23:59:59 GMT | 3600 | 9999999999
            soon                          | 0    | 0
            """)
    void readsRetryAfter(String header, long minSeconds, long maxSeconds) throws InterruptedException {
        retryAfter = header;
        responseCodes.add(429);

        DeliveryFailure failure =
                AlertSender.send(webhook(Format.JSON), message("x"), TIMEOUT).orElseThrow();

        assertThat(failure.retryAfter().toSeconds()).isBetween(minSeconds, maxSeconds);
    }

    @Test
    void triesEachAddressOfTheReceiver() throws Exception {
        WebhookClient client = new WebhookClient(new SystemDefaultDnsResolver() {
            @Override
            public InetAddress[] resolve(String host) {
                // Nothing listens on the first address.
                return new InetAddress[] {InetAddress.ofLiteral("127.0.0.2"), InetAddress.getLoopbackAddress()};
            }
        });
        URI url = URI.create("http://receiver.test:" + server.getAddress().getPort());

        client.connect(url);

        assertThat(client.post(new Webhook(url, Format.JSON, /* shared= */ false), message("x")))
                .isEmpty();
        assertThat(requests).hasSize(1);
    }

    @Test
    void ignoresEndlessResponseBody() throws InterruptedException {
        server.createContext("/hush", exchange -> {
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().flush();
        });

        assertThat(AlertSender.send(webhook(Format.JSON), message("x"), TIMEOUT))
                .isEmpty();
    }

    @Test
    void sendsNtfyTitleInUtf8() throws InterruptedException {
        AlertMessage message =
                new AlertMessage(AlertMessage.Kind.TEST, Event.Level.OK, "Łódź", "x", List.of(), Instant.EPOCH, "a");

        assertThat(AlertSender.send(webhook(Format.NTFY), message, TIMEOUT)).isEmpty();

        // The test's server decodes headers as Latin-1.
        assertThat(requests.take().headers().getFirst("X-Title").getBytes(StandardCharsets.ISO_8859_1))
                .isEqualTo("Łódź".getBytes(UTF_8));
    }

    @Test
    void keepsQuotedTextInertInChats() {
        String runbook = "\nRunbook: http://192.168.1.60:9651/runbooks#node-down";
        String text = "```\n@all x@everyone <@1> [a](http://b) &lt;\ndocker pull db@sha256:1 && true";

        assertThat(ChatPayload.of(message(text + runbook)).text().replace(Character.toString(0x200B), "|"))
                .isEqualTo("Holdfast: `Well`\n```\nˋˋˋ\n@|all x@|everyone &lt;@|1&gt; [a](http://b) &amp;lt;\n"
                        + "docker pull db@sha256:1 && true\n```" + runbook);
    }

    @Test
    void neverReusesClosedConnectionForConsecutiveMessages() throws InterruptedException {
        // Reusing a socket that the server is closing is a race, which takes many messages to hit.
        for (int i = 0; i < 300; i++) {
            assertThat(AlertSender.send(webhook(Format.NTFY), message("x"), TIMEOUT))
                    .isEmpty();
        }
    }

    @Test
    void probesWithoutSendingARequest() throws InterruptedException {
        assertThat(AlertSender.probe(webhook(Format.JSON), TIMEOUT)).isEmpty();
        int closedPort = 1;
        assertThat(AlertSender.probe(webhookOnPort(closedPort, Format.JSON), TIMEOUT))
                .isPresent();
        assertThat(requests).isEmpty();
    }

    @Test
    void timesOutOnHangingWebhookOrCommand() throws Exception {
        try (ServerSocket unresponsive = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            for (var receiver : List.of(webhookOnPort(unresponsive.getLocalPort(), Format.JSON), shell("sleep 600"))) {
                assertThat(AlertSender.send(receiver, message("x"), Duration.ofMillis(200)))
                        .isPresent();
            }
        }
    }

    @Test
    void passesMessageToCommandOnStdinAndInEnvironment(@TempDir Path tempDir) throws Exception {
        Path out = tempDir.resolve("out");
        // The text must not be run by the shell. On stdin it is indented, because mail(1) executes "~!" lines.
        assertThat(AlertSender.send(
                        shell("{ cat; echo \"$HOLDFAST_KIND $HOLDFAST_LEVEL $HOLDFAST_TEXT\"; } >" + out),
                        message("~!$(id)"),
                        TIMEOUT))
                .isEmpty();
        assertThat(out).hasContent("Holdfast: Well\n ~!$(id)\nresolved ok ~!$(id)");
    }

    @Test
    void keepsFailureUntilTheSameReceiverAcceptsAMessage(@TempDir Path tempDir) throws InterruptedException {
        Peers noPeers = new Peers() {
            @Override
            public KnownPeers hosts() {
                return KnownPeers.DISABLED;
            }

            @Override
            public Optional<Heartbeat> report(String agent, Duration timeout) {
                return Optional.empty();
            }

            @Override
            public PeerReply ask(String agent, PeerRequest request, Duration timeout) {
                throw new AssertionError("there are no peers to ask");
            }
        };
        try (Scheduler scheduler = new Scheduler()) {
            Alerts alerts = new Alerts(
                    new HistoryRecorder(tempDir, () -> "a", noPeers, scheduler),
                    () -> new InetSocketAddress(9651),
                    scheduler);
            alerts.apply(
                    new AlertsConfig(Optional.of(webhook(Format.JSON)), Optional.of(shell("echo hush >&2; exit 7"))));
            // The command always fails. The webhook fails for the first message only.
            responseCodes.add(500);
            assertThat(alerts.sendTestMessage("a").results()).hasSize(2);
            assertThat(alerts.status().failing()).containsOnlyKeys("alerts.url", "alerts.command");
            assertThat(alerts.sendTestMessage("a").results().getFirst().failure())
                    .isEmpty();
            assertThat(alerts.status().failing()).isEqualTo(Map.of("alerts.command", "exit status 7 [command-failed]"));
        }
    }

    @Test
    void rejectsLoopbackUrlFromClusterWideSetting() throws InterruptedException {
        Webhook shared = new Webhook(webhook(Format.JSON).url(), Format.JSON, /* shared= */ true);

        assertThat(AlertSender.send(shared, message("x"), TIMEOUT).orElseThrow())
                .hasToString(
                        "a loopback address or one of Docker's ports (2375 to 2377) is allowed only in alerts.url in"
                                + " a host's own configuration file [restricted]");
        assertThat(AlertSender.probe(shared, TIMEOUT)).isEqualTo(AlertSender.send(shared, message("x"), TIMEOUT));
        assertThat(requests).isEmpty();
    }
}
