package dev.holdfast.swarm.sense;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.SwarmFixtures;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.host.Threads;
import dev.holdfast.swarm.probe.ManagerProbe;
import dev.holdfast.swarm.services.FakeServiceGateway;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests how {@link ClientSensor} checks ingress ports. The Swarm has the nodes m1 to m3 at 127.0.0.1 to
 * 127.0.0.3. The service "web" has two tasks, both on the local node m1.
 */
class ClientSensorTest {

    /** Publishes the ports and checks them. The probe decides which endpoints accept a connection. */
    private static List<CheckResult> check(ManagerProbe probe, String protocol, int... portNumbers) {
        var ports = IntStream.of(portNumbers)
                .mapToObj(port -> new SwarmService.PublishedPort(protocol, port, /* ingress= */ true))
                .toList();
        SwarmService service = SwarmFixtures.statelessService("web", /* replicas= */ 2, ports);
        SwarmTask task = SwarmFixtures.runningTask("web", /* onOverlay= */ false);
        SwarmSnapshot snapshot = SwarmFixtures.snapshotWithLeader(List.of(worker(1), worker(2), worker(3)));
        ClientSensor sensor = new ClientSensor(new FakeServiceGateway(), probe, Threads.of(ForkJoinPool.commonPool()));
        return sensor.check(snapshot, new Workload(List.of(service), List.of(task, task), true));
    }

    private static SwarmNode worker(int number) {
        return new SwarmNode(
                "m" + number,
                "m" + number,
                NodeRole.WORKER,
                Availability.ACTIVE,
                NodeState.READY,
                "127.0.0." + number,
                /* version= */ 1,
                Set.of(),
                /* manager= */ Optional.empty(),
                SwarmNode.Traits.EMPTY);
    }

    private static Stream<String> faults(ManagerProbe probe, int... ports) {
        return check(probe, "tcp", ports).stream()
                .filter(check -> !check.isOk())
                .map(CheckResult::text);
    }

    @Test
    void reportsEachPortOnEachNodeSeparately() {
        assertThat(faults(endpoint -> endpoint.port() != 443, 80, 443))
                .hasSize(3)
                .allMatch(text -> text.contains("443"));
        assertThat(faults(endpoint -> !endpoint.host().endsWith("1"), 80))
                .containsExactly("web at m1, port 80: does not answer");
    }

    @Test
    void connectsToLocalIngressPortOncePerTask() {
        AtomicInteger localConnections = new AtomicInteger();
        ManagerProbe dropsEveryThirdLocalConnection =
                endpoint -> !endpoint.host().equals("127.0.0.1") || localConnections.incrementAndGet() % 3 != 0;
        assertThat(faults(dropsEveryThirdLocalConnection, 80))
                .containsExactly("web at m1, port 80: answers only some connections");
    }

    /** More connections would be harmful: sshd blocks a source after about fifteen connections without a login. */
    @Test
    void connectsToRemoteIngressPortOnlyOnce() {
        AtomicInteger connections = new AtomicInteger();
        ManagerProbe countsConnectionsToM3 = endpoint -> {
            if (endpoint.host().equals("127.0.0.3")) {
                connections.incrementAndGet();
            }
            return true;
        };
        check(countsConnectionsToM3, "tcp", 80);
        assertThat(connections).hasValue(1);
    }

    /** Docker reserves each ingress port with a socket, which gets the connections if the forwarding rule is gone. */
    @Test
    void reportsIngressPortThatIsNotForwarded() throws IOException {
        try (ServerSocket placeholder = new ServerSocket(0, 8, InetAddress.ofLiteral("127.0.0.1"))) {
            assertThat(faults(new ManagerProbe.TcpManagerProbe(), placeholder.getLocalPort()))
                    .first()
                    .asString()
                    .contains("at m1", "restart Docker");
        }
    }

    @Test
    void reportsUdpPortAsNotChecked() {
        assertThat(check(_ -> true, "udp", 80))
                .extracting(CheckResult::text)
                .containsExactly("not checked: port 80/udp of web, because only TCP ports can be tried");
    }
}
