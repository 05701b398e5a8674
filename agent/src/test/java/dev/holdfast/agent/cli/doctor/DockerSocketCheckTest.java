package dev.holdfast.agent.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.keepalived.ConfigLoader;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the {@link Doctor} against a Unix socket that behaves like Docker behind a filtering proxy. */
class DockerSocketCheckTest {
    private static final String ERROR_PAGE =
            "<html><body><h1>403 Forbidden</h1>\nRequest forbidden by administrative rules.\n</body></html>\n";

    @TempDir
    Path directory;

    @Test
    void reportsSocketThatRejectsWrites() throws Exception {
        assertThat(examine("guarded", "active", "POST .*")).singleElement().satisfies(finding -> {
            assertThat(finding.code().label()).isEqualTo("docker-socket-restricted");
            assertThat(finding.isError()).isTrue();
            assertThat(finding.text())
                    .isEqualTo("Docker's socket rejects changes. A socket proxy or an authorization plugin"
                            + " blocks POST requests to /swarm, /nodes, /services, /containers (HTTP 403: 403 Forbidden"
                            + " Request forbidden by administrative rules.). Holdfast needs them to recover the Swarm"
                            + " and to protect stateful services.");
        });
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # policy, state of the node, blocked requests, severity
            guarded,  active,   nothing,
            guarded,  active,   \\w+ /swarm/.*,    ERROR
            guarded,  active,   .*,                ERROR
            manual,   active,   POST /services/.*, ERROR
            observe,  active,   POST .*,           NOTE
            guarded,  inactive, POST .*,
            """)
    void reportsOnlyRestrictionsThatMatter(String policy, String nodeState, String blocked, String severity)
            throws Exception {
        assertThat(examine(policy, nodeState, blocked))
                .extracting(finding -> finding.severity().name())
                .isEqualTo(Optional.ofNullable(severity).stream().toList());
    }

    /** Returns the findings about the socket. The proxy blocks the requests whose request line matches. */
    private List<Finding> examine(String policy, String nodeState, String blocked) throws Exception {
        Path socket = directory.resolve("docker.sock");
        Path file = Files.writeString(directory.resolve("holdfast.conf"), """
                holdfast.swarm { docker-host = "unix://%s", heal.policy = %s }
                """.formatted(socket, policy));
        try (ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            server.bind(UnixDomainSocketAddress.of(socket));
            Thread.ofPlatform().daemon().start(() -> serve(server, nodeState, blocked));
            Doctor.Result result = Doctor.examine(
                    ConfigLoader.loadForCheck(file),
                    file,
                    /* hocon= */ true,
                    Optional.empty(),
                    new ControlClient(directory),
                    _ -> {});
            return result.findings().stream()
                    .filter(finding -> finding.subject().equals(socket.toString()))
                    .toList();
        }
    }

    private static void serve(ServerSocketChannel server, String nodeState, String blocked) {
        while (server.isOpen()) {
            try (SocketChannel client = server.accept()) {
                BufferedReader request = new BufferedReader(Channels.newReader(client, StandardCharsets.UTF_8));
                String requestLine = request.readLine();
                if (requestLine != null) {
                    // A chunked body ends with a chunk of size 0.
                    String lastLine = requestLine.startsWith("POST") ? "0" : "";
                    var _ = request.lines().anyMatch(lastLine::equals);
                    Channels.newOutputStream(client)
                            .write(respond(requestLine, nodeState, blocked).getBytes(StandardCharsets.UTF_8));
                }
            } catch (IOException _) {
                // The client has disconnected, or the test has closed the server.
            }
        }
    }

    private static String respond(String requestLine, String nodeState, String blocked) {
        if (requestLine.matches(blocked)) {
            return response(403, ERROR_PAGE);
        }
        if (requestLine.startsWith("GET /info")) {
            return response(200, "{\"Swarm\":{\"LocalNodeState\":\"" + nodeState + "\"}}");
        }
        return response(400, "{\"message\":\"invalid parameter\"}");
    }

    private static String response(int status, String body) {
        return "HTTP/1.1 " + status + " -\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
    }
}
