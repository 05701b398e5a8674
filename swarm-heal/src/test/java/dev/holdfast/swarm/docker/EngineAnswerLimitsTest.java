package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import dev.holdfast.swarm.api.ApiReply;
import dev.holdfast.swarm.cluster.ConnectionFault;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** An engine, or what answers in its place, can't take more memory than there is. */
@Timeout(60)
class EngineAnswerLimitsTest {
    private HttpServer server;
    private DockerApi api;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.start();
        api = new DockerApi(URI.create("tcp://127.0.0.1:" + server.getAddress().getPort()), Duration.ofSeconds(20));
    }

    @AfterEach
    void stop() {
        api.close();
        server.stop(0);
    }

    private void serve(int status, String body) {
        byte[] bytes = body.getBytes(StandardCharsets.US_ASCII);
        server.createContext("/", exchange -> {
            try (exchange) {
                exchange.sendResponseHeaders(status, bytes.length);
                exchange.getResponseBody().write(bytes);
            }
        });
    }

    private void assertTooLong() {
        assertThat(api.get("/tasks", JsonNode::size)).isInstanceOfSatisfying(ApiReply.Failed.class, failed -> {
            assertThat(failed.fault()).isEqualTo(ConnectionFault.NOT_UNDERSTOOD);
            assertThat(failed.detail()).contains("too large");
        });
    }

    @Test
    void oneMadeOfBracketsIsRefused() {
        serve(200, "[" + "[],".repeat(400_000) + "[]]");
        assertTooLong();
    }

    @Test
    void oneOfTooManyBytesIsRefused() {
        serve(200, "[\"" + "x".repeat(8 << 20) + "\"]");
        assertTooLong();
    }

    /** A large Swarm whose ended tasks are too many is watched all the same. */
    @Test
    void whereTheHistoryIsTooLongWhatRunsIsRead() {
        server.createContext("/", exchange -> {
            boolean wantedAlone = exchange.getRequestURI().toString().contains("desired-state");
            byte[] bytes = (wantedAlone ? "[{\"ID\": \"t1\"}]" : "[" + "[],".repeat(400_000) + "[]]")
                    .getBytes(StandardCharsets.US_ASCII);
            try (exchange) {
                exchange.sendResponseHeaders(200, bytes.length);
                exchange.getResponseBody().write(bytes);
            }
        });
        try (DockerServiceGateway gateway = new DockerServiceGateway(
                URI.create("tcp://127.0.0.1:" + server.getAddress().getPort()))) {
            assertThat(gateway.tasks())
                    .isInstanceOfSatisfying(
                            ApiReply.Ok.class,
                            ok -> assertThat(ok.value())
                                    .asInstanceOf(InstanceOfAssertFactories.LIST)
                                    .hasSize(1));
        }
    }

    @Test
    void aThousandTasksAreRead() {
        String task = "{\"ID\": \"x\"" + ", \"Field\": {\"Name\": \"a value\", \"Other\": [1, 2, 3]}}";
        serve(200, "[" + (task + ",").repeat(999) + task + "]");
        assertThat(api.get("/tasks", JsonNode::size)).isEqualTo(new ApiReply.Ok<>(1000));
    }

    @Test
    void ofALongFailureThePartThatFitsALineIsKept() {
        serve(500, "{\"message\": \"" + "x".repeat(1 << 20) + "\"}");
        assertThat(api.get("/tasks", JsonNode::size))
                .isInstanceOfSatisfying(
                        ApiReply.Refused.class,
                        refused -> assertThat(refused.message()).hasSizeLessThan(600));
    }
}
