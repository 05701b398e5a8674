package dev.holdfast.agent.api.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.agent.api.http.HttpApi.Pages;
import dev.holdfast.agent.monitoring.status.host.HttpRefusal;
import dev.holdfast.agent.monitoring.status.host.HttpServerStatus;
import dev.holdfast.config.HoldfastConfig.HttpConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests routing, security headers and resource limits of a real {@link HttpApi} that serves fixed pages on
 * loopback.
 */
@Timeout(60)
class HttpApiTest {
    private static final InetSocketAddress ANY_PORT = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

    private final HttpClient client =
            HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(5)).build();
    /** Runs while {@code /api/v1/cluster} is built, so that a test can make that page hang or fail. */
    private volatile Runnable whileBuilding = () -> {};

    private final Pages pages = new Pages() {
        @Override
        public Page metrics() {
            return new Page(200, "text/plain; version=0.0.4; charset=utf-8", "m 1\n");
        }

        @Override
        public Page health() {
            return new Page(503, "text/plain", "ill\n");
        }

        @Override
        public Page readiness() {
            return new Page(200, "text/plain", "ready\n");
        }

        @Override
        public Page status() {
            return new Page(200, "application/json", "{}\n");
        }

        @Override
        public Page cluster() {
            whileBuilding.run();
            return new Page(200, "application/json", "{\"agents\":[]}\n");
        }
    };
    private final HttpServerStatus serverStatus = new HttpServerStatus();
    private final ServerSentEvents streams = new ServerSentEvents((_, _) -> Optional.empty());
    private final AtomicBoolean spareDescriptors = new AtomicBoolean(true);
    private HttpApi api;

    @BeforeEach
    void open() {
        api = new HttpApi(
                new HttpConfig(ANY_PORT, List.of("swarm.example.com"), List.of()),
                pages,
                streams,
                serverStatus,
                Duration.ofMillis(50),
                spareDescriptors::get);
        await().until(() -> api.address().isPresent());
    }

    @AfterEach
    void close() {
        api.close();
        client.close();
    }

    @ParameterizedTest
    @CsvSource({
        "/metrics, 200, 'm 1\n'",
        "/healthz, 503, 'ill\n'",
        "/readyz, 200, 'ready\n'",
        "/api/v1/status, 200, '{}\n'",
        "/api/v1/cluster, 200, '{\"agents\":[]}\n'",
        "/metrics/, 404, ",
        "/api, 404, ",
        "/../etc/passwd, 404, "
    })
    void routesEachPathToItsPage(String path, int status, String body) throws Exception {
        HttpResponse<String> response = send("GET", path);
        assertThat(response.statusCode()).isEqualTo(status);
        if (body != null) {
            assertThat(response.body()).isEqualTo(body);
        }
    }

    @Test
    void restrictsStatusPageToItsOwnScriptAndStyle() throws Exception {
        HttpResponse<String> response = send("GET", "/");
        String page = response.body();
        assertThat(response.headers().firstValue("Content-Type")).contains("text/html; charset=utf-8");
        assertThat(page).contains("/api/v1/cluster", "/api/v1/status", "/metrics", "<main", "lang=\"en\"");
        assertThat(page)
                .doesNotContain("innerHTML =", "insertAdjacentHTML", "document.write", "eval(", "style=", "onclick=\"");
        assertThat(linkTargets(page)).allMatch(target -> target.startsWith("/"));
        String policy = response.headers().firstValue("Content-Security-Policy").orElseThrow();
        assertThat(policy)
                .contains("default-src 'none'", "connect-src 'self'", "frame-ancestors 'none'")
                .contains("script-src '" + sha256(between(page, "<script>", "</script>")) + "'")
                .contains("style-src '" + sha256(between(page, "<style>", "</style>")) + "'")
                .doesNotContain("unsafe");
    }

    /** Returns the values of all src and href attributes. */
    private static List<String> linkTargets(String html) {
        return Pattern.compile("(?:src|href)=\"([^\"]*)\"")
                .matcher(html)
                .results()
                .map(found -> found.group(1))
                .toList();
    }

    private static String between(String text, String start, String end) {
        return text.substring(text.indexOf(start) + start.length(), text.indexOf(end));
    }

    private static String sha256(String text) throws Exception {
        byte[] hash = MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
        return "sha256-" + Base64.getEncoder().encodeToString(hash);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/", "/metrics", "/api/v1/status", "/api/v1/events", "/nothing"})
    void forbidsContentSniffingAndFraming(String path) throws Exception {
        HttpResponse<String> response = send("HEAD", path);
        assertThat(response.headers().firstValue("X-Content-Type-Options")).contains("nosniff");
        assertThat(response.headers().firstValue("Content-Security-Policy"))
                .hasValueSatisfying(
                        policy -> assertThat(policy).contains("default-src 'none'", "frame-ancestors 'none'"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"POST", "PUT", "DELETE", "PATCH", "OPTIONS"})
    void rejectsMethodsOtherThanGetAndHead(String method) throws Exception {
        HttpResponse<String> response = send(method, "/api/v1/status");
        assertThat(response.statusCode()).isEqualTo(405);
        assertThat(response.headers().firstValue("Allow")).contains("GET, HEAD");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/", "/api/v1/status", "/api/v1/cluster", "/api/v1/events", "/metrics", "/%6detrics?x"})
    void rejectsDnsRebindingRequests(String path) throws Exception {
        // Accept-Language marks the client as a browser, for which even /metrics checks the host name.
        String rest = path + " HTTP/1.1\r\nAccept-Language: en\r\nHost: ";
        assertThat(sendRaw("GET " + rest + "evil.example:9651\r\n\r\n"))
                .startsWith("HTTP/1.1 403 ")
                .contains("unknown-host", "holdfast.http.allowed-hosts")
                .doesNotContain("evil");
        assertThat(serverStatus.refusals()).containsEntry(HttpRefusal.UNKNOWN_HOST, 1L);
        assertThat(sendRaw("HEAD " + rest + "swarm.example.com:9651\r\n\r\n")).startsWith("HTTP/1.1 200 ");
    }

    @Test
    void servesOneRequestPerConnection() throws Exception {
        assertThat(sendRaw("GET /readyz HTTP/1.1\r\n\r\n".repeat(5))).containsOnlyOnce("200 OK");
    }

    @Test
    void isolatesHangingPageAndReturns500WhenItFails() throws Exception {
        CompletableFuture<Void> began = new CompletableFuture<>();
        CompletableFuture<Void> end = new CompletableFuture<>();
        whileBuilding = () -> {
            began.complete(null);
            end.join();
        };
        FutureTask<String> hanging = new FutureTask<>(() -> sendRaw("GET /api/v1/cluster HTTP/1.0\r\n\r\n"));
        Thread.startVirtualThread(hanging);
        began.get();
        assertThat(send("GET", "/readyz").statusCode()).isEqualTo(200);
        end.completeExceptionally(new IllegalStateException("a detail"));
        assertThat(hanging.get()).startsWith("HTTP/1.1 500 ").doesNotContain("a detail");
    }

    /** Sends a request, half-closes the connection as netcat does, and returns the whole response. */
    private String sendRaw(String request) throws IOException {
        try (Socket socket =
                new Socket(serverAddress().getAddress(), serverAddress().getPort())) {
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            socket.shutdownOutput();
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        }
    }

    @Test
    void respondsToHeadWithoutBody() throws Exception {
        HttpResponse<String> response = send("HEAD", "/metrics");
        assertThat(response.statusCode()).isEqualTo(200);
        assertThat(response.body()).isEmpty();
        assertThat(response.headers().firstValue("Content-Type")).contains("text/plain; version=0.0.4; charset=utf-8");
    }

    @Test
    void keepsServingWhileOtherClientsStall() throws Exception {
        List<Socket> stalled = new ArrayList<>();
        try {
            for (int i = 0; i < 40; i++) {
                Socket socket =
                        new Socket(serverAddress().getAddress(), serverAddress().getPort());
                socket.getOutputStream().write("GET /metrics HT".getBytes(StandardCharsets.US_ASCII));
                stalled.add(socket);
            }
            assertThat(send("GET", "/readyz").statusCode()).isEqualTo(200);
        } finally {
            for (Socket socket : stalled) {
                socket.close();
            }
        }
    }

    @Test
    void servesNewClientDuringFloodFromSeveralAddresses() throws Exception {
        List<Socket> greedy = new ArrayList<>();
        try {
            // Open twice as many connections as allowed, from eight addresses. The server evicts half of them.
            for (int i = 0; i < 2 * ClientLimits.MAX_CLIENTS; i++) {
                Socket socket = new Socket();
                greedy.add(socket);
                socket.bind(new InetSocketAddress(InetAddress.ofLiteral("127.0.0." + (10 + i % 8)), 0));
                try {
                    socket.connect(serverAddress());
                } catch (SocketException e) {
                    // The server evicted the connection before connect() returned.
                }
            }
            await().until(() -> serverStatus.refusals().getOrDefault(HttpRefusal.TOO_MANY_CONNECTIONS, 0L)
                    == ClientLimits.MAX_CLIENTS);
            try (Socket other = new Socket()) {
                other.connect(serverAddress());
                other.getOutputStream().write("GET /readyz HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
                assertThat(new String(other.getInputStream().readAllBytes(), StandardCharsets.US_ASCII))
                        .startsWith("HTTP/1.1 200 OK")
                        .endsWith("\r\n\r\nready\n");
            }
        } finally {
            for (Socket socket : greedy) {
                socket.close();
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        // The start of the request, the bytes appended to it (the limit is 8192), and the expected status.
        "'GET / HTTP/1.1\r\nX: ', 9000, 431",
        "'GET /', 9000, 431",
        "'nonsense\r\n\r\n', 0, 400",
        "'GET /%zz HTTP/1.1\r\n\r\n', 0, 400",
        "'GET / HTTP/2\r\n\r\n', 0, 400"
    })
    void rejectsMalformedOrOversizedRequests(String start, int paddingBytes, int status) throws Exception {
        try (Socket socket =
                new Socket(serverAddress().getAddress(), serverAddress().getPort())) {
            socket.getOutputStream().write((start + "x".repeat(paddingBytes)).getBytes(StandardCharsets.US_ASCII));
            assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII))
                    .startsWith("HTTP/1.1 " + status + " ")
                    .contains("bad request");
        }
    }

    @Test
    void stopsServingWhileFileDescriptorsAreScarce() throws Exception {
        InetSocketAddress address = serverAddress();
        try (Socket idle = new Socket(address.getAddress(), address.getPort())) {
            // A response to a later connection proves that the idle one was accepted.
            assertThat(send("GET", "/readyz").statusCode()).isEqualTo(200);
            spareDescriptors.set(false);
            idle.setSoTimeout(10_000);
            assertThat(idle.getInputStream().read()).isNegative();
            await().until(() -> api.address().isEmpty());
        }
        spareDescriptors.set(true);
        await().until(() -> api.address().isPresent());
        assertThat(send("GET", "/readyz").statusCode()).isEqualTo(200);
    }

    @Test
    void retriesBindWhilePortIsInUse() throws Exception {
        HttpApi waiting;
        try (ServerSocket occupied = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            waiting = new HttpApi(
                    new HttpConfig(
                            new InetSocketAddress(occupied.getInetAddress(), occupied.getLocalPort()),
                            List.of(),
                            List.of()),
                    pages,
                    streams,
                    serverStatus,
                    Duration.ofMillis(50),
                    () -> true);
            await().until(serverStatus::isFailing);
            assertThat(waiting.address()).isEmpty();
        }
        try (waiting) {
            await().until(() -> waiting.address().isPresent());
            assertThat(send(waiting, "GET", "/readyz").statusCode()).isEqualTo(200);
        }
    }

    @Test
    void refusesConnectionsAfterClose() {
        InetSocketAddress address = serverAddress();
        api.close();
        assertThat(api.address()).isEmpty();
        // Retry, because a child process that another test is forking briefly shares the listening socket.
        await().until(() -> {
            try (Socket _ = new Socket(address.getAddress(), address.getPort())) {
                return false;
            } catch (IOException e) {
                return true;
            }
        });
    }

    private HttpResponse<String> send(String method, String path) throws Exception {
        return send(api, method, path);
    }

    private HttpResponse<String> send(HttpApi server, String method, String path) throws Exception {
        URI uri = new URI(
                "http", null, "127.0.0.1", server.address().orElseThrow().getPort(), path, null, null);
        return client.send(
                HttpRequest.newBuilder(uri)
                        .timeout(Duration.ofSeconds(10))
                        .method(method, HttpRequest.BodyPublishers.noBody())
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    private InetSocketAddress serverAddress() {
        return api.address().orElseThrow();
    }
}
