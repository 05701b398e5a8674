package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.peer.TaskAssignments;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Against an engine made of canned answers, over loopback. */
class DockerOnceEngineTest {
    private static final String OF_NODE = "{\"node\":[\"n1\"],\"service\":[\"db\",\"log\",\"web\"]}";

    /** A filter must not name the removed service. */
    private static final Set<String> WATCHED = Set.of("web", "log", "removed");

    /** Answers by path, or by path and filter. What is not here is refused as by an engine without a leader. */
    private final Map<String, String> answers = new TreeMap<>(Map.of(
            "/services",
            """
            [{"ID":"db","Spec":{"Name":"db","Labels":{"holdfast.once":"True"}}},
             {"ID":"web","Spec":{"Name":"web","Labels":{"holdfast.once":"false"}}}, {"ID":"log"}]
            """,
            "/swarm",
            "{\"Spec\":{\"Dispatcher\":{\"HeartbeatPeriod\":5000000000}}}",
            "/nodes",
            "[]",
            "/nodes/n1",
            "{\"UpdatedAt\":\"2026-01-01T10:00:00.5Z\",\"Status\":{\"State\":\"ready\"}}",
            "/tasks" + OF_NODE,
            """
            [{"ID":"new","ServiceID":"db","Slot":1,"DesiredState":"running","Status":{"State":"running"}},
             {"ID":"old","ServiceID":"db","Slot":2,"DesiredState":"shutdown","Status":{"State":"running"}},
             {"ID":"updated","ServiceID":"web","Slot":1,"DesiredState":"shutdown","Status":{"State":"running"}},
             {"ID":"lost","ServiceID":"web","Slot":3,"DesiredState":"shutdown","Status":{"State":"running"}},
             {"ID":"misplaced","ServiceID":"web","Slot":2,"DesiredState":"shutdown","Status":{"State":"rejected"}},
             {"ID":"everywhere","ServiceID":"log","DesiredState":"shutdown","Status":{"State":"running"}},
             {"ID":"ended","ServiceID":"db","Slot":3,"DesiredState":"shutdown","Status":{"State":"shutdown"}}]
            """,
            "/tasks{\"service\":[\"db\"]}",
            """
            [{"ID":"old","ServiceID":"db","Slot":2,"DesiredState":"shutdown","Status":{"State":"running"}},
             {"ID":"elsewhere","ServiceID":"db","Slot":2,"DesiredState":"running","Status":{"State":"starting"}}]
            """,
            "/tasks{\"service\":[\"web\"]}",
            """
            [{"ID":"updated","ServiceID":"web","Slot":1,"DesiredState":"shutdown","Status":{"State":"running"}},
             {"ID":"next","ServiceID":"web","Slot":1,"CreatedAt":"2026-01-01T10:00:00.6Z","DesiredState":"ready","Status":{"State":"ready"}},
             {"ID":"in place of lost","ServiceID":"web","Slot":3,"CreatedAt":"2026-01-01T10:00:00.4Z",
              "DesiredState":"ready","Status":{"State":"ready"}},
             {"ID":"other","ServiceID":"web","Slot":2,"DesiredState":"ready","Status":{"State":"ready"},
              "Spec":{"RestartPolicy":{"Delay":3000000000}}}]
            """));

