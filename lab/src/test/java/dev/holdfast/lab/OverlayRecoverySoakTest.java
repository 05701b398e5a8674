package dev.holdfast.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.ApiReply;
import dev.holdfast.swarm.SwarmGateway.ForceRequest;
import dev.holdfast.swarm.docker.DockerSwarmGateway;
import java.net.InetAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The engine's race that leaves a node without its part of the overlay networks after a force, and what cures it. With one processor it happens
 * after one force in four, or so.
 */
@EndToEnd
@Tag("soak")
@Tag("swarm-matrix")
class OverlayRecoverySoakTest {
    private static final Logger LOG = LoggerFactory.getLogger(OverlayRecoverySoakTest.class);
    private static final int FORCES = 50;

    /** A network that lives has opened its port within 12 s of a force; one processor may be shared with other trials. */
    private static final Duration OPENS_WITHIN = Duration.ofSeconds(25);

    @Test
    void noForceLeavesTheNodeWithoutItsNetworkInTheEnd(Lab lab) throws Exception {
        Host host = lab.host("m1");
        Dockerd engine = Dockerd.start(host, lab);
        keepToOneProcessor(engine.process().pid());
        engine.docker("swarm", "init", "--advertise-addr", host.address());
        Swarm.createNetwork(engine, "talk");
        Swarm.createWebService(engine, "web", List.of("--network", "talk"));
        ForceRequest request = new ForceRequest(InetAddress.ofLiteral(host.address()), 2377, 0);
        int dead = 0;
        try (DockerSwarmGateway gateway = new DockerSwarmGateway(URI.create(engine.url()))) {
            for (int i = 0; i < FORCES; i++) {
                assertThat(gateway.forceNewCluster(request)).isInstanceOf(ApiReply.Ok.class);
                if (!opens(host)) {
                    dead++;
                    // It takes a port of the host for a moment.
                    assertThat(host.call(() -> gateway.reviveNetwork(request))).isInstanceOf(ApiReply.Ok.class);
                    assertThat(opens(host)).as("revival after force %d", i + 1).isTrue();
                }
            }
        }
        Await.until(
                "a task of the service",
                Duration.ofSeconds(60),
                () -> engine.docker("ps", "--quiet", "--filter", "name=web")
                                .lines()
                                .count()
                        == 1);
        LOG.info("{} forces on one processor left {} networks dead, and each was revived", FORCES, dead);
        assertThat(Swarm.services(engine)).containsExactly("web");
    }

    private static void keepToOneProcessor(long pid) {
        ProcessHandle.of(pid)
                .orElseThrow()
                .descendants()
                .forEach(process -> Command.run(
                                "taskset", "--all-tasks", "--cpu-list", "--pid", "0", Long.toString(process.pid()))
                        .orThrow());
    }

    private static boolean opens(Host host) {
        try {
            Await.until(
                    "port 7946", OPENS_WITHIN, () -> host.succeeds("sh", "-c", "ss -Hltn 'sport = :7946' | grep -q ."));
            return true;
        } catch (LabException e) {
            return false;
        }
    }
}
