package dev.holdfast.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.docker.DockerSwarmGateway;
import dev.holdfast.swarm.docker.EngineClient;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The engine's race that leaves a node without its part of the overlay networks after a force, and what cures it. It is likelier with one
 * processor.
 */
@EndToEnd
@Tag("soak")
@Tag("swarm-matrix")
@Execution(ExecutionMode.CONCURRENT)
class OverlayRecoverySoakTest {
    private static final Logger LOG = LoggerFactory.getLogger(OverlayRecoverySoakTest.class);
    private static final int FORCES = 50;

    /** A network that lives has opened its port within 12 s of a force; one processor may be shared with other trials. */
    private static final Duration OPENS_WITHIN = Duration.ofSeconds(25);

    /** How long the agent waits for the port after the engine accepted a force. */
    private static final Duration OPENS_AFTER_ANSWER = Duration.ofSeconds(5);

    /** When the force comes. The agent uses the first order, and the second one as its cure. */
    enum Order {
        ON_A_RUNNING_NODE,
        AFTER_THE_NODE_WAS_STOPPED,
        ON_AN_ENGINE_THAT_HAS_JUST_STARTED
    }

    @ParameterizedTest
    @EnumSource
    void noForceLeavesTheNodeWithoutItsNetworkInTheEnd(Order order, Lab lab) throws Exception {
        Host host = lab.host("m1");
        Dockerd engine = Dockerd.start(host, lab);
        Dockerd other = Dockerd.start(lab.host("m2"), lab);
        Swarm.ofManagers(List.of(engine, other));
        Swarm.createNetwork(engine, "talk");
        Swarm.createWebService(engine, "web", List.of("--network", "talk", "--constraint", "node.hostname==m1"));
        awaitTask(engine);
        other.kill();
        String folder = engine.data() + "/swarm";
        Command.run("cp", "-a", folder, folder + ".without-quorum").orThrow();
        keepToOneProcessor(engine.process().pid());
        ForceRequest request = new ForceRequest(InetAddress.ofLiteral(host.address()), 2377, null);
        int dead = 0;
        Duration slowest = Duration.ZERO;
        DockerSwarmGateway gateway = new DockerSwarmGateway(new EngineClient(URI.create(engine.url())));
        // The gateway learns the engine's data folder from a poll.
        gateway.observe();
        for (int i = 0; i < FORCES; i++) {
            if (order == Order.ON_AN_ENGINE_THAT_HAS_JUST_STARTED) {
                engine.kill();
                Command.run("sh", "-c", "rm -r $0 && cp -a $0.without-quorum $0", folder)
                        .orThrow();
                engine.restart(lab);
                keepToOneProcessor(engine.process().pid());
            }
            Instant called = Instant.now();
            // A revival takes a port of the host for a moment.
            ApiReply<String> reply = order == Order.AFTER_THE_NODE_WAS_STOPPED
                    ? host.call(() -> gateway.reviveNetwork(request))
                    : gateway.forceNewCluster(request);
            // A force that succeeded can report an error.
            Await.until("the node to lead after " + reply.text(), SwarmTrial.RAFT, () -> Swarm.leads(engine));
            Instant answered = Instant.now();
            if (opens(host)) {
                Duration took = reply instanceof ApiReply.Ok<String>
                        ? Duration.between(answered, Instant.now())
                        : Duration.ZERO;
                slowest = took.compareTo(slowest) > 0 ? took : slowest;
            } else {
                dead++;
                Instant noticed = Instant.now();
                ApiReply<String> revival = host.call(() -> gateway.reviveNetwork(request));
                assertThat(opens(host))
                        .as("revival after force %d: %s", i + 1, revival.text())
                        .isTrue();
                awaitTask(engine);
                // This test waits longer than the agent, to tell a dead network from a slow one.
                Duration back = Duration.between(called, answered)
                        .plus(OPENS_AFTER_ANSWER)
                        .plus(Duration.between(noticed, Instant.now()));
                LOG.info("{}: with the agent's wait, a task ran {} s after force {}", order, back.toSeconds(), i + 1);
            }
        }
        awaitTask(engine);
        LOG.info("{}: {} forces on one processor left {} networks dead, and each was revived", order, FORCES, dead);
        LOG.info("{}: a working network opened its port at most {} ms after the answer", order, slowest.toMillis());
        assertThat(slowest).as("the agent would take this network for dead").isLessThan(OPENS_AFTER_ANSWER);
        assertThat(Swarm.services(engine)).containsExactly("web");
        assertThat(Path.of(folder, "docker-state.json")).content().contains("\"ListenAddr\":\"0.0.0.0:2377\"");
    }

    private static void awaitTask(Dockerd engine) {
        Await.until(
                "a task of the service",
                Duration.ofSeconds(60),
                () -> engine.docker("ps", "--quiet", "--filter", "name=web")
                                .lines()
                                .count()
                        == 1);
    }

    private static void keepToOneProcessor(long pid) {
        ProcessHandle.of(pid).orElseThrow().descendants().forEach(process -> {
            Command.Output set =
                    Command.run("taskset", "--all-tasks", "--cpu-list", "--pid", "0", Long.toString(process.pid()));
            if (process.isAlive()) {
                set.orThrow();
            }
        });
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
