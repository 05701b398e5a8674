package dev.holdfast.swarm.loop;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.InMemoryStateDirectory;
import dev.holdfast.swarm.SwarmFixtures;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the service check, in which the agent periodically tests the ports, networks and containers of the Swarm's
 * services. The real {@link Reconciler} runs with a fake clock and with gateways that are stubbed by method name. The
 * Swarm has two healthy managers, m1 (this host) and m2 at 10.0.0.2. The service "web" has one task, "t1", on m1.
 */
class ServiceChecksTest {

    private static final String CONTAINER_ID = "c1";

    /** Long enough for the extra checks that follow the agent's start. */
    private static final int STARTUP_SECONDS = 70;

    /** After the node list changes, the agent waits this long before it checks. */
    private static final int SETTLE_SECONDS = 15;

    private final ReconcilerFixture fixture = new ReconcilerFixture(new InMemoryStateDirectory());
    private int checkCount;

    @BeforeEach
    void deployServiceOnThisHost() {
        // The other node's overlay gossip port is open, so the network looks healthy.
        fixture.reachableEndpoints.add(new Endpoint("10.0.0.2", Endpoint.GOSSIP_PORT));
        stubList("listServices", SwarmFixtures.statelessService("web", /* replicas= */ 1, /* ports= */ List.of()));
        stubList("listTasks", SwarmFixtures.runningTask("web", /* onOverlay= */ true));
        stubContainer(/* paused= */ false);
        fixture.runSeconds(STARTUP_SECONDS);
    }

    /** Counts the service checks from now on, by means of a gateway method that each check calls exactly once. */
    private void startCountingChecks() {
        fixture.stubs.put("listLoadBalancers", _ -> {
            checkCount++;
            return new ApiReply.Ok<>(List.of());
        });
    }

    private void stubContainer(boolean paused) {
        TaskContainer container = new TaskContainer(
                CONTAINER_ID,
                /* taskId= */ "t1",
                /* serviceId= */ "web",
                /* service= */ "web",
                /* nodeId= */ "m1",
                paused,
                DataLocation.NONE,
                /* hasAnonymousVolume= */ false,
                /* ready= */ true,
                /* pausedPorts= */ List.of(),
                /* volumes= */ List.of(),
                /* misplacedMount= */ Optional.empty());
        stubList("listTaskContainers", container);
    }

    private void stubList(String method, Object item) {
        fixture.stubs.put(method, _ -> new ApiReply.Ok<>(List.of(item)));
    }

    @Test
    void checksSixTimesPerHourWhileNothingChanges() {
        startCountingChecks();
        fixture.runSeconds(3600);

        assertThat(checkCount).isEqualTo(6);
    }

    @Test
    void checksOnceAfterOtherManagerIsRemoved() {
        startCountingChecks();
        fixture.dockerReplies = SwarmFixtures::soleManager;
        fixture.runSeconds(2 * SETTLE_SECONDS);

        assertThat(checkCount).isOne();
    }

    @Test
    void advisesUnpausingPausedContainer() {
        stubContainer(/* paused= */ true);
        // The event makes the agent list the containers again.
        fixture.reconciler.submit(new Observation.DockerEvent(Query.EventType.CONTAINER, fixture.clock.timestamp()));
        fixture.runSeconds(10);

        ServiceHealth health = ServiceHealth.of(fixture.reconciler.world()).orElseThrow();
        assertThat(health.text()).contains("docker unpause " + CONTAINER_ID);
    }

    private void stubGossipPeers(String... addresses) {
        fixture.stubs.put("listGossipPeers", _ -> new ApiReply.Ok<>(Set.of(addresses)));
    }

    @Test
    void noticesBlockedGossipPortAndItsRepairWithin35Seconds() {
        Endpoint gossipPort = new Endpoint("10.0.0.2", Endpoint.GOSSIP_PORT);
        stubGossipPeers("10.0.0.1", "10.0.0.2");
        assertThat(healthAfterSeconds(600)).isEqualTo("1 healthy");

        fixture.reachableEndpoints.remove(gossipPort);
        stubGossipPeers("10.0.0.1");
        assertThat(healthAfterSeconds(35))
                .isEqualTo("the overlay network of host2 does not answer;"
                        + " the host or its Docker is down, or port 7946 is blocked");

        fixture.reachableEndpoints.add(gossipPort);
        stubGossipPeers("10.0.0.1", "10.0.0.2");
        assertThat(healthAfterSeconds(35)).isEqualTo("1 healthy");
    }

    @Test
    void noticesFaultOfStandaloneContainerWithin35Seconds() {
        CheckResult fault = CheckResult.ofService(CheckResult.Kind.CONTAINER, "solo", false, "solo is broken");
        fixture.stubs.put("checkStandaloneContainers", _ -> List.of(fault));
        fixture.reconciler.submit(new Observation.DockerEvent(Query.EventType.CONTAINER, fixture.clock.timestamp()));
        assertThat(healthAfterSeconds(35)).isEqualTo("solo is broken");
    }

    private void publish(String protocol) {
        var port = new SwarmService.PublishedPort(protocol, 8080, /* ingress= */ true);
        stubList("listServices", SwarmFixtures.statelessService("web", /* replicas= */ 1, List.of(port)));
    }

    private String healthAfterSeconds(int seconds) {
        return ServiceHealth.of(fixture.runSeconds(seconds).reconciler.world())
                .orElseThrow()
                .text();
    }

    @Test
    void reportsDeadPortOfNodeWithoutAgentWithinAMinute() {
        Endpoint port = new Endpoint("10.0.0.2", 8080);
        fixture.reachableEndpoints.add(port);
        publish("tcp");
        assertThat(healthAfterSeconds(STARTUP_SECONDS)).isEqualTo("1 healthy");

        fixture.reachableEndpoints.remove(port);

        assertThat(healthAfterSeconds(55)).isEqualTo("port 8080 of web on host2 does not answer");
    }

    @Test
    void reportsPlaceholderOnThisHost() {
        fixture.reachableEndpoints.add(new Endpoint("10.0.0.2", 8080));
        fixture.stubs.put("endsAtPlaceholder", _ -> true);
        publish("tcp");

        assertThat(healthAfterSeconds(STARTUP_SECONDS))
                .isEqualTo("port 8080 of web on host1 accepts connections, but forwards none");
    }

    @Test
    void leavesUdpPortUnchecked() {
        publish("udp");

        assertThat(healthAfterSeconds(STARTUP_SECONDS))
                .isEqualTo("1 healthy; not checked: port 8080/udp of web, because only TCP ports can be probed");
    }
}
