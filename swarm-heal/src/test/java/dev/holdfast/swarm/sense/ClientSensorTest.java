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
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests how {@link ClientSensor} checks ingress ports. The sensor connects once to each port on each node. On
 * the local node it then connects once more for each task, because the routing mesh sends each connection to
 * another task.
 *
 * <p>The Swarm has the nodes m1 (local), m2 and m3. The service "web" has two tasks, both on m1. A
 * {@link ManagerProbe} lambda plays the network: it is called for each connection, and returns whether the
 * connection is accepted.
 */
class ClientSensorTest {
    private static final int NODE_COUNT = 3;
    private static final int TASK_COUNT = 2;
    private static final String LOCAL_ADDRESS = "127.0.0.1";
    private static final String M3_ADDRESS = "127.0.0.3";

    /** Publishes the ports of "web" in ingress mode, and returns the results of the sensor's checks. */
    private static List<CheckResult> check(ManagerProbe probe, String protocol, int... portNumbers) {
        var ports = IntStream.of(portNumbers)
                .mapToObj(port -> new SwarmService.PublishedPort(protocol, port, /* ingress= */ true))
                .toList();
        SwarmService service = SwarmFixtures.statelessService("web", TASK_COUNT, ports);
        List<SwarmTask> tasks =
                Collections.nCopies(TASK_COUNT, SwarmFixtures.runningTask("web", /* onOverlay= */ false));
        SwarmSnapshot snapshot = SwarmFixtures.snapshotWithLeader(List.of(worker(1), worker(2), worker(3)));
        ClientSensor sensor = new ClientSensor(new FakeServiceGateway(), probe, Threads.of(ForkJoinPool.commonPool()));
        return sensor.check(snapshot, new Workload(List.of(service), tasks, /* includesEndedTasks= */ true));
    }

    private static SwarmNode worker(int number) {
        return new SwarmNode(
                "m" + number,
                Optional.of("m" + number),
                NodeRole.WORKER,
                Availability.ACTIVE,
                NodeState.READY,
                Optional.of("127.0.0." + number),
                /* version= */ 1,
                Set.of(),
                /* manager= */ Optional.empty(),
                SwarmNode.Traits.EMPTY);
    }

    /** Checks the TCP ports, and returns the messages of the failed checks in the order of the nodes. */
    private static Stream<String> faults(ManagerProbe probe, int... ports) {
        return check(probe, "tcp", ports).stream()
                .filter(check -> !check.isOk())
                .map(CheckResult::text);
    }

    @Test
    void reportsClosedPortOncePerNode() {
        ManagerProbe refusesPort443 = endpoint -> endpoint.port() != 443;

        assertThat(faults(refusesPort443, 80, 443)).hasSize(NODE_COUNT).allMatch(text -> text.contains("443"));
    }

    @Test
    void reportsOnlyTheNodeThatRefusesConnections() {
        ManagerProbe refusesOnLocalNode = endpoint -> !endpoint.host().equals(LOCAL_ADDRESS);

        assertThat(faults(refusesOnLocalNode, 80)).containsExactly("web at m1, port 80: does not answer");
    }

    @Test
    void detectsDeadTaskWithOneExtraLocalConnectionPerTask() {
        int lastConnection = 1 + TASK_COUNT;
        AtomicInteger localConnections = new AtomicInteger();
        ManagerProbe refusesLastLocalConnection = endpoint -> {
            if (!endpoint.host().equals(LOCAL_ADDRESS)) {
                return true;
            }
            int connection = localConnections.incrementAndGet();
            return connection != lastConnection;
        };

        assertThat(faults(refusesLastLocalConnection, 80))
                .containsExactly("web at m1, port 80: answers only some connections");
    }

    /** More connections would be harmful: sshd blocks a source after about fifteen connections without a login. */
    @Test
    void connectsToRemoteIngressPortOnlyOnce() {
        AtomicInteger connections = new AtomicInteger();
        ManagerProbe countsConnectionsToM3 = endpoint -> {
            if (endpoint.host().equals(M3_ADDRESS)) {
                connections.incrementAndGet();
            }
            return true;
        };
        check(countsConnectionsToM3, "tcp", 80);
        assertThat(connections).hasValue(1);
    }

    /**
     * Docker reserves each ingress port with a socket that it never reads. If the port's forwarding rule is lost,
     * connections end at that socket. This test opens such a socket on m1's address, and uses the real probe.
     */
    @Test
    void reportsIngressPortThatIsNotForwarded() throws IOException {
        try (ServerSocket placeholder =
                new ServerSocket(/* port= */ 0, /* backlog= */ 8, InetAddress.ofLiteral(LOCAL_ADDRESS))) {
            List<String> faults = faults(new ManagerProbe.TcpManagerProbe(), placeholder.getLocalPort())
                    .toList();

            // Further faults follow for m2 and m3, where nothing listens.
            assertThat(faults.getFirst()).contains("at m1", "restart Docker");
        }
    }

    @Test
    void reportsUdpPortAsNotChecked() {
        assertThat(check(_ -> true, "udp", 80))
                .extracting(CheckResult::text)
                .containsExactly("not checked: port 80/udp of web, because only TCP ports can be tried");
    }
}
