package dev.holdfast.agent.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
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

@Timeout(30)
class ControlTest {
    /** How long a client may take, where it means well. */
    private static final Duration PATIENT = Duration.ofSeconds(20);

    private static final Duration IMPATIENT = Duration.ofMillis(600);

    @TempDir
    private Path folder;

    private final CountDownLatch never = new CountDownLatch(1);
    private final AtomicInteger statuses = new AtomicInteger();
    private RunDir runDir;
    private ControlServer server;

    @BeforeEach
    void open() throws IOException {
        runDir = RunDir.take(folder.resolve("run"));
        server = openServer(PATIENT);
    }

    @AfterEach
    void close() throws IOException {
        never.countDown();
        server.close();
        runDir.close();
    }

    @Test
    void aCommandIsAnswered() throws ControlException {
        assertThat(new ControlClient(runDir.path()).ask("hello", JsonNode.class).asText())
                .isEqualTo("world");
    }

    @Test
    void aRefusalReachesTheClientInWords() {
        assertThatThrownBy(() -> new ControlClient(runDir.path()).ask("refuse", JsonNode.class))
                .isInstanceOf(ControlException.class)
                .hasMessage("not today");
    }

    @Test
    void anUnknownCommandNamesTheKnownOnes() {
        assertThatThrownBy(() -> new ControlClient(runDir.path()).ask("selfdestruct", JsonNode.class))
                .hasMessageContaining("\"selfdestruct\"")
                .hasMessageContaining("hello");
    }

    @Test
    void aFailureInsideIsNotShownToTheClient() {
        assertThatThrownBy(() -> new ControlClient(runDir.path()).ask("break", JsonNode.class))
                .hasMessage("the agent failed to answer; its log says why");
    }