    private HttpServer server;
    private DockerOnceEngine engine;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            String path = exchange.getRequestURI().getPath();
            String query = exchange.getRequestURI().getQuery();
            String filter = query == null ? "" : query.replace("filters=", "");
            String answer = answers.getOrDefault(path + filter, answers.get(path));
            byte[] body = (answer == null ? "{\"message\":\"The swarm does not have a leader.\"}" : answer)
                    .getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(answer == null ? 500 : answer.isEmpty() ? 404 : 200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        server.start();
        engine = new DockerOnceEngine(
                new EngineClient(
                        URI.create("tcp://127.0.0.1:" + server.getAddress().getPort())),
                () -> "n1",
                StaleLeaderDetector.unchecked());
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    @Test
    void onlyATaskWhosePlaceIsTakenIsReplaced() {
        assertThat(engine.ask("n1", WATCHED))
                .isEqualTo(new TaskAssignments(
                        "ready",
                        List.of("new"),
                        List.of("old"),
                        Map.of("updated", 60_000L, "misplaced", 3_000L, "lost", 5_000L),
                        Map.of("db", "db"),
                        5_000));
    }

    @Test
    void theOnlyTaskOfAGlobalServiceIsReplacedOnAnotherNode() {
        String task = """
                {"ID":"%s","ServiceID":"log","DesiredState":"running","Status":{"State":"running"}}""";
        answers.put("/tasks{\"service\":[\"log\"]}", "[" + task.formatted("a") + "]");
        assertThat(engine.ask("n1", WATCHED))
                .isNotNull()
                .returns(List.of("old", "everywhere"), TaskAssignments::replaced);
        answers.put("/tasks{\"service\":[\"log\"]}", "[" + task.formatted("a") + "," + task.formatted("b") + "]");
        assertThat(engine.ask("n1", WATCHED)).isNotNull().returns(List.of("old"), TaskAssignments::replaced);
    }

    @ParameterizedTest
    @CsvSource({"100000, 1", "1, 5000000"})
    void aHugeLabelOnANodeIsNotTakenForASilentLeader(int nameLength, int valueLength) {
        answers.put("/nodes", """
                [{"ID":"w1","Description":{"Engine":{"Labels":{"%s":"%s"}}}}]
                """.formatted("n".repeat(nameLength), "v".repeat(valueLength)));
        assertThat(engine.ask("n1", WATCHED)).isNotNull().returns(true, TaskAssignments::isReady);
    }

    @Test
    void withoutALeaderThereIsNoWord() {
        answers.remove("/nodes/n1");
        assertThat(engine.ask("n1", WATCHED)).isNull();
        answers.clear();
        assertThat(engine.ask("n1", WATCHED)).isNull();
    }

    @Test
    void aNodeThatWasRemovedIsLost() {
        answers.put("/nodes/n1", "");
        assertThat(engine.ask("n1", WATCHED)).isNotNull().returns(true, TaskAssignments::isLost);
    }

    @Test
    void tellsTasksByTheLabelsOfTheirContainers() {
        answers.put("/containers/json", """
                [{"Id":"c1","State":"running","Labels":{"com.docker.swarm.service.id":"db","com.docker.swarm.service.name":"db",
                  "com.docker.swarm.task.id":"t1","com.docker.swarm.node.id":"n1","holdfast.once":"true"}},
                 {"Id":"c2","State":"paused","Labels":{"com.docker.swarm.service.id":"web","com.docker.swarm.service.name":"web",
                  "com.docker.swarm.task.id":"t2","com.docker.swarm.node.id":"n1"}}]
                """);
        assertThat(engine.tasks())
                .containsExactly(
                        new TaskContainer("c1", "t1", "db", "db", "n1", true, false, false),
                        new TaskContainer("c2", "t2", "web", "web", "n1", false, true, false));
    }

    /** The transport has no time-out of its own there. */
    @Test
    @Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void anEngineThatHangsAtItsSocketIsNotWaitedForWithoutEnd(@TempDir Path directory) throws IOException {
        Path socket = directory.resolve("docker.sock");
        try (ServerSocketChannel hanging = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            DockerOnceEngine asked = new DockerOnceEngine(
                    new EngineClient(URI.create("unix://" + socket)), () -> "n1", StaleLeaderDetector.unchecked());
            hanging.bind(UnixDomainSocketAddress.of(socket));
            assertThat(asked.tasks()).isNull();
            assertThat(asked.ask("n1", WATCHED)).isNull();
            assertThat(asked.managers()).isEmpty();
        }
    }

    @Test
    void aWorkerIsToldFromAManager() {
        String info = """
                {"Swarm":{"LocalNodeState":"active","NodeID":"n1","ControlAvailable":false,
                 "RemoteManagers":[{"NodeID":"m1","Addr":"10.0.0.1:2377"},{"NodeID":"m2","Addr":"[fd00::2]:2377"}]}}""";
        answers.put("/info", info);
        assertThat(engine.managers()).containsExactly(new Endpoint("10.0.0.1", 2377), new Endpoint("fd00::2", 2377));
        answers.put("/info", info.replace("active", "error"));
        assertThat(engine.managers())
                .as("the engine says that for ever once its node has restarted")
                .hasSize(2);
        answers.put("/info", info.replace("false", "true"));
        assertThat(engine.managers()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # port, state, timer, retransmissions, works
            0949,   01,    01,    00000001,        true
            0949,   01,    01,    00000002,        false
            0949,   01,    04,    00000000,        false
            0949,   02,    01,    00000000,        false
            1F0A,   01,    02,    00000000,        false
            """)
    void aConnectionWorksIfItIsEstablishedAndItsDataLeaves(
            String port, String state, String timer, String retries, boolean works) {
        String line = "  0: 0D004D0A:9C4E 0B004D0A:%s %s 00000057:00000000 %s:000001F4 %s 0 0 1"
                .formatted(port, state, timer, retries);
        assertThat(DockerOnceEngine.isConnected(
                        List.of(new Endpoint("m1", 2377)), line.strip().split("\\s+", -1)))
                .isEqualTo(works);
    }

    @Test
    void theTasksOfOtherServicesAreNotListed() {
        answers.remove("/tasks" + OF_NODE);
        answers.put(
                "/tasks{\"node\":[\"n1\"],\"service\":[\"db\"]}", "[{\"ID\":\"new\",\"DesiredState\":\"running\"}]");
        assertThat(engine.ask("n1", Set.of())).isNotNull().returns(List.of("new"), TaskAssignments::wanted);
        answers.put("/services", "[]");
        assertThat(engine.ask("n1", Set.of())).isNotNull().returns(List.of(), TaskAssignments::wanted);
    }

    @Test
    void aNodeInAStateOfANewerEngineIsNotLost() {
        answers.put("/nodes/n1", "{\"Status\":{\"State\":\"dozing\"}}");
        assertThat(engine.ask("n1", WATCHED)).isNotNull().returns(false, TaskAssignments::isLost);
    }
}
