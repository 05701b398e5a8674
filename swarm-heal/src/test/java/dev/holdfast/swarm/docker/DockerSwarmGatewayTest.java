package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmClassifier;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.StandardProtocolFamily;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The adapter against an engine made of canned answers, over loopback. */
class DockerSwarmGatewayTest {

    private static final String MANAGER_INFO = """
            {"Swarm":{"NodeID":"m1","NodeAddr":"10.0.0.1","LocalNodeState":"active","ControlAvailable":true,"Error":"%s",
             "RemoteManagers":[{"NodeID":"m2","Addr":"10.0.0.2:2377"},{"NodeID":"m1","Addr":"10.0.0.1:2377"}],
             "Cluster":{"ID":"c1","DataPathPort":4790,"Spec":{"EncryptionConfig":{"AutoLockManagers":true}}},"Future":1}}
            """;
    private static final String NODES = """
            [{"ID":"m1","Description":{"Hostname":"host1"},"Status":{"Addr":"10.0.0.1"},
              "ManagerStatus":{"Leader":true,"Reachability":"reachable","Addr":"0.0.0.0:2377"}},
             {"ID":"m2","Description":{"Hostname":"host2"},"ManagerStatus":{"Reachability":"unreachable","Addr":"10.0.0.2:2377"}},
             {"ID":"limbo","Spec":{"Role":"manager"},"Description":{"Hostname":"host3"}},
             {"ID":"w1","Spec":{"Role":"worker"}}]
            """;

    private final List<String> requests = new CopyOnWriteArrayList<>();
    private HttpServer server;
    private DockerSwarmGateway gateway;

    @TempDir
    Path directory;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.start();
        gateway = new DockerSwarmGateway(new EngineClient(
                URI.create("tcp://127.0.0.1:" + server.getAddress().getPort())));
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private void answer(String path, int status, String body) {
        server.createContext(path, exchange -> {
            byte[] sent = exchange.getRequestBody().readAllBytes();
            requests.add(exchange.getRequestMethod() + " " + exchange.getRequestURI() + " "
                    + new String(sent, StandardCharsets.UTF_8));
            byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
            exchange.getResponseBody().write(bytes);
            exchange.close();
        });
    }

    @Test
    void aForceIsSentOnceWhateverTheAnswer() {
        answer("/swarm/init", 503, "{\"message\":\"later\"}");
        assertThat(gateway.forceNewCluster(new ForceRequest(InetAddress.ofLiteral("10.0.0.1"), 2377, null)))
                .isEqualTo(new ApiReply.Refused<>(503, "later"));
        assertThat(requests).hasSize(1);
    }

    /** A call that changes something is never repeated, so it must not meet a connection to the engine's last run. */
    @Test
    void aForceReachesAnEngineThatHasRestartedSinceTheLastOne() throws IOException {
        ForceRequest request = new ForceRequest(InetAddress.ofLiteral("10.0.0.1"), 2377, null);
        for (int run = 0; run < 2; run++) {
            answer("/swarm/init", 200, "\"m1\"");
            assertThat(gateway.forceNewCluster(request)).isInstanceOf(ApiReply.Ok.class);
            InetSocketAddress address = server.getAddress();
            server.stop(0);
            server = HttpServer.create(address, 0);
            server.start();
        }
    }

    private SwarmSnapshot poll() {
        return SwarmClassifier.classify(gateway.observe(), 0);
    }

    @Test
    void aManagerWithALeaderIsReadInFull() {
        answer("/info", 200, MANAGER_INFO.formatted(""));
        answer("/nodes", 200, NODES);
        SwarmSnapshot snapshot = poll();
        assertThat(snapshot.state()).isEqualTo(SwarmState.HAS_LEADER);
        assertThat(snapshot.selfIsLeader()).isTrue();
        assertThat(snapshot.managers())
                .extracting(Manager::displayName)
                .containsExactly("host1 (10.0.0.1:2377)", "host2 (10.0.0.2:2377)");
        assertThat(snapshot.cluster()).isNotNull();
        assertThat(snapshot.cluster().autolock()).isTrue();
        assertThat(snapshot.cluster().dataPathPort()).isEqualTo(4790);
    }

    @Test
    void theExplicitErrorIsNoLeader() {
        answer("/info", 200, MANAGER_INFO.formatted("rpc error: The swarm does not have a leader."));
        answer("/nodes", 500, "{\"message\":\"rpc error: The swarm does not have a leader. It's possible\"}\n");
        SwarmSnapshot snapshot = poll();
        assertThat(snapshot.state()).isEqualTo(SwarmState.NO_LEADER);
        assertThat(snapshot.managers()).extracting(Manager::id).containsExactly("m2", "m1");
    }

    @Test
    void theNodesAreNotAskedWhenTheInfoHasAlreadyWaitedForThem() {
        answer(
                "/info",
                200,
                MANAGER_INFO.formatted("rpc error: code = DeadlineExceeded desc = context deadline exceeded"));
        answer("/nodes", 200, NODES);
        assertThat(poll().state()).isEqualTo(SwarmState.ELECTING);
        assertThat(requests).hasSize(1);
    }

