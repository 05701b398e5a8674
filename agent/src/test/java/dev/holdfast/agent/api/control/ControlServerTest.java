package dev.holdfast.agent.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.holdfast.agent.runtime.ControlException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests {@link ControlServer}, {@link ControlClient} and {@link RunDir} over real Unix sockets, with the stub
 * commands that {@link #openServer} defines.
 */
@Timeout(120)
class ControlServerTest {
    private static final Duration LONG_TIMEOUT = Duration.ofSeconds(20);

    private static final Duration SHORT_TIMEOUT = Duration.ofMillis(600);
    private static final int MAX_SOCKET_PATH_BYTES = 106;

    @TempDir
    private Path directory;

    private final CountDownLatch testFinished = new CountDownLatch(1);
    private final AtomicInteger statusCalls = new AtomicInteger();
    private RunDir runDir;
    private ControlServer server;

    @BeforeEach
    void open() throws IOException {
        runDir = RunDir.acquire(directory.resolve("run"));
        server = openServer(LONG_TIMEOUT);
    }

    @AfterEach
    void close() throws IOException {
        testFinished.countDown();
        server.close();
        runDir.close();
    }

    @Test
    void returnsResultOfCommand() throws ControlException {
        assertThat(new ControlClient(runDir.path())
                        .send("hello", JsonNode.class)
                        .asText())
                .isEqualTo("world");
    }

    @Test
    void passesErrorMessageToClient() {
        assertThatThrownBy(() -> new ControlClient(runDir.path()).send("refuse", JsonNode.class))
                .isInstanceOf(ControlException.class)
                .hasMessage("not today");
    }

    @Test
    void listsKnownCommandsForUnknownCommand() {
        assertThatThrownBy(() -> new ControlClient(runDir.path()).send("selfdestruct", JsonNode.class))
                .hasMessageContaining("\"selfdestruct\"")
                .hasMessageContaining("hello");
    }

    @Test
    void hidesUnexpectedExceptionFromClient() {
        assertThatThrownBy(() -> new ControlClient(runDir.path()).send("break", JsonNode.class))
                .hasMessage("internal error in the agent. For details, run: sudo journalctl -u holdfast");
    }

    @Test
    void restrictsControlSocketToOwner() throws IOException {
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(RunDir.controlSocket(runDir.path()))))
                .isEqualTo("rw-------");
    }

    @Test
    void publicSocketAcceptsOnlyReadOnlyCommands() throws Exception {
        Path publicSocket = RunDir.statusSocket(runDir.path());
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(publicSocket)))
                .isEqualTo("rw-rw-rw-");
        assertThat(sendRaw(publicSocket, "{\"command\":\"status\"}\n")).isEqualTo("{\"ok\":true,\"result\":1}\n");
        assertThat(sendRaw(publicSocket, "{\"command\":\"handover\"}\n"))
                .contains("\"ok\":false", "unknown command \\\"handover\\\"; this socket accepts: status");
    }

    /** Without the cache, any local user could overload the agent. */
    @Test
    void cachesStatusForOneSecondOnPublicSocket() throws Exception {
        long start = System.nanoTime();
        for (int i = 0; i < 20; i++) {
            sendRaw(RunDir.statusSocket(runDir.path()), "{\"command\":\"status\"}\n");
        }
        int elapsedSeconds = (int) Duration.ofNanos(System.nanoTime() - start).toSeconds();
        assertThat(statusCalls.get())
                .as("one call, and at most one more per second")
                .isBetween(1, 1 + elapsedSeconds);

        int before = statusCalls.get();
        assertThat(new ControlClient(runDir.path())
                        .send("status", JsonNode.class)
                        .asInt())
                .as("the control socket bypasses the cache")
                .isEqualTo(before + 1);
    }

    @Test
    void suggestsInitOrStartWhenAgentIsNotRunning() throws IOException {
        Path configuration = directory.resolve("holdfast.conf");
        assertThat(ControlClient.notRunningMessage(RunDir.DEFAULT, configuration, /* inContainer= */ false))
                .endsWith("sudo holdfast init");
        Files.writeString(configuration, "# nothing yet\n\n");
        assertThat(ControlClient.notRunningMessage(RunDir.DEFAULT, configuration, /* inContainer= */ false))
                .endsWith("sudo holdfast init");
        Files.writeString(configuration, "# mine\nholdfast {}\n");
        assertThat(ControlClient.notRunningMessage(RunDir.DEFAULT, configuration, /* inContainer= */ false))
                .endsWith("sudo systemctl start holdfast");
    }

    @Test
    void suggestsWaitingWhenAgentIsNotRunningInContainer() {
        assertThat(ControlClient.notRunningMessage(
                        RunDir.DEFAULT, directory.resolve("missing.conf"), /* inContainer= */ true))
                .isEqualTo("the agent is not running in this container. If the container has just started, try again in"
                        + " a few seconds. Otherwise, check its log: sudo docker logs holdfast");
    }

    @Test
    void replacesStaleSocketFile() throws Exception {
        server.close();
        try (var stale = java.nio.channels.ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            stale.bind(UnixDomainSocketAddress.of(RunDir.controlSocket(runDir.path())));
        }
        assertThat(RunDir.controlSocket(runDir.path())).exists();
        server = openServer(LONG_TIMEOUT);
        assertThat(new ControlClient(runDir.path())
                        .send("hello", JsonNode.class)
                        .asText())
                .isEqualTo("world");
    }

    @Test
    void removesSocketsOnClose() {
        server.close();
        assertThat(RunDir.controlSocket(runDir.path())).doesNotExist();
        assertThat(RunDir.statusSocket(runDir.path())).doesNotExist();
        assertThatThrownBy(() -> new ControlClient(runDir.path()).send("hello", JsonNode.class))
                .hasMessage("no agent is running with --run-dir " + runDir.path());
    }

    @Test
    void rejectsSecondLockOnRunDir() {
        assertThatThrownBy(() -> RunDir.acquire(runDir.path()))
                .isInstanceOf(IOException.class)
                .hasMessage("another agent is running with the run-dir " + runDir.path());
    }

    @Test
    void reportsRunDirThatCannotBeCreated() throws IOException {
        Path file = Files.createFile(directory.resolve("file"));
        assertThatThrownBy(() -> RunDir.acquire(file.resolve("run")))
                .hasMessageStartingWith("cannot use the run-dir " + file.resolve("run") + ": ");
    }

    /**
     * The path must be checked early. The sockets open after VRRP has started, so an agent that failed only then
     * would briefly claim the VIP on every restart.
     */
    @Test
    void rejectsRunDirTooLongForSocketPath() throws IOException {
        int spareBytes = MAX_SOCKET_PATH_BYTES
                - RunDir.controlSocket(directory).toString().length();
        Path longest = directory.resolve("x".repeat(spareBytes - "/".length()));
        try (RunDir locked = RunDir.acquire(longest);
                var _ = locked.listen(RunDir.controlSocket(longest), _ -> {})) {
            SocketChannel.open(UnixDomainSocketAddress.of(RunDir.controlSocket(longest)))
                    .close();
        }
        assertThatThrownBy(() -> RunDir.acquire(Path.of(longest + "x"))).hasMessageContaining("is too long");
    }

    @Test
    void doesNotBlockIfLockFileIsFifo() throws Exception {
        Path other = Files.createDirectory(directory.resolve("other"));
        assertThat(new ProcessBuilder("mkfifo", other.resolve("lock").toString())
                        .start()
                        .waitFor())
                .isZero();
        RunDir.acquire(other).close();
    }

    @ParameterizedTest
    @CsvSource({
        "'garbage\n', the request is not valid JSON",
        "'{\"command\":3\n', the request is not valid JSON",
        "'[]\n', unknown command"
    })
    void rejectsMalformedRequest(String request, String error) throws IOException {
        assertThat(sendRaw(request)).contains("\"ok\":false", error);
    }

    @Test
    void rejectsOversizedRequest() throws IOException {
        assertThat(sendRaw("x".repeat(ControlServer.MAX_REQUEST_BYTES)))
                .contains("at most " + ControlServer.MAX_REQUEST_BYTES);
    }

    @Test
    void disconnectsIdleClientsAndKeepsServing() throws Exception {
        server.close();
        server = openServer(SHORT_TIMEOUT);
        List<SocketChannel> idleClients = new ArrayList<>();
        try {
            // Open more connections than the server's limit of 16.
            for (int i = 0; i < 20; i++) {
                idleClients.add(connect());
            }
            for (SocketChannel channel : idleClients) {
                assertThat(channel.read(ByteBuffer.allocate(1))).isEqualTo(-1);
            }
            Awaitility.await()
                    .ignoreExceptions()
                    .until(() -> new ControlClient(runDir.path())
                            .send("hello", JsonNode.class)
                            .asText()
                            .equals("world"));
        } finally {
            for (SocketChannel channel : idleClients) {
                channel.close();
            }
        }
    }

    @Test
    void keepsServingWhileClientDoesNotReadResponse() throws Exception {
        server.close();
        server = openServer(SHORT_TIMEOUT);
        try (SocketChannel stalledClient = connect()) {
            stalledClient.write(ByteBuffer.wrap("{\"command\":\"long\"}\n".getBytes(StandardCharsets.UTF_8)));
            Awaitility.await()
                    .ignoreExceptions()
                    .until(() -> new ControlClient(runDir.path())
                            .send("hello", JsonNode.class)
                            .asText()
                            .equals("world"));
        }
    }

    @Test
    void clientTimesOutIfCommandHangs() {
        assertThatThrownBy(() -> new ControlClient(runDir.path(), Duration.ofMillis(200)).send("hang", JsonNode.class))
                .hasMessageContaining("did not respond within");
    }

    /** Opens a server with stub commands. "status" returns its call count, and "long" overfills a socket's buffer. */
    private ControlServer openServer(Duration clientTimeout) throws IOException {
        return ControlServer.open(
                runDir,
                Map.of(
                        "hello",
                        _ -> JsonNodeFactory.instance.textNode("world"),
                        "status",
                        _ -> JsonNodeFactory.instance.numberNode(statusCalls.incrementAndGet()),
                        "handover",
                        _ -> JsonNodeFactory.instance.nullNode(),
                        "refuse",
                        _ -> {
                            throw new ControlException("not today");
                        },
                        "break",
                        _ -> {
                            throw new IllegalStateException("secret detail");
                        },
                        "hang",
                        _ -> {
                            testFinished.await();
                            return JsonNodeFactory.instance.nullNode();
                        },
                        "long",
                        _ -> JsonNodeFactory.instance.textNode("x".repeat(8 << 20))),
                clientTimeout);
    }

    private SocketChannel connect() throws IOException {
        return connect(RunDir.controlSocket(runDir.path()));
    }

    private static SocketChannel connect(Path socket) throws IOException {
        SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX);
        channel.connect(UnixDomainSocketAddress.of(socket));
        return channel;
    }

    private String sendRaw(String request) throws IOException {
        return sendRaw(RunDir.controlSocket(runDir.path()), request);
    }

    private static String sendRaw(Path socket, String request) throws IOException {
        try (SocketChannel channel = connect(socket)) {
            channel.write(ByteBuffer.wrap(request.getBytes(StandardCharsets.UTF_8)));
            channel.shutdownOutput();
            ByteArrayOutputStream response = new ByteArrayOutputStream();
            ByteBuffer buffer = ByteBuffer.allocate(1024);
            while (channel.read(buffer) >= 0) {
                response.write(buffer.array(), 0, buffer.position());
                buffer.clear();
            }
            return response.toString(StandardCharsets.UTF_8);
        }
    }
}
