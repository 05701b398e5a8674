package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;
import dev.holdfast.swarm.Swarms;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.EngineReplies;
import dev.holdfast.swarm.core.cluster.SwarmClassifier;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.net.StandardProtocolFamily;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An engine, or what answers in its place, can't take more memory than there is. */
@Timeout(60)
class EngineAnswerLimitsTest {
    private HttpServer server;
    private DockerApi api;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.start();
        api = new DockerApi(
                new EngineClient(
                        URI.create("tcp://127.0.0.1:" + server.getAddress().getPort())),
                Duration.ofSeconds(20));
    }

    @AfterEach
    void stop() {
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
        assertThat(api.list("/tasks", JsonNode.class, JsonNode::size))
                .isInstanceOfSatisfying(ApiReply.Failed.class, failed -> {
                    assertThat(failed.fault()).isEqualTo(ConnectionFault.TOO_LARGE);
                    assertThat(failed.detail()).contains("too large");
                });
    }

    @Test
    void oneMadeOfBracketsIsRefused() {
        serve(200, "[" + "[],".repeat(400_000) + "[]]");
        assertTooLong();
    }

    @Test
    void oneElementMadeOfBracketsIsRefused() {
        serve(200, "[[" + "[],".repeat(400_000) + "[]]]");
        assertTooLong();
    }

    @Test
    void oneThatTakesTooLongToReadIsNoSilence() {
        server.createContext("/tasks", exchange -> {
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write('[');
            exchange.getResponseBody().flush();
        });
        // The first call loads the client's classes.
        api.containers();
        api = new DockerApi(api.client(), Duration.ofSeconds(2));
        assertTooLong();
    }

    @Test
    void tooManyNodesAreNoLostLeader() {
        serve(200, "[" + "{},".repeat(DockerApi.MAX_ELEMENTS) + "{}]");
        EngineReplies replies = new EngineReplies(Swarms.noLeader(3).info(), DockerSwarmGateway.nodes(api, ""));
        SwarmSnapshot seen = SwarmClassifier.classify(replies, 0);
        assertThat(seen.state()).isNotEqualTo(SwarmState.NO_LEADER);
        assertThat(seen.detail()).contains("too large");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # labels, made of,   in each name, in each value
            1,        x,         5000000,      1
            1,        x,         1,            30000000
            1,        \\u003c,   20000,        20000
            1,        a\\"\\\\,  20000,        20000
            300000,   x,         1,            1
            1000,     x,         10000,        10000
            """)
    void hugeLabelsHideNeitherTheirContainerNorTheNext(int count, String part, int inName, int inValue) {
        String labels = IntStream.range(0, count)
                .mapToObj(i -> "\"" + i + part.repeat(inName) + "\":\"" + part.repeat(inValue) + "\",")
                .collect(Collectors.joining());
        serve(200, """
                [{"Labels":{%s"com.docker.swarm.task.id":"t1"},"Id":"c1"},{"Id":"c2"}]""".formatted(labels));
        assertThat(api.containers())
                .isEqualTo(new ApiReply.Ok<>(List.of(
                        new TaskContainer("c1", "t1", "", "", "", false),
                        new TaskContainer("c2", "", "", "", "", false))));
    }

    @Test
    void aSpecIsSentBackWhole() {
        String spec = "{\"Labels\":{\"%1$s\":\"%1$s\",\"z\":\"\"},\"Future\":18446744073709551615}"
                .formatted("x".repeat(300_000));
        serve(200, "{\"Version\":{\"Index\":7},\"Spec\":" + spec + "}");
        AtomicReference<String> sent = new AtomicReference<>();
        server.createContext("/nodes/n1/update", exchange -> {
            try (exchange) {
                sent.set(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
                exchange.sendResponseHeaders(200, -1);
            }
        });
        api.update("/nodes/n1", "", _ -> {});
        assertThat(sent).as("without a change").hasNullValue();
        api.update("/nodes/n1", "", changed -> changed.withObject("/Labels").put("z", "1"));
        assertThat(sent).hasValue(spec.replace("\"\"}", "\"1\"}"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"[{}", "[{},", "[{\"Id\":\"c", "[null]", "{}", "[{\"Id\":{\"secret\":1}}]", "[secret]"})
    void aBrokenListIsNotTakenForAShortOne(String list) {
        serve(200, list);
        assertThat(api.containers().text())
                .startsWith(ConnectionFault.NOT_UNDERSTOOD.label())
                .doesNotContain("secret");
    }

    @Test
    void callsThatHangHoldUpNoOtherAndLeaveNoConnection(@TempDir Path folder) throws IOException {
        try (ServerSocketChannel engine = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            engine.bind(UnixDomainSocketAddress.of(folder.resolve("s")));
            DockerApi patient = new DockerApi(
                    new EngineClient(URI.create("unix://" + engine.getLocalAddress())), Duration.ofHours(1));
            Map<Thread, SocketChannel> calls = new HashMap<>();
            for (int i = 0; i < 30; i++) {
                calls.put(Thread.ofVirtual().start(patient::containers), engine.accept());
            }
            calls.keySet().forEach(Thread::interrupt);
            for (SocketChannel call : calls.values()) {
                try (InputStream request = Channels.newInputStream(call)) {
                    request.readAllBytes();
                } catch (SocketException e) {
                    assertThat(e).hasMessageContaining("reset");
                }
            }
        }
    }

    /** A large Swarm whose ended tasks are too many is watched all the same. */
    @Test
    void whereTheHistoryIsTooLongWhatRunsIsRead() {
        server.createContext("/", exchange -> {
            boolean wantedAlone = exchange.getRequestURI().toString().contains("desired-state");
            byte[] bytes = (wantedAlone ? "[{\"ID\": \"t1\"}]" : "[" + "{},".repeat(DockerApi.MAX_ELEMENTS) + "{}]")
                    .getBytes(StandardCharsets.US_ASCII);
            try (exchange) {
                exchange.sendResponseHeaders(200, bytes.length);
                exchange.getResponseBody().write(bytes);
            }
        });
        DockerServiceGateway gateway = new DockerServiceGateway(new EngineClient(
                URI.create("tcp://127.0.0.1:" + server.getAddress().getPort())));
        assertThat(gateway.tasks())
                .isInstanceOfSatisfying(
                        ApiReply.Ok.class,
                        ok -> assertThat(ok.value())
                                .asInstanceOf(InstanceOfAssertFactories.LIST)
                                .hasSize(1));
    }

    @Test
    void whatTheModelDoesNotKnowBreaksNoList() {
        serve(200, """
                [{"ID":"x","Future":{"A":[1]},"DesiredState":"running","Status":{"State":"dozing"},"UpdateStatus":{"State":"pondering"},
                  "AssignedGenericResources":[{"NamedResourceSpec":{"Kind":"gpu","Value":"0"}}],"ManagerStatus":{"Reachability":"far"},
                  "Endpoint":{"Ports":[{"Protocol":"quic","PublishedPort":443,"PublishMode":"anycast"}]},
                  "Spec":{"Role":"witness","Availability":"spare","Mode":{"Cron":{}},"ForceUpdate":1767225600000000000,
                   "TaskTemplate":{"RestartPolicy":{"MaxAttempts":18446744073709551615},
                    "ContainerSpec":{"Groups":["audio"],"Mounts":[{"Type":"cluster"}]}}}}]""");
        DockerServiceGateway gateway = new DockerServiceGateway(api.client());
        assertThat(gateway.tasks().text()).contains("desired=running, state=unknown");
        assertThat(gateway.services().text()).contains("replicas=" + SwarmService.JOB, "protocol=unknown, port=443");
        assertThat(DockerSwarmGateway.nodes(api, "").text()).contains("role=unknown");
    }

    @Test
    void ofALongFailureThePartThatFitsALineIsKept() {
        serve(500, "{\"message\": \"" + "x".repeat(1 << 20) + "\"}");
        assertThat(api.list("/tasks", JsonNode.class, JsonNode::size))
                .isInstanceOfSatisfying(
                        ApiReply.Refused.class,
                        refused -> assertThat(refused.message()).hasSizeLessThan(600));
    }
}
