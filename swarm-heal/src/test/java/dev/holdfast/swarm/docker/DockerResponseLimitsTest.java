package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.swarm.SwarmFixtures;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.DockerReplies;
import dev.holdfast.swarm.core.cluster.SwarmClassifier;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import java.io.IOException;
import java.io.InputStream;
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
import java.util.Optional;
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

/**
 * Tests that huge, slow, malformed or unfamiliar responses from Docker neither exhaust the agent's memory nor
 * get misread.
 */
@Timeout(60)
class DockerResponseLimitsTest {
    /** At an estimated 50 bytes per token, this many arrays exceed the parser's budget of 16 MiB per element. */
    private static final int TOO_MANY_ARRAYS = 400_000;

    private StubDockerServer docker;
    private DockerApi api;

    @BeforeEach
    void start() throws IOException {
        docker = new StubDockerServer();
        api = new DockerApi(docker.client(), Duration.ofSeconds(20));
    }

    @AfterEach
    void stop() {
        docker.stop();
    }

    private void serve(int status, String body) {
        docker.respond("/", status, body);
    }

    private void assertResponseTooLarge() {
        assertThat(api.list("/tasks", JsonNode.class, JsonNode::size))
                .isInstanceOfSatisfying(ApiReply.Failed.class, failed -> {
                    assertThat(failed.fault()).isEqualTo(ConnectionFault.TOO_LARGE);
                    assertThat(failed.detail()).contains("too large");
                });
    }

    @Test
    void rejectsListWithTooManyElements() {
        serve(200, "[" + "[],".repeat(DockerApi.MAX_ELEMENTS) + "[]]");
        assertResponseTooLarge();
    }

    @Test
    void rejectsElementWithTooManyTokens() {
        serve(200, "[[" + "[],".repeat(TOO_MANY_ARRAYS) + "[]]]");
        assertResponseTooLarge();
    }

    /** Docker starts a response only when it has all the data, so a timeout after that is blamed on the size. */
    @Test
    void reportsUnfinishedResponseAsTooLarge() {
        docker.handle("/tasks", exchange -> {
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write('[');
            exchange.getResponseBody().flush();
        });
        // Load the client's classes first, so that the short timeout does not expire before the response starts.
        listTaskContainers(api);
        api = new DockerApi(api.client(), Duration.ofSeconds(2));
        assertResponseTooLarge();
    }

    @Test
    void doesNotMistakeOversizedNodeListForLostLeader() {
        serve(200, "[" + "{},".repeat(DockerApi.MAX_ELEMENTS) + "{}]");
        DockerReplies replies =
                new DockerReplies(SwarmFixtures.noLeader(/* count= */ 3).info(), DockerSwarmGateway.listNodes(api));
        SwarmSnapshot snapshot = SwarmClassifier.classify(replies, 0);
        assertThat(snapshot.state()).isNotEqualTo(SwarmState.NO_LEADER);
        assertThat(snapshot.detail()).contains("too large");
    }

