package dev.holdfast.agent.failover.track;

import static dev.holdfast.agent.failover.track.TrackerFixtures.faultFrom;
import static dev.holdfast.agent.failover.track.TrackerFixtures.priority;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsExchange;
import com.sun.net.httpserver.HttpsServer;
import dev.holdfast.config.TrackerConfig.CheckConfig;
import dev.holdfast.vrrp.policy.EffectivePriority;
import dev.holdfast.vrrp.policy.RiseFall;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the built-in HTTP, TCP and DNS checks against real servers on the loopback interface. */
class CheckProbeTest {
    private static final Duration INTERVAL = Duration.ofMillis(20);
    private static final Duration LONG_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration SHORT_TIMEOUT = Duration.ofMillis(300);

    // Special body lengths for HttpExchange.sendResponseHeaders.
    private static final int NO_BODY = -1;
    private static final int CHUNKED_BODY = 0;

    private final Map<String, EffectivePriority> priorities = new ConcurrentHashMap<>();
    private final Trackers trackers = TrackerFixtures.trackersPublishingTo(priorities);

    @AfterEach
    void stopTrackers() {
        trackers.close();
    }

    @ParameterizedTest
    @CsvSource({
        // response status, lowest accepted, highest accepted, expected state
        "200, 200, 399, UP",
        "204, 200, 399, UP",
        "301, 200, 399, UP",
        "301, 200, 299, DOWN",
        "401, 401, 401, UP",
        "404, 200, 399, DOWN",
        "503, 200, 399, DOWN"
    })
    void acceptsOnlyStatusCodesInConfiguredRange(int status, int lowest, int highest, RiseFall.State expected)
            throws IOException {
        HttpServer server = HttpServer.create(loopback(), 0);
        server.createContext("/healthz", exchange -> {
            exchange.getResponseHeaders().add("Location", "/elsewhere");
            exchange.sendResponseHeaders(status, NO_BODY);
            exchange.close();
        });
        server.start();
        try {
            track(
                    http(
                            "http://127.0.0.1:" + server.getAddress().getPort() + "/healthz",
                            lowest,
                            highest,
                            /* verify= */ true),
                    LONG_TIMEOUT);
            awaitState(expected);
            assertThat(detail()).startsWith("status " + status);
        } finally {
            server.stop(0);
        }
    }

    @Test
    void faultsWhileServiceIsDownAndRecovers() throws IOException {
        HttpServer server = startHealthyServer(0);
        int port = server.getAddress().getPort();
        track(http("http://localhost:" + port + "/"), LONG_TIMEOUT);
        awaitState(RiseFall.State.UP);
        server.stop(0);
        await().until(() -> faultFrom("check service").equals(priorities.get("VI_1")));
        // A check that was running while the server stopped fails with another error.
        await().untilAsserted(() -> assertThat(detail()).isEqualToIgnoringCase("connection refused"));
        HttpServer restarted = startHealthyServer(port);
        try {
            await().until(() -> priority(100).equals(priorities.get("VI_1")));
        } finally {
            restarted.stop(0);
        }
    }

    @ParameterizedTest
    @CsvSource({
        // Columns: header flags in hex, number of answer records, expected state, expected detail.
        // 818x is a response with error code x, 8380 is a truncated response, and 0100 is a query.
        "8180, 1, UP, pi.hole resolves",
        "8380, 0, UP, pi.hole resolves",
        "8180, 0, DOWN, pi.hole has no address",
        "8182, 0, DOWN, pi.hole: SERVFAIL",
        "818f, 0, DOWN, pi.hole: error 15",
        "0100, 1, DOWN, the response is not valid DNS"
    })
    void evaluatesDnsResponseHeader(String flags, short records, RiseFall.State expected, String detail)
            throws IOException {
        try (DatagramSocket server = new DatagramSocket(loopback())) {
            track(new CheckConfig.Dns((InetSocketAddress) server.getLocalSocketAddress(), "pi.hole"), LONG_TIMEOUT);
            DatagramPacket packet = new DatagramPacket(new byte[512], 512);
            server.receive(packet);
            // Turn the query into a response by overwriting its flags and its answer count.
            ByteBuffer.wrap(packet.getData())
                    .putShort(2, (short) Integer.parseInt(flags, 16))
                    .putShort(6, records);
            server.send(packet);
            awaitState(expected);
            assertThat(detail()).isEqualTo(detail);
        }
    }

