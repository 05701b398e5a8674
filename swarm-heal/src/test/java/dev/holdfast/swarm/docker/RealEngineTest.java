package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.swarm.api.SwarmAdministration.JoinRequest;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.NodeAddresses;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.cluster.SwarmClassifier;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.Workload;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the Docker gateways against real daemons in two network namespaces that are joined by a veth pair. A
 * force is {@code docker swarm init --force-new-cluster}. The tests require root and {@code dockerd}.
 */
@Timeout(240)
class RealEngineTest {

    private static final String HUGE_LABEL = "--label=" + "n".repeat(60_000) + "=" + "v".repeat(60_000);
    private final String firstNamespace = "hfsw" + ProcessHandle.current().pid() + "a";
    private final String secondNamespace = "hfsw" + ProcessHandle.current().pid() + "b";

    private final Thread shutdownHook = new Thread(() -> {
        try {
            remove(firstNamespace);
            remove(secondNamespace);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    });

    @TempDir
    Path directory;

    @BeforeEach
    void createNamespaces() throws Exception {
        assumeTrue(Engine.canRun(), "needs root, dockerd, ip, nsenter and network namespaces");
        removeStale();
        Runtime.getRuntime().addShutdownHook(shutdownHook);
        Engine.run("ip", "netns", "add", firstNamespace);
        Engine.run("ip", "netns", "add", secondNamespace);
        Engine.run(
                "ip",
                "-n",
                firstNamespace,
                "link",
                "add",
                "eth0",
                "type",
                "veth",
                "peer",
                "name",
                "eth0",
                "netns",
                secondNamespace);
        for (String host : List.of(firstNamespace, secondNamespace)) {
            String address = host.equals(firstNamespace) ? "10.99.0.1/24" : "10.99.0.2/24";
            Engine.run("ip", "-n", host, "addr", "add", address, "dev", "eth0");
            Engine.run("ip", "-n", host, "link", "set", "lo", "up");
            Engine.run("ip", "-n", host, "link", "set", "eth0", "up");
        }
    }

    @AfterEach
    void removeNamespaces() throws InterruptedException {
        Runtime.getRuntime().removeShutdownHook(shutdownHook);
        remove(firstNamespace);
        remove(secondNamespace);
    }

    /** Removes the namespaces that killed test runs have left behind. Each name contains the process id of its run. */
    private static void removeStale() throws IOException, InterruptedException {
        Pattern name = Pattern.compile("hfsw(\\d+)[ab]");
        for (String line : Engine.run("ip", "netns", "list").lines().toList()) {
            Matcher match = name.matcher(line.strip().replaceAll(" .*", ""));
            if (match.matches()
                    && ProcessHandle.of(Long.parseLong(match.group(1))).isEmpty()) {
                remove(match.group());
            }
        }
    }

    private static void remove(String namespace) throws InterruptedException {
        try {
            Engine.run("ip", "netns", "del", namespace);
        } catch (IOException e) {
            // The namespace was never created, or is already gone.
            assertThat(e).hasMessageContaining("netns");
        }
    }

    @Test
    @Tag("soak")
    void keepsAnonymousVolumesUntilRemovalCommandRuns() throws Exception {
        try (Engine daemon = Engine.start(firstNamespace, directory.resolve("a"))) {
            EngineClient client = new EngineClient(daemon.uri());
            awaitState(daemon, new DockerSwarmGateway(client), SwarmState.INACTIVE);
            importBusyboxWithVolume(daemon, "box");
            daemon.docker(
                    "run",
                    "-d",
                    "--name=task",
                    "--network=none",
                    "--mount=dst=/cache",
                    "box",
                    "/busybox",
                    "sleep",
                    "999");

            assertThat(new DockerServiceGateway(client)
                            .keepVolumes(new TaskContainer("task", "t1", "db", "db", "m1", false)))
                    .isInstanceOf(ApiReply.Ok.class);
            daemon.docker("rm", "-fv", "task");
            assertThat(daemon.docker("volume", "ls", "-q")).hasLineCount(2);

            String removal = daemon.docker("ps", "-a", "--format={{.Label \"holdfast.kept\"}}");
            Engine.run("env", "DOCKER_HOST=" + daemon.uri(), "sh", "-c", removal);
            assertThat(daemon.docker("volume", "ls", "-q")).isEmpty();
        }
    }

    /** docker-java's model is wrong about some of these options, and lacks others. */
    @Test
    @Tag("soak")
    void readsObjectsWithUnusualOptionsAndHugeLabels() throws Exception {
        try (Engine daemon =
                Engine.start(firstNamespace, directory.resolve("a"), HUGE_LABEL, "--node-generic-resource=gpu=a")) {
            EngineClient client = new EngineClient(daemon.uri());
            DockerSwarmGateway gateway = new DockerSwarmGateway(client);
            awaitState(daemon, gateway, SwarmState.INACTIVE);
            createUnusualObjects(daemon);
            SwarmSnapshot snapshot = awaitState(daemon, gateway, SwarmState.HAS_LEADER);
            String dbServiceId = daemon.docker("service", "inspect", "--format={{.ID}}", "db");
            DockerServiceGateway services = new DockerServiceGateway(client);

            assertReadsServicesAndTasks(services, snapshot);
            assertReadsLocalState(services, dbServiceId);
            assertAdministersSwarm(daemon, client, gateway);
            assertForcedUpdateKeepsLabels(daemon, services, dbServiceId);
        }
    }

    private void importBusyboxWithVolume(Engine daemon, String imageName) throws Exception {
        String archive = directory.resolve("busybox.tar").toString();
        Engine.run("tar", "-C", "/bin", "-cf", archive, "busybox");
        daemon.docker("import", "--change=VOLUME /data", archive, imageName);
    }

    private void createUnusualObjects(Engine daemon) throws Exception {
        importBusyboxWithVolume(daemon, "localhost:9/box");
        String imageAndCommand = " localhost:9/box /busybox sleep 999";
        String create = "service create -d --no-resolve-image --stop-signal=KILL ";
        for (String command : List.of(
                "swarm init --advertise-addr=10.99.0.1 ",
                "network create -d overlay --attachable --subnet=10.7.0.0/24 net",
                create
                        + "--name=db --group=29 --generic-resource=gpu=1 --reserve-memory=8M --network=net -p 53:53/udp"
                        + " --constraint=node.platform.os==linux --mount=type=tmpfs,dst=/t,tmpfs-size=5G"
                        + " --container-label=tier=db " + HUGE_LABEL + imageAndCommand,
                "volume create -o type=nfs -o device=:/export -o o=addr=127.0.0.1 nas",
                create + "--name=shared --replicas=0 --mount=src=nas,dst=/v" + imageAndCommand,
                create + "--name=job --mode=replicated-job --mount=src=v,dst=/v" + imageAndCommand,
                "run -d --stop-signal=KILL --name=lone --restart=always --network=net --network-alias=other"
                        + " --cap-add=CAP_CHOWN -v web:/w:ro,nocopy --log-driver=local " + HUGE_LABEL
                        + imageAndCommand)) {
            daemon.docker(command.split(" "));
        }
    }

    private static void assertReadsServicesAndTasks(DockerServiceGateway services, SwarmSnapshot snapshot) {
        await().atMost(Duration.ofSeconds(60))
                .untilAsserted(() -> assertThat(services.tasks().text()).containsPattern("state=running[^]]*=10.7.0."));

        assertThat(services.services().text())
                .contains(
                        "replicas=" + SwarmService.JOB,
                        "protocol=udp, port=53, ingress=true",
                        "localData=true",
                        "sharedData=true");
        ApiReply<Workload> workload =
                services.services().then(listed -> services.tasks().map(tasks -> new Workload(listed, tasks, true)));
        assertThat(workload.map(current -> Placements.of(current, snapshot.nodes()))
                        .text())
                .contains("node.platform.os=linux", "memoryBytes=8388608", "nodeIds=[" + snapshot.nodeId());
    }

    private static void assertReadsLocalState(DockerServiceGateway services, String dbServiceId) {
        await().untilAsserted(() -> assertThat(services.containers()
                        .map(listed -> listed.stream()
                                .filter(TaskContainer::unnamedVolume)
                                .toList())
                        .text())
                .contains(dbServiceId));
        assertThat(services.standalone().text()).contains("lone");
        assertThat(services.daemon().text()).containsPattern("runId=[0-9a-f]{64}");
        assertThat(services.checkStandalone()).isEmpty();
        assertThat(services.loadBalancers("10.99.0.1").text()).contains(dbServiceId);
    }

    private static void assertAdministersSwarm(Engine daemon, EngineClient client, DockerSwarmGateway gateway)
            throws Exception {
        var administration = new DockerSwarmAdministration(client, gateway);
        assertThat(administration.setup().text()).contains("lone", "other");
        String[] settings = {"info", "--format={{json .Swarm.Cluster.Spec}}"};
        String beforeSnapshot = daemon.docker(settings);
        assertThat(administration.snapshot()).isInstanceOf(ApiReply.Ok.class);
        assertThat(daemon.docker(settings)).isEqualTo(beforeSnapshot);
        assertThat(administration.inventory().text()).contains("name=db", "name=net");
        assertThat(DockerSwarmGateway.nodes(
                                new DockerApi(client, DockerApi.READ_TIMEOUT), DockerApi.filter("role", "manager"))
                        .text())
                .contains("leader=true");
    }

    private static void assertForcedUpdateKeepsLabels(Engine daemon, DockerServiceGateway services, String dbServiceId)
            throws Exception {
        String[] labels = {"service", "inspect", "--format={{.Spec.Labels}}", "db"};
        String before = daemon.docker(labels);

        assertThat(services.refresh(dbServiceId)).isInstanceOf(ApiReply.Ok.class);

        assertThat(daemon.docker(labels)).isEqualTo(before);
    }

    /** A new CA would change both join tokens, and lock out the managers that are away. */
    @Test
    @Tag("soak")
    void keepsRotatedCaAndDataPathPortAcrossForce() throws Exception {
        try (Engine daemon = Engine.start(firstNamespace, directory.resolve("a"))) {
            DockerSwarmGateway gateway = new DockerSwarmGateway(new EngineClient(daemon.uri()));
            awaitState(daemon, gateway, SwarmState.INACTIVE);
            daemon.docker("swarm", "init", "--advertise-addr=10.99.0.1", "--data-path-port=7777");
            daemon.docker("swarm", "ca", "--rotate", "--quiet");
            SwarmSnapshot snapshot = awaitState(daemon, gateway, SwarmState.HAS_LEADER);
            String[] settings = {
                "info",
                "--format",
                "{{with .Swarm.Cluster}}{{.DataPathPort}} {{.RootRotationInProgress}} {{.TLSInfo.TrustRoot}}{{end}}"
            };
            String before = daemon.docker(settings);

            ForceRequest request = new ForceRequest(InetAddress.ofLiteral("10.99.0.1"), 2377, snapshot.cluster());
            assertThat(gateway.forceNewCluster(request)).isInstanceOf(ApiReply.Ok.class);

            assertThat(daemon.docker(settings)).startsWith("7777 false").isEqualTo(before);
        }
    }

    @Test
    @Tag("soak")
    void keepsAddressOptionsAcrossForceAndRejoin() throws Exception {
        try (Engine daemon = Engine.start(firstNamespace, directory.resolve("a"));
                Engine otherDaemon = Engine.start(secondNamespace, directory.resolve("b"))) {
            DockerSwarmGateway gateway = new DockerSwarmGateway(new EngineClient(daemon.uri()));
            DockerSwarmGateway otherGateway = new DockerSwarmGateway(new EngineClient(otherDaemon.uri()));
            awaitState(daemon, gateway, SwarmState.INACTIVE);
            awaitState(otherDaemon, otherGateway, SwarmState.INACTIVE);
            // Only the loopback address is local both in the daemon's namespace and in this test's.
            daemon.docker(
                    "swarm",
                    "init",
                    "--advertise-addr=10.99.0.1",
                    "--listen-addr=10.99.0.1",
                    "--data-path-addr=127.0.0.1");
            NodeAddresses original = new NodeAddresses("10.99.0.1:2377", "10.99.0.1:2377", "127.0.0.1");
            InetAddress advertise = InetAddress.ofLiteral("10.99.0.1");

            assertThat(gateway.forceNewCluster(new ForceRequest(advertise, 2377, null)))
                    .isInstanceOf(ApiReply.Ok.class);
            assertThat(gateway.nodeAddresses()).contains(original);

            otherDaemon.docker("swarm", "init", "--advertise-addr", "10.99.0.2");
            Secret token = new Secret(otherDaemon.docker("swarm", "join-token", "-q", "manager"));

            var before = new DockerSwarmAdministration(new EngineClient(daemon.uri()), gateway);
            var restarted = new DockerSwarmAdministration(new EngineClient(daemon.uri()), gateway);
            NodeSetup setup = ((ApiReply.Ok<NodeSetup>) before.setup()).value();
            assertThat(before.leave()).isInstanceOf(ApiReply.Ok.class);
            assertThat(restarted.join(new JoinRequest(
                            token, List.of(new Endpoint("10.99.0.2", 2377)), advertise, 2377, null, setup.addresses())))
                    .isInstanceOf(ApiReply.Ok.class);
            assertThat(gateway.nodeAddresses()).contains(original);
        }
    }

    @Test
    void reportsPermissionDeniedOnSocket() throws Exception {
        assumeTrue(canDropPrivileges(), "needs setpriv");
        try (Engine daemon = Engine.start(firstNamespace, directory.resolve("a"))) {
            DockerSwarmGateway gateway = new DockerSwarmGateway(new EngineClient(daemon.uri()));
            awaitState(daemon, gateway, SwarmState.INACTIVE);
            // Give the socket to another user, and poll as root without the capabilities that override file modes.
            Engine.run("chown", "65534:65534", daemon.socket().toString());
            Engine.run("chmod", "0600", daemon.socket().toString());
            String output = Engine.run(
                    "setpriv",
                    "--bounding-set=-dac_override,-dac_read_search",
                    "--inh-caps=-all",
                    System.getProperty("java.home") + "/bin/java",
                    "-cp",
                    System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                    PollMain.class.getName(),
                    daemon.uri().toString());
            assertThat(output).contains(SwarmState.DOCKER_DOWN + " " + ConnectionFault.PERMISSION_DENIED);
        }
    }

    private static boolean canDropPrivileges() throws InterruptedException {
        try {
            Engine.run("setpriv", "--version");
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Polls Docker once and prints the result. It runs as a separate process with reduced privileges. */
    static final class PollMain {

        private PollMain() {}

        public static void main(String[] arguments) {
            DockerSwarmGateway gateway = new DockerSwarmGateway(new EngineClient(URI.create(arguments[0])));
            SwarmSnapshot snapshot = SwarmClassifier.classify(gateway.observe(), 0);
            System.out.println(snapshot.state() + " " + snapshot.fault() + " " + snapshot.detail());
        }
    }

    private static SwarmSnapshot awaitState(Engine daemon, DockerSwarmGateway gateway, SwarmState state) {
        AtomicReference<SwarmSnapshot> snapshot = new AtomicReference<>();
        await().atMost(Duration.ofSeconds(60))
                .pollInterval(Duration.ofMillis(200))
                .untilAsserted(() -> {
                    assertThat(daemon.isAlive()).as(daemon.log()).isTrue();
                    snapshot.set(SwarmClassifier.classify(gateway.observe(), System.nanoTime()));
                    assertThat(snapshot.get().state())
                            .as(snapshot.get().detail())
                            .isEqualTo(state);
                });
        return snapshot.get();
    }
}
