package dev.holdfast.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.data.Outage;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.services.TaskMap;
import dev.holdfast.swarm.docker.DockerConnection;
import dev.holdfast.swarm.docker.DockerServiceGateway;
import dev.holdfast.swarm.host.StateDirectory;
import dev.holdfast.swarm.loop.Reconciler;
import dev.holdfast.swarm.loop.ReconcilerFixture;
import java.io.IOException;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that self-healing works up to the size limit of a Swarm, and stops above it. A stub HTTP server stands in for Docker, so the test covers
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

    private static final String SERVICE = """
            {"ID":"%025d","Spec":{"Name":"shop_%1$d","Mode":{"Replicated":{"Replicas":%d}},"TaskTemplate":{"ContainerSpec":{"Image":"web:1"}}}}""";

    /** The only container on this host. It belongs to service 0, which therefore survives the loss of m2. */
    private static final String CONTAINER = """
            {"Id":"c1","State":"running","Labels":{"com.docker.swarm.service.id":"%025d"}}""";

    private final Set<String> servedPaths = new HashSet<>();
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
        serveJsonArray("/services", services, i -> SERVICE.formatted(i, RUNNING_TASKS / services));
        serveJsonArray("/tasks", RUNNING_TASKS * tasksPerSlot, i -> task(i, services));
        ReconcilerFixture fixture = connectedFixture(stateDirectory);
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

    @Test
    void readsBackLargestTaskMap(@TempDir Path stateDirectory) {
        serveJsonArray("/services", Workload.MAX_SERVICES, i -> """
            {"ID":"%025d","Spec":{"Name":"%1$063d","Mode":{"Replicated":{"Replicas":1}},"TaskTemplate":{
             "ContainerSpec":{"Mounts":[{"Type":"volume","Source":"data","Target":"/data"}]},
             "Placement":{"Constraints":["node.labels.datacenter!=frankfurt-2","node.labels.storage!=rotational",
              "node.labels.environment!=development","node.labels.network-zone!=demilitarized",
              "node.labels.hardware-generation!=first", "engine.labels.operating-system!=windows-server-2016"]}}}}""".formatted(i));
        serveJsonArray("/tasks", RUNNING_TASKS, i -> task(i, Workload.MAX_SERVICES));
        ReconcilerFixture fixture = connectedFixture(stateDirectory);
        TaskMap saved = fixture.restart()
                .runSeconds(1)
                .reconciler
                .world()
                .persistentState()
                .taskMap();

        assertThat(stateDirectory
                        .resolve(Reconciler.PERSISTENT_STATE_FILE)
                        .toFile()
                        .length())
                .isGreaterThan(4 << 20);
        assertThat(fixture.restart()
                        .reconciler
                        .world()
                        .persistentState()
                        .taskMap()
                        .equals(saved))
                .isTrue();
    }

    @ParameterizedTest
    @CsvSource({"5001, 1", "1, 10001"})
    void suspendsSelfHealingAboveSizeLimit(int services, int tasks, @TempDir Path stateDirectory) {
        ReconcilerFixture fixture = connectedFixture(stateDirectory);
        serveSwarm(2, 2);
        fixture.restart().runSeconds(1);

        serveSwarm(services, tasks);
        World world = fixture.runSeconds(16).reconciler.world();
        assertThat(world.isSwarmTooLarge()).isTrue();

        fixture.loseLeader().runSeconds(60);
        assertThat(fixture.reconciler.currentRound().plan(Rules.FORCE).reason()).isEqualTo(Reason.SWARM_TOO_LARGE);

        // A restarted agent must not fall back on what it saved while the Swarm was small.
        fixture.restart().loseLeader().runSeconds(120);
        assertThat(fixture.reconciler.currentRound().plan(Rules.FORCE).reason()).isEqualTo(Reason.DATA_UNKNOWN);
        assertThat(fixture.forceRequests).isEmpty();
    }

    @Test
    void resumesOnceSwarmHasShrunk(@TempDir Path stateDirectory) {
        ReconcilerFixture fixture = connectedFixture(stateDirectory);
        serveSwarm(Workload.MAX_SERVICES + 1, 1);
        assertThat(fixture.restart().runSeconds(1).reconciler.world().isSwarmTooLarge())
                .isTrue();

        serveSwarm(2, Workload.MAX_TASKS);
        fixture.runSeconds(16).loseLeader().runSeconds(60);

        assertThat(fixture.forceRequests).hasSize(1);
    }

    private ReconcilerFixture connectedFixture(Path stateDirectory) {
        serveJsonArray("/containers/json", 1, CONTAINER::formatted);
        ReconcilerFixture fixture = new ReconcilerFixture(StateDirectory.in(stateDirectory));
        var docker = new DockerServiceGateway(new DockerConnection(
                URI.create("tcp://127.0.0.1:" + server.getAddress().getPort())));
        fixture.stubs.put("listServices", _ -> docker.listServices());
        fixture.stubs.put("listTasks", _ -> docker.listTasks(List.of()));
        fixture.stubs.put("listTaskContainers", _ -> docker.listTaskContainers());
        return fixture;
    }

    /** Serves services and running tasks, in place of the previous ones. */
    private void serveSwarm(int services, int tasks) {
        serveJsonArray("/services", services, i -> SERVICE.formatted(i, 1));
        serveJsonArray("/tasks", tasks, i -> TASK.formatted(i, i % services, i + 1, "running", 9, "running", ""));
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
        if (!servedPaths.add(path)) {
            server.removeContext(path);
        }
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
