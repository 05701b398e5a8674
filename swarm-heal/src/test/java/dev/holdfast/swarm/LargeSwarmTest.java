package dev.holdfast.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.holdfast.swarm.core.data.Outage;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.docker.DockerConnection;
import dev.holdfast.swarm.docker.DockerServiceGateway;
import dev.holdfast.swarm.host.StateDirectory;
import dev.holdfast.swarm.loop.ReconcilerFixture;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that self-healing works with 5,000 running tasks. A stub HTTP server stands in for Docker, so the test covers
 * JSON parsing, the state files and the decision to force a new cluster. All tasks run on manager m2, which is then
 * lost.
 */
@Timeout(120)
class LargeSwarmTest {
    private static final int RUNNING_TASKS = 5_000;

    /**
     * A task of realistic size. The arguments are ID, service ID, slot, desired state, day of the month, state and
     * error.
     */
    private static final String TASK = """
            {"ID":"%025d","ServiceID":"%025d","Slot":%d,"NodeID":"m2","DesiredState":"%s","Version":{"Index":7},"Labels":{},
             "CreatedAt":"2020-01-0%5$dT10:00:00.123456789Z",
             "Status":{"Timestamp":"2020-01-0%5$dT10:00:01.123456789Z","State":"%6$s","Err":"%7$s","Message":"started",
              "ContainerStatus":{"ContainerID":"%1$064d","PID":4711,"ExitCode":0},"PortStatus":{}},
             "Spec":{"ContainerSpec":{"Image":"web:1","Env":["A=1","B=2"],"Labels":{"com.docker.stack.namespace":"shop"},"Init":false},
              "Resources":{"Limits":{},"Reservations":{}},"Placement":{"Platforms":[{"Architecture":"amd64","OS":"linux"}]},"ForceUpdate":0},
             "NetworksAttachments":[{"Addresses":["10.0.1.7/16"],"Network":{"ID":"bjut31wdmk5jfi2dki5f6fm86","Spec":{"Name":"shop"},
              "DriverState":{"Name":"overlay"},"IPAMOptions":{"Driver":{"Name":"default"},"Configs":[{"Subnet":"10.0.0.0/16"}]}}}]}""";

    /** The only container on this host. It belongs to service 0, which therefore survives the loss of m2. */
    private static final String CONTAINER = """
            {"Id":"c1","State":"running","Labels":{"com.docker.swarm.service.id":"%025d"}}""";

    private HttpServer server;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # services, tasks in each slot
            2,          5
            5000,       1
            """)
    void recoversPromptlyWhenServicesAreDown(int services, int tasksPerSlot, @TempDir Path stateDirectory) {
        serveJsonArray("/services", services, i -> """
            {"ID":"%025d","Spec":{"Name":"shop_%1$d","Mode":{"Replicated":{"Replicas":%d}},"TaskTemplate":{"ContainerSpec":{"Image":"web:1"}}}}""".formatted(i, RUNNING_TASKS / services));
        serveJsonArray("/tasks", RUNNING_TASKS * tasksPerSlot, i -> task(i, services));
        serveJsonArray("/containers/json", 1, CONTAINER::formatted);
        ReconcilerFixture fixture = new ReconcilerFixture(StateDirectory.in(stateDirectory));
        var docker = new DockerServiceGateway(new DockerConnection(
                URI.create("tcp://127.0.0.1:" + server.getAddress().getPort())));
        fixture.stubs.put("listServices", _ -> docker.listServices());
        fixture.stubs.put("listTasks", _ -> docker.listTasks());
        fixture.stubs.put("listTaskContainers", _ -> docker.listTaskContainers());
        World beforeLoss = fixture.restart().runSeconds(1).reconciler.world();

        // Without a leader Docker lists no tasks, so the restarted agent must rely on its state files.
        server.removeContext("/tasks");
        server.removeContext("/services");
        World world = fixture.restart().loseLeader().runSeconds(10).reconciler.world();
        Outage outage = Outage.of(world, world.now());
        // The agent forces after 30 s without a leader.
        fixture.runSeconds(50);

        assertThat(fixture.forceRequests).as("%s", fixture.forceDecisions).hasSize(1);
        assertThat(ServiceHealth.of(beforeLoss).orElseThrow().describeMissingTasks())
                .isEmpty();
        assertThat(outage.stoppedServices())
                .as("all but the service with a local container")
                .hasSize(services - 1);
        assertThat(outage.describe()).hasSizeLessThan(4_000);
    }

    /** Returns a task's JSON. The first 5,000 tasks are running; the rest are their failed predecessors. */
    private static String task(int number, int services) {
        int age = number / RUNNING_TASKS;
        int slot = number % RUNNING_TASKS / services + 1;
        int dayOfMonth = 9 - age;
        if (age == 0) {
            return TASK.formatted(number, number % services, slot, "running", dayOfMonth, "running", "");
        }
        return TASK.formatted(number, number % services, slot, "shutdown", dayOfMonth, "failed", "non-zero exit (1)");
    }

    private void serveJsonArray(String path, int count, IntFunction<String> element) {
        server.createContext(path, (HttpExchange exchange) -> {
            exchange.sendResponseHeaders(200, 0);
            try (Writer out = new OutputStreamWriter(exchange.getResponseBody(), StandardCharsets.UTF_8)) {
                for (int i = 0; i < count; i++) {
                    out.write((i == 0 ? "[" : ",") + element.apply(i));
                }
                out.write("]");
            }
        });
    }
}
