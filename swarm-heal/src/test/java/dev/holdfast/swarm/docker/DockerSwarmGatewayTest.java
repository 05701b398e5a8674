package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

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
import java.net.ServerSocket;
import java.net.StandardProtocolFamily;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how {@link DockerSwarmGateway} polls the Swarm state and forces a new cluster, against a
 * {@link StubDockerServer} and against broken sockets.
 */
class DockerSwarmGatewayTest {

    /** The response to {@code GET /info} on the manager m1. The placeholder is the Swarm's error message. */
    private static final String MANAGER_INFO = """
            {"Swarm":{"NodeID":"m1","NodeAddr":"10.0.0.1","LocalNodeState":"active","ControlAvailable":true,"Error":"%s",
             "RemoteManagers":[{"NodeID":"m2","Addr":"10.0.0.2:2377"},{"NodeID":"m1","Addr":"10.0.0.1:2377"}],
             "Cluster":{"ID":"c1","DataPathPort":4790,"Spec":{"EncryptionConfig":{"AutoLockManagers":true}}},"Future":1}}
            """;
    /**
     * Two managers, a promoted node that has not joined Raft and so is no manager yet, and a worker. The Raft
     * address of m1 is the wildcard, so its node address must be used instead.
     */
    private static final String NODES = """
            [{"ID":"m1","Description":{"Hostname":"host1"},"Status":{"Addr":"10.0.0.1"},
              "ManagerStatus":{"Leader":true,"Reachability":"reachable","Addr":"0.0.0.0:2377"}},
             {"ID":"m2","Description":{"Hostname":"host2"},"ManagerStatus":{"Reachability":"unreachable","Addr":"10.0.0.2:2377"}},
             {"ID":"promoted","Spec":{"Role":"manager"},"Description":{"Hostname":"host3"}},
             {"ID":"w1","Spec":{"Role":"worker"}}]
            """;

    private StubDockerServer docker;
    private DockerSwarmGateway gateway;

    @TempDir
    Path directory;

    @BeforeEach
    void start() throws IOException {
        docker = new StubDockerServer();
        gateway = new DockerSwarmGateway(docker.client());
    }

    @AfterEach
    void stop() {
        docker.stop();
    }

