package dev.holdfast.agent.cluster.heal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.OverlayOutcome;
import dev.holdfast.swarm.core.config.SwarmConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests the gateway against the real kernel. A listening socket that never accepts stands in for Docker's placeholder.
 */
class LinuxHostGatewayTest {
    private final LinuxHostGateway host =
            new LinuxHostGateway(SwarmConfig.DEFAULT_DOCKER_HOST, (_, _) -> OverlayOutcome.UNTESTED);

    @Test
    void detectsPlaceholderAtIngressPort() throws IOException {
        Endpoint port;
        try (ServerSocket placeholder = new ServerSocket(0)) {
            port = new Endpoint("127.0.0.1", placeholder.getLocalPort());

            assertThat(host.endsAtPlaceholder(port, /* inMesh= */ true)).isTrue();
        }
        assertThat(host.endsAtPlaceholder(port, /* inMesh= */ true)).isFalse();
    }

    @Test
    void detectsPlaceholderAtHostModePortOnlyWhileClientIsWaiting() throws IOException {
        try (ServerSocket server = new ServerSocket(0)) {
            Endpoint port = new Endpoint("127.0.0.1", server.getLocalPort());
            assertThat(host.endsAtPlaceholder(port, /* inMesh= */ false)).isFalse();

            try (Socket _ = new Socket(port.host(), port.port())) {
                await().until(() -> host.endsAtPlaceholder(port, /* inMesh= */ false));

                server.accept().close();
                assertThat(host.endsAtPlaceholder(port, /* inMesh= */ false)).isFalse();
            }
        }
    }

    @Test
    void keepsOutputOfFailedRestartCommandOutOfReply() {
        ApiReply<String> reply = host.restartDocker(List.of("/bin/sh", "-c", "uname >&2; exit 3"));

        assertThat(reply)
                .isEqualTo(new ApiReply.Failed<>(
                        ConnectionFault.COMMAND_FAILED, "/bin/sh -c uname >&2; exit 3: exit status 3"));
    }

    @Test
    void confirmsOnlyTheHostForWhichTheFenceCheckSucceeds() {
        List<String> check = List.of("/bin/sh", "-c", "test \"$1 $2\" = 'm2 10.0.0.2'", "is-powered-off");

        assertThat(host.runFenceCheck(check, "m2", "10.0.0.2")).isEmpty();
        assertThat(host.runFenceCheck(check, "m3", "10.0.0.3")).contains("exit status 1");
    }

    @Test
    void treatsAHangingFenceCheckAsFailedEvenIfItSucceedsWhenStopped() {
        List<String> check = List.of("/bin/sh", "-c", "trap 'exit 0' TERM; sleep 60 & wait");

        assertThat(LinuxHostGateway.runFenceCheck(check, "m2", "10.0.0.2", Duration.ofMillis(500)))
                .contains("killed after 500 ms");
    }

    @Test
    void doesNotTreatTimeoutAsPlaceholderDespiteBacklog() throws IOException {
        // Linux queues one connection more than the backlog.
        try (ServerSocket placeholder = new ServerSocket(0, /* backlog= */ 1);
                Socket _ = new Socket(InetAddress.ofLiteral("127.0.0.1"), placeholder.getLocalPort());
                Socket _ = new Socket(InetAddress.ofLiteral("127.0.0.1"), placeholder.getLocalPort())) {
            assertThat(host.endsAtPlaceholder(
                            new Endpoint("127.0.0.1", placeholder.getLocalPort()), /* inMesh= */ true))
                    .isFalse();
        }
    }
}