    @Test
    void theSocketIsForItsOwnerAlone() throws IOException {
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(RunDir.socket(runDir.path()))))
                .isEqualTo("rw-------");
    }

    @Test
    void everybodyIsToldTheStatusAndNothingElse() throws Exception {
        Path everybodys = RunDir.statusSocket(runDir.path());
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(everybodys)))
                .isEqualTo("rw-rw-rw-");
        assertThat(raw(everybodys, "{\"command\":\"status\"}\n")).isEqualTo("{\"ok\":true,\"result\":1}\n");
        assertThat(raw(everybodys, "{\"command\":\"handover\"}\n"))
                .contains("\"ok\":false", "unknown command \\\"handover\\\"; this socket accepts: status");
    }

    /** Or any user of the host could keep the agent busy. */
    @Test
    void howeverManyAskTheStatusIsMadeOnceASecondForThem() throws Exception {
        long start = System.nanoTime();
        for (int i = 0; i < 20; i++) {
            raw(RunDir.statusSocket(runDir.path()), "{\"command\":\"status\"}\n");
        }
        assertThat(statuses.get())
                .isBetween(
                        1, 1 + (int) Duration.ofNanos(System.nanoTime() - start).toSeconds());
        int before = statuses.get();
        assertThat(new ControlClient(runDir.path())
                        .ask("status", JsonNode.class)
                        .asInt())
                .as("what the agent's own user is told")
                .isEqualTo(before + 1);
    }

    @Test
    void whatIsNextIsSaidWhereNothingRuns() throws IOException {
        Path configuration = folder.resolve("holdfast.conf");
        assertThat(ControlClient.notRunning(RunDir.DEFAULT, configuration)).endsWith("sudo holdfast init");
        Files.writeString(configuration, "# nothing yet\n\n");
        assertThat(ControlClient.notRunning(RunDir.DEFAULT, configuration)).endsWith("sudo holdfast init");
        Files.writeString(configuration, "# mine\nholdfast {}\n");
        assertThat(ControlClient.notRunning(RunDir.DEFAULT, configuration)).endsWith("sudo systemctl start holdfast");
    }

    @Test
    void aStaleSocketFileIsReplaced() throws Exception {
        server.close();
        try (var stale = java.nio.channels.ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            stale.bind(UnixDomainSocketAddress.of(RunDir.socket(runDir.path())));
        }
        assertThat(RunDir.socket(runDir.path())).exists();
        server = openServer(PATIENT);
        assertThat(new ControlClient(runDir.path()).ask("hello", JsonNode.class).asText())
                .isEqualTo("world");
    }

    @Test
    void closingRemovesTheSockets() {
        server.close();
        assertThat(RunDir.socket(runDir.path())).doesNotExist();
        assertThat(RunDir.statusSocket(runDir.path())).doesNotExist();
        assertThatThrownBy(() -> new ControlClient(runDir.path()).ask("hello", JsonNode.class))
                .hasMessage("no agent runs with --run-dir " + runDir.path());
    }

    @Test
    void aSecondAgentIsRefusedTheRunDir() {
        assertThatThrownBy(() -> RunDir.take(runDir.path()))
                .isInstanceOf(IOException.class)
                .hasMessage("another agent runs with the run-dir " + runDir.path());
    }

    @Test
    void aRunDirThatCanNotBeMadeIsSaidSo() throws IOException {
        Path file = Files.createFile(folder.resolve("file"));
        assertThatThrownBy(() -> RunDir.take(file.resolve("run")))
                .hasMessageStartingWith("the run-dir " + file.resolve("run") + " can't be used");
    }

    /** The sockets open after the first advert. An agent that failed only then would take the address at each restart. */
    @Test
    void aRunDirThatIsTooLongForASocketIsRefusedAtOnce() throws IOException {
        Path longest =
                folder.resolve("x".repeat(106 - RunDir.socket(folder).toString().length() - 1));
        try (RunDir taken = RunDir.take(longest);
                var _ = taken.listen(RunDir.socket(longest), _ -> {})) {
            SocketChannel.open(UnixDomainSocketAddress.of(RunDir.socket(longest)))
                    .close();
        }
        assertThatThrownBy(() -> RunDir.take(Path.of(longest + "x"))).hasMessageContaining("is too long");
    }

    @Test
    void aFifoInPlaceOfItsLockIsNotWaitedFor() throws Exception {
        Path other = Files.createDirectory(folder.resolve("other"));
        assertThat(new ProcessBuilder("mkfifo", other.resolve("lock").toString())
                        .start()
                        .waitFor())
                .isZero();
        RunDir.take(other).close();
    }

    @ParameterizedTest
    @CsvSource({
        "'garbage\n', the request is not JSON",
        "'{\"command\":3\n', the request is not JSON",
        "'[]\n', unknown command"
    })
    void whatIsNoRequestIsRefused(String request, String error) throws IOException {
        assertThat(raw(request)).contains("\"ok\":false", error);
    }

    @Test
    void aRequestThatIsTooLongIsRefused() throws IOException {
        assertThat(raw("x".repeat(ControlServer.MAX_REQUEST))).contains("at most " + ControlServer.MAX_REQUEST);
    }

    @Test
    void silentClientsAreCutOffAndHarmNobody() throws Exception {
        server.close();
        server = openServer(IMPATIENT);
        List<SocketChannel> silent = new ArrayList<>();
        try {
            // More of them than are served at once.
            for (int i = 0; i < 20; i++) {
                silent.add(connect());
            }
            for (SocketChannel channel : silent) {
                assertThat(channel.read(ByteBuffer.allocate(1))).isEqualTo(-1);
            }
            Awaitility.await()
                    .ignoreExceptions()
                    .until(() -> new ControlClient(runDir.path())
                            .ask("hello", JsonNode.class)
                            .asText()
                            .equals("world"));
        } finally {
            for (SocketChannel channel : silent) {
                channel.close();
            }
        }
    }

    @Test
    void aClientThatReadsNothingIsCutOff() throws Exception {
        server.close();
        server = openServer(IMPATIENT);
        try (SocketChannel lazy = connect()) {
            lazy.write(ByteBuffer.wrap("{\"command\":\"long\"}\n".getBytes(StandardCharsets.UTF_8)));
            Awaitility.await()
                    .ignoreExceptions()
                    .until(() -> new ControlClient(runDir.path())
                            .ask("hello", JsonNode.class)
                            .asText()
                            .equals("world"));
        }
    }

    @Test
    void theClientDoesNotWaitForEver() {
        assertThatThrownBy(() -> new ControlClient(runDir.path(), Duration.ofMillis(200)).ask("hang", JsonNode.class))
                .hasMessageContaining("did not answer within");
    }

    private ControlServer openServer(Duration limit) throws IOException {
        return ControlServer.open(
                runDir,
                Map.of(
                        "hello",
                        _ -> JsonNodeFactory.instance.textNode("world"),
                        "status",
                        _ -> JsonNodeFactory.instance.numberNode(statuses.incrementAndGet()),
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
                            never.await();
                            return JsonNodeFactory.instance.nullNode();
                        },
                        "long",
                        _ -> JsonNodeFactory.instance.textNode("x".repeat(8 << 20))),
                limit);
    }

    private SocketChannel connect() throws IOException {
        return connect(RunDir.socket(runDir.path()));
    }

    private static SocketChannel connect(Path socket) throws IOException {
        SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX);
        channel.connect(UnixDomainSocketAddress.of(socket));
        return channel;
    }

    private String raw(String request) throws IOException {
        return raw(RunDir.socket(runDir.path()), request);
    }

    private static String raw(Path socket, String request) throws IOException {
        try (SocketChannel channel = connect(socket)) {
            channel.write(ByteBuffer.wrap(request.getBytes(StandardCharsets.UTF_8)));
            channel.shutdownOutput();
            ByteArrayOutputStream all = new ByteArrayOutputStream();
            ByteBuffer buffer = ByteBuffer.allocate(1024);
            while (channel.read(buffer) >= 0) {
                all.write(buffer.array(), 0, buffer.position());
                buffer.clear();
            }
            return all.toString(StandardCharsets.UTF_8);
        }
    }
}
