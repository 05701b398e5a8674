package dev.holdfast.swarm.docker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpHandler;
import dev.holdfast.swarm.core.cluster.ApiReply;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the API version of requests, and the responses which mean that there is nothing left to do. */
class DockerConnectionTest {
    private final StubDockerServer docker = new StubDockerServer();
    private final DockerServiceGateway gateway = new DockerServiceGateway(docker.client());
    private final List<String> paths = new CopyOnWriteArrayList<>();

    DockerConnectionTest() throws IOException {}

    @AfterEach
    void stopServer() {
        docker.stop();
    }

    @Test
    void usesApiVersionOfDaemonAcrossUpgradeAndDowngrade() {
        for (String version : List.of("1.41", "1.41", "1.52", "1.45")) {
            serveOnlyVersion(version);
            assertThat(gateway.stop("c")).isInstanceOf(ApiReply.Ok.class);
        }

        assertThat(paths)
                .map(path -> path.replace("/containers/c/stop", ""))
                .containsExactly("/_ping", "/v1.41", "/v1.41", "/v1.41", "/v1.52", "/v1.52", "/v1.45");
    }

    private void serveOnlyVersion(String version) {
        HttpHandler handler = exchange -> {
            try (exchange) {
                String path = exchange.getRequestURI().getPath();
                paths.add(path);
                boolean accepted = path.equals("/_ping") || path.startsWith("/v" + version + "/");
                exchange.getResponseHeaders().add("Api-Version", version);
                exchange.sendResponseHeaders(accepted ? 200 : 400, 0);
                exchange.getResponseBody()
                        .write((accepted ? "OK" : "{\"message\": \"client version 1.x is too new\"}").getBytes(UTF_8));
            }
        };
        docker.handle("/", handler);
        docker.handle("/_ping", handler);
    }

    @Test
    void startsContainerThatIsAlreadyRunning() {
        docker.respond("/containers/c/start", 304, "");
        docker.respond("/containers/c/json", 200, "{}");

        assertThat(gateway.start("c")).isInstanceOf(ApiReply.Ok.class);
    }

    @ParameterizedTest
    @CsvSource({"304, '', true", "404, No such container: c, true", "404, page not found, false"})
    void stopsContainerThatIsAlreadyStoppedOrGone(int status, String message, boolean succeeds) {
        docker.respond("/containers/c/stop", status, message);

        assertThat(gateway.stop("c") instanceof ApiReply.Ok<String>).isEqualTo(succeeds);
    }
}