    @Test
    void failsAndRetriesWhenNameServerDoesNotRespond() throws IOException {
        try (DatagramSocket server = new DatagramSocket(loopback())) {
            track(new CheckConfig.Dns((InetSocketAddress) server.getLocalSocketAddress(), "pi.hole"), SHORT_TIMEOUT);
            awaitState(RiseFall.State.DOWN);
        }
        await().until(() -> detail().equals("the port is closed"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "s3cret\r\n\r\n",
                "HTTP/1.1 s3cret\r\n\r\n",
                "HTTP/1.1 500 s3cret\r\nContent-Length: 6\r\n\r\ns3cret",
                "HTTP/1.1 200 OK\r\nContent-Length: s3cret\r\n\r\n",
                "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\ns3cret\r\n",
                "HTTP/1.1 401 No\r\nWWW-Authenticate: s3cret\r\nContent-Length: 0\r\n\r\n",
                "HTTP/1.1 305 Use Proxy\r\nLocation: s3cret://\r\nContent-Length: 0\r\n\r\n"
            })
    void keepsResponseOutOfStatus(String response) throws IOException {
        try (HangingServer server = new HangingServer(response)) {
            track(http("http://127.0.0.1:" + server.port() + "/", 204, 204, /* verify= */ true), SHORT_TIMEOUT);
            awaitState(RiseFall.State.DOWN);
            assertThat(detail()).doesNotContain("s3cret");
        }
    }

    /** The server hangs before its response, in the headers, in the body, or between chunks. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "HTTP/1.1 200 OK\r\nContent-Le",
                "HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nbegun",
                "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nbegun\r\n"
            })
    void timesOutOnHangingServerWithoutOverlappingChecks(String responsePrefix) throws IOException {
        try (HangingServer server = new HangingServer(responsePrefix)) {
            long start = System.nanoTime();
            track(http("http://127.0.0.1:" + server.port() + "/"), SHORT_TIMEOUT);
            awaitState(RiseFall.State.DOWN);
            assertThat(detail()).isEqualTo("no response within 300 ms");
            await().until(() -> server.connections.get() >= 4);
            // If checks do not overlap, three timeouts must pass before the fourth request.
            assertThat(Duration.ofNanos(System.nanoTime() - start))
                    .isGreaterThan(SHORT_TIMEOUT.multipliedBy(3).minus(INTERVAL));
        }
    }

    @Test
    void opensNewConnectionForEachCheck() throws IOException {
        try (HangingServer server = new HangingServer("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok")) {
            track(http("http://127.0.0.1:" + server.port() + "/"), Duration.ofMinutes(5));
            await().until(() -> server.connections.get() >= 4);
            assertThat(status().state()).isEqualTo(RiseFall.State.UP);
        }
    }

    @Test
    void percentEncodesNonAsciiPaths() throws IOException {
        HttpServer server = HttpServer.create(loopback(), 0);
        server.createContext("/", exchange -> {
            exchange.sendResponseHeaders(exchange.getRequestURI().getRawPath().equals("/%C3%A4") ? 200 : 400, NO_BODY);
            exchange.close();
        });
        server.start();
        try {
            track(http("http://127.0.0.1:" + server.getAddress().getPort() + "/ä"), LONG_TIMEOUT);
            awaitState(RiseFall.State.UP);
        } finally {
            server.stop(0);
        }
    }

    @Test
    void failsOnEndlessResponseBody() throws IOException {
        HttpServer server = HttpServer.create(loopback(), 0);
        server.createContext("/", exchange -> {
            exchange.sendResponseHeaders(200, CHUNKED_BODY);
            try (OutputStream body = exchange.getResponseBody()) {
                byte[] chunk = new byte[64 * 1024];
                while (true) {
                    body.write(chunk);
                }
            }
        });
        server.start();
        try {
            track(http("http://127.0.0.1:" + server.getAddress().getPort() + "/"), LONG_TIMEOUT);
            awaitState(RiseFall.State.DOWN);
        } finally {
            server.stop(0);
        }
    }

    @ParameterizedTest
    @CsvSource({"false, UP", "true, DOWN"})
    void acceptsSelfSignedCertificateOnlyWithoutVerification(
            boolean verify, RiseFall.State expected, @TempDir Path tempDir) throws Exception {
        HttpsServer server = HttpsServer.create(loopback(), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(selfSigned(tempDir)));
        server.createContext("/", exchange -> {
            exchange.sendResponseHeaders(200, NO_BODY);
            exchange.close();
        });
        server.start();
        try {
            // The certificate's host name does not match either.
            track(http("https://127.0.0.1:" + server.getAddress().getPort() + "/", 200, 399, verify), LONG_TIMEOUT);
            awaitState(expected);
            if (verify) {
                // On a busy machine, the first check can time out while the trusted certificates are loaded.
                await().untilAsserted(() -> assertThat(detail()).contains("certification path"));
            }
        } finally {
            server.stop(0);
        }
    }

    @Test
    void namesTheSiteInTheHostHeaderAndInTls(@TempDir Path tempDir) throws Exception {
        List<String> names = new CopyOnWriteArrayList<>();
        HttpsServer server = HttpsServer.create(loopback(), 0);
        server.setHttpsConfigurator(new HttpsConfigurator(selfSigned(tempDir)));
        server.createContext("/", exchange -> {
            var session = (ExtendedSSLSession) ((HttpsExchange) exchange).getSSLSession();
            session.getRequestedServerNames().forEach(name -> names.add(((SNIHostName) name).getAsciiName()));
            names.add(exchange.getRequestHeaders().getFirst("Host"));
            exchange.sendResponseHeaders(200, NO_BODY);
            exchange.close();
        });
        server.start();
        try {
            URI url = URI.create("https://127.0.0.1:" + server.getAddress().getPort() + "/");
            track(
                    new CheckConfig.Http(url, 200, 399, /* tlsVerify= */ false, Optional.of("shop.example.com")),
                    LONG_TIMEOUT);
            awaitState(RiseFall.State.UP);
            assertThat(names).startsWith("shop.example.com", "shop.example.com");
        } finally {
            server.stop(0);
        }
    }

    @Test
    void trustsAuthorityFromHostBundle(@TempDir Path tempDir) throws Exception {
        // Without a bundle, the JDK's authorities are trusted. Borrow one of them as the bundle's only entry.
        X509Certificate authority = trusted(List.of())[0];
        Path bundle = Files.writeString(
                tempDir.resolve("ca.crt"),
                "# A comment, as on RHEL\n-----BEGIN CERTIFICATE-----\n%s\n-----END CERTIFICATE-----\n"
                        .formatted(Base64.getMimeEncoder().encodeToString(authority.getEncoded())));
        assertThat(trusted(List.of(tempDir.resolve("none"), bundle))).containsExactly(authority);
    }

    private static X509Certificate[] trusted(List<Path> bundles) throws Exception {
        return ((X509TrustManager) HostCertificates.trustManagers(bundles)[0]).getAcceptedIssuers();
    }

    @Test
    void passesOnlyWhileTcpPortAcceptsConnections() throws IOException {
        int port;
        try (ServerSocket server = new ServerSocket(0, 16, InetAddress.getLoopbackAddress())) {
            port = server.getLocalPort();
            track(new CheckConfig.Tcp(InetSocketAddress.createUnresolved("127.0.0.1", port)), LONG_TIMEOUT);
            awaitState(RiseFall.State.UP);
        }
        awaitState(RiseFall.State.DOWN);
        await().untilAsserted(() -> assertThat(detail()).containsIgnoringCase("refused"));
    }

    @Test
    void timesOutWhenTcpBacklogIsFull() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Socket first = new Socket();
                Socket second = new Socket()) {
            // The kernel queues one connection more than the backlog, and then drops further SYNs.
            first.connect(server.getLocalSocketAddress());
            second.connect(server.getLocalSocketAddress());
            track(
                    new CheckConfig.Tcp(InetSocketAddress.createUnresolved("127.0.0.1", server.getLocalPort())),
                    SHORT_TIMEOUT);
            awaitState(RiseFall.State.DOWN);
            assertThat(detail()).isEqualTo("no response within 300 ms");
        }
    }

    @Test
    void failsOnUnknownHostName() {
        track(new CheckConfig.Tcp(InetSocketAddress.createUnresolved("nowhere.invalid", 80)), LONG_TIMEOUT);
        awaitState(RiseFall.State.DOWN);
        // The first check times out if the name server is slow.
        await().untilAsserted(() -> assertThat(detail()).isEqualTo("unknown host"));
    }

    private void track(CheckConfig.Target target, Duration timeout) {
        CheckConfig check = new CheckConfig(
                "service",
                target,
                INTERVAL,
                timeout,
                /* rise= */ 1,
                /* fall= */ 1,
                /* weight= */ 0,
                /* reverse= */ false);
        trackers.apply(TrackerFixtures.instanceTracking(check));
    }

    /** Returns a check that accepts status codes from 200 to 399. */
    private static CheckConfig.Http http(String url) {
        return http(url, 200, 399, /* verify= */ true);
    }

    private static CheckConfig.Http http(String url, int lowest, int highest, boolean verify) {
        return new CheckConfig.Http(URI.create(url), lowest, highest, verify, Optional.empty());
    }

    private String detail() {
        return status().detail().orElse("");
    }

    private TrackerStatus status() {
        return trackers.effectsOn("VI_1").getFirst().tracker();
    }

    private void awaitState(RiseFall.State state) {
        await().until(() -> status().state() == state);
    }

    private static InetSocketAddress loopback() {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    }

    private static HttpServer startHealthyServer(int port) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
        server.createContext("/", exchange -> {
            exchange.sendResponseHeaders(200, 2);
            exchange.getResponseBody().write("ok".getBytes(StandardCharsets.US_ASCII));
            exchange.close();
        });
        server.start();
        return server;
    }

    private static SSLContext selfSigned(Path tempDir) throws Exception {
        Path store = tempDir.resolve("keys.p12");
        Process keytool = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "keytool")
                                .toString(),
                        "-J-XX:TieredStopAtLevel=1",
                        "-J-Dkeystore.pkcs12.keyProtectionIterationCount=1",
                        "-J-Dkeystore.pkcs12.certPbeIterationCount=1",
                        "-J-Dkeystore.pkcs12.macIterationCount=1",
                        "-genkeypair",
                        "-keyalg",
                        "EC",
                        "-alias",
                        "server",
                        "-dname",
                        "CN=elsewhere.example",
                        "-storepass",
                        "changeit",
                        "-keystore",
                        store.toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(keytool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(keytool.waitFor()).as(output).isZero();
        KeyStore keys = KeyStore.getInstance("PKCS12");
        char[] password = "changeit".toCharArray();
        try (InputStream in = Files.newInputStream(store)) {
            keys.load(in, password);
        }
        KeyManagerFactory factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        factory.init(keys, password);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(factory.getKeyManagers(), null, null);
        return context;
    }

    /** A server that sends a fixed response prefix and then hangs until the client disconnects. */
    private static final class HangingServer implements AutoCloseable {
        private final ServerSocket server = new ServerSocket(0, 16, InetAddress.getLoopbackAddress());
        private final AtomicInteger connections = new AtomicInteger();
        private final String responsePrefix;

        HangingServer(String responsePrefix) throws IOException {
            this.responsePrefix = responsePrefix;
            Thread.ofVirtual().start(this::accept);
        }

        int port() {
            return server.getLocalPort();
        }

        private void accept() {
            try {
                while (true) {
                    Socket client = server.accept();
                    Thread.ofVirtual().start(() -> serve(client));
                }
            } catch (IOException e) {
                // The server was closed.
            }
        }

        private void serve(Socket client) {
            try (client) {
                connections.incrementAndGet();
                client.getOutputStream().write(responsePrefix.getBytes(StandardCharsets.US_ASCII));
                client.getInputStream().transferTo(OutputStream.nullOutputStream());
            } catch (IOException e) {
                // The probe has disconnected.
            }
        }

        @Override
        public void close() throws IOException {
            server.close();
        }
    }
}