    @Test
    void aNodeInNoSwarmIsAskedOnce() {
        answer("/info", 200, "{\"Swarm\":{\"NodeID\":\"\",\"LocalNodeState\":\"inactive\",\"RemoteManagers\":null}}");
        assertThat(poll().state()).isEqualTo(SwarmState.INACTIVE);
        assertThat(requests).containsExactly("GET /info ");
    }

    @Test
    void whatIsNoEngineIsNotUnderstood() {
        answer("/info", 200, "<html>hello</html>");
        assertThat(poll().fault()).isEqualTo(ConnectionFault.NOT_UNDERSTOOD);
        server.removeContext("/info");
        answer("/info", 200, "{}");
        assertThat(poll().fault()).isEqualTo(ConnectionFault.NOT_UNDERSTOOD);
        server.removeContext("/info");
        answer("/info", 200, "");
        assertThat(poll().fault()).isEqualTo(ConnectionFault.NOT_UNDERSTOOD);
        server.removeContext("/info");
        answer("/info", 404, "page not found");
        assertThat(poll().fault()).isEqualTo(ConnectionFault.NOT_UNDERSTOOD);
        assertThat(poll().detail()).contains("404").contains("page not found");
    }

    @Test
    void anEngineThatAcceptsAndSaysNothingDoesNotAnswer() throws IOException {
        try (ServerSocket mute = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            DockerSwarmGateway asked = new DockerSwarmGateway(
                    new EngineClient(URI.create("tcp://127.0.0.1:" + mute.getLocalPort())),
                    Duration.ofMillis(300),
                    StaleLeaderDetector.unchecked());
            assertThat(SwarmClassifier.classify(asked.observe(), 0).fault()).isEqualTo(ConnectionFault.NO_ANSWER);
        }
    }

    @Test
    void anEngineThatHangsUpIsNotRunningOrNotUnderstoodButNeverAState() throws Exception {
        try (ServerSocket rude = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            DockerSwarmGateway asked =
                    new DockerSwarmGateway(new EngineClient(URI.create("tcp://127.0.0.1:" + rude.getLocalPort())));
            Thread.ofVirtual().start(() -> {
                while (!rude.isClosed()) {
                    try {
                        rude.accept().close();
                    } catch (IOException e) {
                        return;
                    }
                }
            });
            assertThat(SwarmClassifier.classify(asked.observe(), 0).state()).isEqualTo(SwarmState.DOCKER_DOWN);
        }
    }

    @Test
    void aClosedPortIsNotRunning() {
        server.stop(0);
        assertThat(poll().fault()).isEqualTo(ConnectionFault.NOT_RUNNING);
    }

    @Test
    void aMissingSocketIsNotRunning() {
        DockerSwarmGateway asked =
                new DockerSwarmGateway(new EngineClient(URI.create("unix://" + directory.resolve("docker.sock"))));
        SwarmSnapshot snapshot = SwarmClassifier.classify(asked.observe(), 0);
        assertThat(snapshot.fault()).as(snapshot.detail()).isEqualTo(ConnectionFault.NOT_RUNNING);
    }

    @Test
    void aSocketThatNobodyListensOnIsNotRunning() throws IOException {
        Path socket = directory.resolve("docker.sock");
        try (ServerSocketChannel dead = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            dead.bind(UnixDomainSocketAddress.of(socket));
        }
        DockerSwarmGateway asked = new DockerSwarmGateway(new EngineClient(URI.create("unix://" + socket)));
        SwarmSnapshot snapshot = SwarmClassifier.classify(asked.observe(), 0);
        assertThat(snapshot.fault()).as(snapshot.detail()).isEqualTo(ConnectionFault.NOT_RUNNING);
    }

    @Test
    void aForceCarriesAllThatMustStayAsItIs() {
        answer("/swarm/init", 200, "\"m1\"");
        ApiReply<String> reply = gateway.forceNewCluster(new ForceRequest(
                InetAddress.ofLiteral("10.0.0.1"), 4377, new ClusterFacts("c1", false, 4790, null, 2)));
        assertThat(reply).isEqualTo(new ApiReply.Ok<>("the engine answered 200, node m1"));
        assertThat(requests)
                .containsExactly(
                        "POST /swarm/init {\"ListenAddr\":\"0.0.0.0:4377\",\"AdvertiseAddr\":\"10.0.0.1:4377\","
                                + "\"ForceNewCluster\":true,\"DataPathPort\":4790,\"Spec\":{\"CAConfig\":{\"ForceRotate\":2}}}");
    }

    @Test
    void aRefusedForceSaysWhy() {
        answer("/swarm/init", 503, "{\"message\":\"Swarm is encrypted\"}");
        assertThat(gateway.forceNewCluster(new ForceRequest(InetAddress.ofLiteral("fd00::1"), 2377, null)))
                .isEqualTo(new ApiReply.Refused<>(503, "Swarm is encrypted"));
        assertThat(requests.getFirst())
                .contains("[0:0:0:0:0:0:0:0]:2377")
                .contains("[fd00:0:0:0:0:0:0:1]:2377")
                .doesNotContain("DataPath");
    }
}