    /**
     * Strings are truncated at 16,384 characters. The rows with backslashes check that no escape sequence is split.
     */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # labels, text,      repeats in name, repeats in value
            1,        x,         5000000,      1
            1,        x,         1,            30000000
            1,        \\u003c,   20000,        20000
            1,        a\\"\\\\,  20000,        20000
            300000,   x,         1,            1
            1000,     x,         10000,        10000
            """)
    void readsAllContainersDespiteHugeLabels(int count, String part, int nameRepeats, int valueRepeats) {
        String labels = IntStream.range(0, count)
                .mapToObj(i -> "\"" + i + part.repeat(nameRepeats) + "\":\"" + part.repeat(valueRepeats) + "\",")
                .collect(Collectors.joining());
        serve(200, """
                [{"Labels":{%s"com.docker.swarm.task.id":"t1"},"Id":"c1"},{"Id":"c2"}]""".formatted(labels));
        assertThat(listTaskContainers(api))
                .isEqualTo(new ApiReply.Ok<>(
                        List.of(containerWithIds("c1", "t1"), containerWithIds("c2", /* taskId= */ ""))));
    }

    @Test
    void writesSpecBackWithoutTruncation() {
        String spec = "{\"Labels\":{\"%1$s\":\"%1$s\",\"z\":\"\"},\"Future\":18446744073709551615}"
                .formatted("x".repeat(300_000));
        serve(200, "{\"Version\":{\"Index\":7},\"Spec\":" + spec + "}");
        AtomicReference<String> sent = new AtomicReference<>();
        docker.handle("/nodes/n1/update", exchange -> {
            try (exchange) {
                sent.set(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
                exchange.sendResponseHeaders(200, -1);
            }
        });
        api.update("/nodes/n1", _ -> {});
        assertThat(sent).as("without a change").hasNullValue();
        api.update("/nodes/n1", changed -> changed.withObject("/Labels").put("z", "1"));
        assertThat(sent).hasValue(spec.replace("\"\"}", "\"1\"}"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"[{}", "[{},", "[{\"Id\":\"c", "[null]", "{}", "[{\"Id\":{\"secret\":1}}]", "[secret]"})
    void rejectsMalformedListWithoutQuotingIt(String list) {
        serve(200, list);
        assertThat(listTaskContainers(api).describe())
                .startsWith(ConnectionFault.NOT_UNDERSTOOD.label())
                .doesNotContain("secret");
    }

    @Test
    void runsHangingRequestsConcurrentlyAndClosesThemOnInterrupt(@TempDir Path directory) throws IOException {
        try (ServerSocketChannel hangingDaemon = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            hangingDaemon.bind(UnixDomainSocketAddress.of(directory.resolve("s")));
            DockerApi longTimeoutApi = new DockerApi(
                    new DockerConnection(URI.create("unix://" + hangingDaemon.getLocalAddress())), Duration.ofHours(1));
            Map<Thread, SocketChannel> calls = new HashMap<>();
            for (int i = 0; i < 30; i++) {
                Thread caller = Thread.ofVirtual().start(() -> listTaskContainers(longTimeoutApi));
                SocketChannel connection = hangingDaemon.accept();
                calls.put(caller, connection);
            }
            calls.keySet().forEach(Thread::interrupt);
            // Reading ends only when the client has closed the connection.
            for (SocketChannel call : calls.values()) {
                try (InputStream request = Channels.newInputStream(call)) {
                    request.readAllBytes();
                } catch (SocketException e) {
                    assertThat(e).hasMessageContaining("reset");
                }
            }
        }
    }

    @Test
    void omitsEndedTasksIfTaskHistoryIsTooLarge() {
        docker.handle("/", exchange -> {
            boolean filtered = exchange.getRequestURI().toString().contains("desired-state");
            byte[] bytes = (filtered ? "[{\"ID\": \"t1\"}]" : "[" + "{},".repeat(DockerApi.MAX_ELEMENTS) + "{}]")
                    .getBytes(StandardCharsets.US_ASCII);
            try (exchange) {
                exchange.sendResponseHeaders(200, bytes.length);
                exchange.getResponseBody().write(bytes);
            }
        });
        DockerServiceGateway gateway = new DockerServiceGateway(docker.client());
        assertThat(gateway.listTasks(List.of()))
                .isInstanceOfSatisfying(
                        ApiReply.Ok.class,
                        ok -> assertThat(ok.value())
                                .asInstanceOf(InstanceOfAssertFactories.LIST)
                                .hasSize(1));
    }

    @Test
    void toleratesUnknownFieldsAndEnumValues() {
        // This one object is parsed as a task, as a service and as a node, and has unfamiliar values for each.
        serve(200, """
                [{"ID":"x","Future":{"A":[1]},"DesiredState":"running","Status":{"State":"dozing"},"UpdateStatus":{"State":"pondering"},
                  "AssignedGenericResources":[{"NamedResourceSpec":{"Kind":"gpu","Value":"0"}}],"ManagerStatus":{"Reachability":"far"},
                  "Endpoint":{"Ports":[{"Protocol":"quic","PublishedPort":443,"PublishMode":"anycast"}]},
                  "Spec":{"Role":"witness","Availability":"spare","Mode":{"Cron":{}},"ForceUpdate":1767225600000000000,
                   "TaskTemplate":{"RestartPolicy":{"MaxAttempts":18446744073709551615},
                    "ContainerSpec":{"Groups":["audio"],"Mounts":[{"Type":"cluster"}]}}}}]""");
        DockerServiceGateway gateway = new DockerServiceGateway(api.client());
        assertThat(gateway.listTasks(List.of()).describe()).contains("desiredState=RUNNING, state=UNKNOWN");
        assertThat(gateway.listServices().describe()).contains("mode=Job", "protocol=unknown, port=443");
        assertThat(DockerSwarmGateway.listNodes(api).describe()).contains("role=UNKNOWN");
    }

    @Test
    void truncatesLongErrorMessages() {
        serve(500, "{\"message\": \"" + "x".repeat(1 << 20) + "\"}");
        // Messages are truncated to about 500 characters.
        assertThat(api.list("/tasks", JsonNode.class, JsonNode::size))
                .isInstanceOfSatisfying(
                        ApiReply.Refused.class,
                        refused -> assertThat(refused.message()).hasSizeLessThan(600));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            Up 5 seconds,                    true
            Up 5 seconds (healthy),          true
            Up 5 seconds (Paused),           true
            Up 5 seconds (health: starting), false
            Up 2 minutes (unhealthy),        false
            """)
    void readsHealthOfContainerFromItsStatus(String status, boolean ready) {
        serve(200, "[{\"Id\":\"c1\",\"Status\":\"" + status + "\"}]");

        assertThat(listTaskContainers(api)
                        .map(containers -> containers.getFirst().ready()))
                .isEqualTo(new ApiReply.Ok<>(ready));
    }

    private static TaskContainer containerWithIds(String containerId, String taskId) {
        return new TaskContainer(
                containerId,
                taskId,
                /* serviceId= */ "",
                /* service= */ "",
                /* nodeId= */ "",
                /* paused= */ false,
                DataLocation.NONE,
                /* hasAnonymousVolume= */ false,
                /* ready= */ true,
                /* pausedPorts= */ List.of(),
                /* volumes= */ List.of(),
                /* misplacedMount= */ Optional.empty());
    }

    private static ApiReply<List<TaskContainer>> listTaskContainers(DockerApi api) {
        return api.listTaskContainers(new LocalVolumes(api).newClassifier());
    }
}
