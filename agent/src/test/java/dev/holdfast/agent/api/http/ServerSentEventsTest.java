package dev.holdfast.agent.api.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.agent.api.http.HttpApi.Pages;
import dev.holdfast.agent.api.http.ServerSentEvents.Feed;
import dev.holdfast.agent.monitoring.status.host.HttpRefusal;
import dev.holdfast.agent.monitoring.status.host.HttpServerStatus;
import dev.holdfast.config.HoldfastConfig.HttpConfig;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the event stream of a real {@link HttpApi}, with plain sockets in place of a browser's EventSource. */
@Timeout(90)
class ServerSentEventsTest {
    private final FakeFeed feed = new FakeFeed();
    private final HttpServerStatus serverStatus = new HttpServerStatus();
    private final ServerSentEvents streams = new ServerSentEvents(feed);
    private final List<Socket> sockets = new ArrayList<>();
    private HttpApi api;

    /** A feed to which the test publishes versions. */
    private static final class FakeFeed implements Feed {
        private long number;
        private String json = "";

        @Override
        public synchronized Optional<Version> next(long afterVersion, Duration timeout) throws InterruptedException {
            long end = System.nanoTime() + timeout.toNanos();
            for (long left = timeout.toNanos(); number <= afterVersion && left > 0; left = end - System.nanoTime()) {
                wait(left / 1_000_000 + 1);
            }
            return number > afterVersion ? Optional.of(new Version(number, json)) : Optional.empty();
        }

        synchronized void publish(String next) {
            number++;
            json = next;
            notifyAll();
        }
    }

    @BeforeEach
    void start() {
        api = new HttpApi(
                new HttpConfig(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), List.of(), List.of()),
                new EmptyPages(),
                streams,
                serverStatus,
                Duration.ofMillis(50),
                () -> true);
        await().until(() -> api.address().isPresent());
    }

    @AfterEach
    void stop() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        api.close();
    }

    private Socket openStream() throws IOException {
        return openStream("127.0.0.1");
    }

    private Socket openStream(String sourceAddress) throws IOException {
        Socket socket = new Socket(
                serverAddress().getAddress(), serverAddress().getPort(), InetAddress.ofLiteral(sourceAddress), 0);
        sockets.add(socket);
        socket.setSoTimeout(40_000);
        socket.getOutputStream()
                .write("GET /api/v1/events HTTP/1.1\r\nHost: h\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        return socket;
    }

    private static BufferedReader lines(Socket socket) throws IOException {
        return new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
    }

    private static void awaitLine(BufferedReader lines, String expected) throws IOException {
        String line = lines.readLine();
        while (line != null && !line.equals(expected)) {
            line = lines.readLine();
        }
        assertThat(line).isEqualTo(expected);
    }

    @Test
    void sendsLatestVersionThenUpdatesAndHeartbeats() throws Exception {
        feed.publish("{\"n\":1}");
        feed.publish("{\"n\":2}");
        Socket reader = openStream();
        BufferedReader lines = lines(reader);
        assertThat(lines.readLine()).isEqualTo("HTTP/1.1 200 OK");
        awaitLine(lines, "data: {\"n\":2}");
        feed.publish("{\"n\":3}");
        awaitLine(lines, "event: cluster");
        awaitLine(lines, "data: {\"n\":3}");
        // Without updates, a heartbeat comes every second, so that the page can detect an unreachable host.
        awaitLine(lines, "event: beat");
    }

    @Test
    void servesNewClientWhileAnotherHoldsAllConnections() throws Exception {
        feed.publish("{}");
        for (int i = 0; i < ClientLimits.MAX_CLIENTS; i++) {
            openStream("127.0.0.2");
        }
        awaitLine(lines(openStream()), "data: {}");
    }

    /** Takes 30 s, which is the server's response timeout. */
    @Test
    @Tag("soak")
    void disconnectsAndCountsClientThatDoesNotRead() throws Exception {
        // 16 MiB exceed the socket buffers, so the write cannot finish.
        feed.publish("\"" + "x".repeat(16 << 20) + "\"");
        openStream();
        await().atMost(Duration.ofSeconds(60))
                .until(() -> serverStatus.refusals().getOrDefault(HttpRefusal.SLOW_READER, 0L) == 1);
    }

    /** Takes 25 s, which is the lifetime of a stream. */
    @Test
    @Tag("soak")
    void endsStreamCleanlyAfterItsLifetime() throws Exception {
        feed.publish("{}");
        BufferedReader lines = lines(openStream());
        String last = "";
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            last = line;
            if (line.equals("0")) {
                break;
            }
        }
        assertThat(last).as("the last chunk of the response").isEqualTo("0");
        assertThat(serverStatus.refusals()).isEmpty();
    }

    private static final class EmptyPages implements Pages {
        private static final Page EMPTY = new Page(200, "text/plain", "");

        @Override
        public Page metrics() {
            return EMPTY;
        }

        @Override
        public Page health() {
            return EMPTY;
        }

        @Override
        public Page readiness() {
            return EMPTY;
        }

        @Override
        public Page status() {
            return EMPTY;
        }

        @Override
        public Page cluster() {
            return EMPTY;
        }
    }

    private InetSocketAddress serverAddress() {
        return api.address().orElseThrow();
    }
}
