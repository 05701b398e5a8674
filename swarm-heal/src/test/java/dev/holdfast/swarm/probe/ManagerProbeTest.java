package dev.holdfast.swarm.probe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.cluster.ProbeOutcome;
import dev.holdfast.swarm.probe.ManagerProbe.TcpManagerProbe;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests {@link TcpManagerProbe} against sockets on the loopback interface. */
class ManagerProbeTest {

    @Test
    void distinguishesOpenFromClosedPort() throws IOException {
        ManagerProbe probe = new TcpManagerProbe();
        int port;
        try (ServerSocket server = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            port = server.getLocalPort();
            assertThat(probe.isPortOpen(new Endpoint("127.0.0.1", port))).isTrue();
        }
        assertThat(probe.isPortOpen(new Endpoint("127.0.0.1", port))).isFalse();
        assertThat(probe.probePort(new Endpoint("127.0.0.1", port), Duration.ofSeconds(5)))
                .isEqualTo(PortOutcome.REFUSED);
    }

    @Test
    void countsPortAsServedOnlyIfAProgramHandlesTheConnection() throws Exception {
        ManagerProbe probe = new TcpManagerProbe();
        try (ServerSocket frozen = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
                ServerSocket running = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            Thread server = Thread.ofPlatform().start(() -> {
                try (Socket connection = running.accept()) {
                    connection.getInputStream().readAllBytes();
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });

            assertThat(probe.isServed(new Endpoint("127.0.0.1", running.getLocalPort())))
                    .isTrue();
            assertThat(probe.isServed(new Endpoint("127.0.0.1", frozen.getLocalPort())))
                    .isFalse();
            server.join();
        }
    }

    @Test
    void findsLocalListenerWithoutConnecting() throws IOException {
        ManagerProbe probe = new TcpManagerProbe();
        int port;
        try (ServerSocket server = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            port = server.getLocalPort();
            // This address is unreachable. The probe only looks for the port in the kernel's socket table.
            assertThat(probe.isListeningLocally(new Endpoint("203.0.113.1", port)))
                    .isTrue();
        }
        assertThat(probe.isListeningLocally(new Endpoint("127.0.0.1", port))).isFalse();
    }

    @Test
    void doesNotMistakeRefusedConnectionForFirewall() throws IOException {
        // The host responds to ping, so a timeout would suggest a firewall. A refusal means a stopped manager (SILENT).
        ManagerProbe probe = new TcpManagerProbe(/* hostProbe= */ _ -> true);
        int port;
        try (ServerSocket server = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            port = server.getLocalPort();
            assertThat(probe.probe(new Endpoint("127.0.0.1", port))).isEqualTo(ProbeOutcome.ANSWERS);
        }
        assertThat(probe.probe(new Endpoint("127.0.0.1", port))).isEqualTo(ProbeOutcome.SILENT);
    }

    @Test
    void staysInvisibleToListeningServer() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 8, InetAddress.ofLiteral("127.0.0.1"))) {
            Endpoint port = new Endpoint("127.0.0.1", server.getLocalPort());
            TcpManagerProbe probe = new TcpManagerProbe();
            assertThat(probe.isPortOpen(port)).isTrue();
            assertThat(probe.probePort(port, Duration.ofSeconds(5))).isEqualTo(PortOutcome.OPEN);
            assertThat(probe.probe(port)).isEqualTo(ProbeOutcome.ANSWERS);

            // The first connection that the server accepts is the real client's, not one of the probes.
            try (Socket client = new Socket(server.getInetAddress(), server.getLocalPort());
                    Socket first = server.accept()) {
                assertThat(first.getPort()).isEqualTo(client.getLocalPort());
            }
        }
    }
}