    @Test
    void neverRetriesForce() {
        docker.respond("/swarm/init", 503, "{\"message\":\"later\"}");
        assertThat(gateway.forceNewCluster(new ForceRequest(InetAddress.ofLiteral("10.0.0.1"), 2377, Optional.empty())))
                .isEqualTo(new ApiReply.Refused<>(503, "later"));
        assertThat(docker.requests()).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            <html><body><h1>403 Forbidden</h1>~Request forbidden by rules.~</body></html> | 403 Forbidden Request forbidden by rules.
            <!DOCTYPE html><html><head><title>403</title></head><body>Forbidden</body></html> | Forbidden
            Forbidden~by a filter~                                                        | Forbidden by a filter
            {"message":"expected <ip>:<port>"}                                            | expected <ip>:<port>
            """)
    void reducesErrorPageOfProxyToOneLineOfText(String body, String expected) {
        docker.respond("/swarm/init", 403, body.replace('~', '\n'));
        assertThat(gateway.forceNewCluster(new ForceRequest(InetAddress.ofLiteral("10.0.0.1"), 2377, Optional.empty())))
                .isEqualTo(new ApiReply.Refused<>(403, expected));
    }

    @ParameterizedTest
    @CsvSource({"400,", "500,", "503,", "401, HTTP 401: no", "403, HTTP 403: no", "405, HTTP 405: no"})
    void detectsFilterWithRequestThatCannotSucceed(int status, String expected) {
        docker.respond("/swarm/update", status, "no");
        assertThat(gateway.findSwarmWriteRejection()).isEqualTo(Optional.ofNullable(expected));
        assertThat(docker.requests()).containsExactly("POST /swarm/update?version=holdfast-write-check {\"Name\":0}");
    }

    /** The request to force is never retried, so it must not use a pooled connection from before the restart. */
    @Test
    void sendsForceOverNewConnectionAfterDockerRestart() throws IOException {
        ForceRequest request = new ForceRequest(InetAddress.ofLiteral("10.0.0.1"), 2377, Optional.empty());
        for (int run = 0; run < 2; run++) {
            docker.respond("/swarm/init", 200, "\"m1\"");
            assertThat(gateway.forceNewCluster(request)).isInstanceOf(ApiReply.Ok.class);
            docker.restart();
        }
    }

    private SwarmSnapshot poll() {
        return SwarmClassifier.classify(gateway.observe(), 0);
    }

    @ParameterizedTest
    @CsvSource({"pause, down, true", "active, down, false", "active, ready, true"})
    void ignoresLabelOfAbsentNodeThatAnOperatorHasActivated(String availability, String state, boolean cordoned) {
        docker.respond("/info", 200, MANAGER_INFO.formatted(""));
        docker.respond("/nodes", 200, NODES.replace("\"worker\"}", """
                "worker","Availability":"%s","Labels":{"holdfast.paused":"true"}},"Status":{"State":"%s"}
                """.formatted(availability, state)));

        assertThat(poll().node("w1").orElseThrow().isCordoned()).isEqualTo(cordoned);
    }

    @Test
    void readsManagersAndClusterSettingsWhenThereIsLeader() {
        docker.respond("/info", 200, MANAGER_INFO.formatted(""));
        docker.respond("/nodes", 200, NODES);
        SwarmSnapshot snapshot = poll();
        assertThat(snapshot.state()).isEqualTo(SwarmState.HAS_LEADER);
        assertThat(snapshot.selfIsLeader()).isTrue();
        assertThat(snapshot.managers())
                .extracting(Manager::displayName)
                .containsExactly("host1 (10.0.0.1:2377)", "host2 (10.0.0.2:2377)");
        assertThat(snapshot.cluster()).isPresent();
        assertThat(snapshot.cluster().orElseThrow().autolock()).isTrue();
        assertThat(snapshot.cluster().orElseThrow().dataPathPort()).isEqualTo(4790);
    }

    @Test
    void reportsNoLeaderOnExplicitError() {
        docker.respond("/info", 200, MANAGER_INFO.formatted("rpc error: The swarm does not have a leader."));
        docker.respond("/nodes", 500, "{\"message\":\"rpc error: The swarm does not have a leader. It's possible\"}\n");
        SwarmSnapshot snapshot = poll();
        assertThat(snapshot.state()).isEqualTo(SwarmState.NO_LEADER);
        assertThat(snapshot.managers()).extracting(Manager::id).containsExactly("m2", "m1");
    }

    /** Listing the nodes would block for another 20 seconds, until the same deadline in Docker. */
    @Test
    void skipsNodeListAfterInfoExceededDeadline() {
        docker.respond(
                "/info",
                200,
                MANAGER_INFO.formatted("rpc error: code = DeadlineExceeded desc = context deadline exceeded"));
        docker.respond("/nodes", 200, NODES);
        assertThat(poll().state()).isEqualTo(SwarmState.ELECTING);
        assertThat(docker.requests()).hasSize(1);
    }

    @Test
    void skipsNodeListOutsideSwarm() {
        docker.respond(
                "/info", 200, "{\"Swarm\":{\"NodeID\":\"\",\"LocalNodeState\":\"inactive\",\"RemoteManagers\":null}}");
        assertThat(poll().state()).isEqualTo(SwarmState.INACTIVE);
        assertThat(docker.requests()).containsExactly("GET /info ");
    }

    @Test
    void reportsResponsesOfOtherServersAsNotUnderstood() {
        docker.respond("/info", 200, "<html>hello</html>");
        assertThat(poll().connectionFault()).contains(ConnectionFault.NOT_UNDERSTOOD);
        docker.respond("/info", 200, "{}");
        assertThat(poll().connectionFault()).contains(ConnectionFault.NOT_UNDERSTOOD);
        docker.respond("/info", 200, "");
        assertThat(poll().connectionFault()).contains(ConnectionFault.NOT_UNDERSTOOD);
        docker.respond("/info", 404, "page not found");
        assertThat(poll().connectionFault()).contains(ConnectionFault.NOT_UNDERSTOOD);
        assertThat(poll().detail()).contains("404").contains("page not found");
    }

    @Test
    void timesOutIfDockerAcceptsButNeverResponds() throws IOException {
        try (ServerSocket unresponsive = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            DockerSwarmGateway brokenGateway = new DockerSwarmGateway(
                    new DockerConnection(URI.create("tcp://127.0.0.1:" + unresponsive.getLocalPort())),
                    Duration.ofMillis(300),
                    StaleLeaderDetector.disabled());
            assertThat(SwarmClassifier.classify(brokenGateway.observe(), 0).connectionFault())
                    .contains(ConnectionFault.NO_ANSWER);
        }
    }

    @Test
    void reportsDockerDownIfConnectionIsClosedAtOnce() throws Exception {
        try (ServerSocket closingServer = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            DockerSwarmGateway brokenGateway = new DockerSwarmGateway(
                    new DockerConnection(URI.create("tcp://127.0.0.1:" + closingServer.getLocalPort())));
            Thread.ofVirtual().start(() -> {
                while (!closingServer.isClosed()) {
                    try {
                        closingServer.accept().close();
                    } catch (IOException e) {
                        return;
                    }
                }
            });
            assertThat(SwarmClassifier.classify(brokenGateway.observe(), 0).state())
                    .isEqualTo(SwarmState.DOCKER_DOWN);
        }
    }

    @Test
    void reportsClosedPortAsNotRunning() {
        docker.stop();
        assertThat(poll().connectionFault()).contains(ConnectionFault.NOT_RUNNING);
    }

    @Test
    void reportsMissingSocketAsNotRunning() {
        DockerSwarmGateway brokenGateway =
                new DockerSwarmGateway(new DockerConnection(URI.create("unix://" + directory.resolve("docker.sock"))));
        SwarmSnapshot snapshot = SwarmClassifier.classify(brokenGateway.observe(), 0);
        assertThat(snapshot.connectionFault()).as(snapshot.detail()).contains(ConnectionFault.NOT_RUNNING);
    }

    @Test
    void reportsSocketWithoutListenerAsNotRunning() throws IOException {
        Path socket = directory.resolve("docker.sock");
        try (ServerSocketChannel dead = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            dead.bind(UnixDomainSocketAddress.of(socket));
        }
        DockerSwarmGateway brokenGateway = new DockerSwarmGateway(new DockerConnection(URI.create("unix://" + socket)));
        SwarmSnapshot snapshot = SwarmClassifier.classify(brokenGateway.observe(), 0);
        assertThat(snapshot.connectionFault()).as(snapshot.detail()).contains(ConnectionFault.NOT_RUNNING);
    }

    /** Docker resets the settings that the request omits. */
    @Test
    void repeatsPortsAndCaRotationCounterInForce() {
        docker.respond("/swarm/init", 200, "\"m1\"");
        ApiReply<String> reply = gateway.forceNewCluster(new ForceRequest(
                InetAddress.ofLiteral("10.0.0.1"),
                4377,
                Optional.of(new ClusterFacts(
                        "c1",
                        /* autolock= */ false,
                        /* dataPathPort= */ 4790,
                        /* trustRoot= */ Optional.empty(),
                        /* forceRotate= */ 2))));
        assertThat(reply).isEqualTo(new ApiReply.Ok<>("Docker returned 200, node m1"));
        assertThat(docker.requests())
                .containsExactly(
                        "POST /swarm/init {\"ListenAddr\":\"0.0.0.0:4377\",\"AdvertiseAddr\":\"10.0.0.1:4377\","
                                + "\"ForceNewCluster\":true,\"DataPathPort\":4790,\"Spec\":{\"CAConfig\":{\"ForceRotate\":2}}}");
    }

    @Test
    void returnsDockerErrorOfRefusedIpv6Force() {
        docker.respond("/swarm/init", 503, "{\"message\":\"Swarm is encrypted\"}");
        assertThat(gateway.forceNewCluster(new ForceRequest(InetAddress.ofLiteral("fd00::1"), 2377, Optional.empty())))
                .isEqualTo(new ApiReply.Refused<>(503, "Swarm is encrypted"));
        assertThat(docker.requests().getFirst())
                .contains("[0:0:0:0:0:0:0:0]:2377")
                .contains("[fd00:0:0:0:0:0:0:1]:2377")
                .doesNotContain("DataPath");
    }
}
