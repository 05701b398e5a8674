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

/** The adapter and the healer against real engines, in two network namespaces joined by a cable. Needs root and dockerd. */
@Timeout(240)
class RealEngineTest {

    private final String left = "hfsw" + ProcessHandle.current().pid() + "a";
    private final String right = "hfsw" + ProcessHandle.current().pid() + "b";

    private final Thread atExit = new Thread(() -> {
        try {
            remove(left);
            remove(right);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    });

    @TempDir
    Path directory;

    @BeforeEach
    void makeHosts() throws Exception {
        assumeTrue(Engine.canRun(), "needs root, dockerd, ip, nsenter and network namespaces");
        removeStale();
        Runtime.getRuntime().addShutdownHook(atExit);
        Engine.run("ip", "netns", "add", left);
        Engine.run("ip", "netns", "add", right);
        Engine.run("ip", "-n", left, "link", "add", "eth0", "type", "veth", "peer", "name", "eth0", "netns", right);
        for (String host : List.of(left, right)) {
            Engine.run(
                    "ip",
                    "-n",
                    host,
                    "addr",
                    "add",
                    host.equals(left) ? "10.99.0.1/24" : "10.99.0.2/24",
                    "dev",
                    "eth0");
            Engine.run("ip", "-n", host, "link", "set", "lo", "up");
            Engine.run("ip", "-n", host, "link", "set", "eth0", "up");
        }
    }

    @AfterEach
    void removeHosts() throws InterruptedException {
        Runtime.getRuntime().removeShutdownHook(atExit);
        remove(left);
        remove(right);
    }

    /** What runs that were killed have left. */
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
            // It was never made, or is gone already.
            assertThat(e).hasMessageContaining("netns");
        }
    }

    @Test
    @Tag("soak")
    void keepsTheUnnamedVolumesOfAnImageAndOfAMountUntilTheKeeperIsRemoved() throws Exception {
        try (Engine engine = Engine.start(left, directory.resolve("a"))) {
            EngineClient client = new EngineClient(engine.uri());
            awaitState(engine, new DockerSwarmGateway(client), SwarmState.INACTIVE, new AtomicReference<>());
            String image = directory.resolve("busybox.tar").toString();
            Engine.run("tar", "-C", "/bin", "-cf", image, "busybox");
            engine.docker("import", "--change=VOLUME /data", image, "box");
            engine.docker(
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
            engine.docker("rm", "-fv", "task");
            assertThat(engine.docker("volume", "ls", "-q")).hasLineCount(2);

            String removal = engine.docker("ps", "-a", "--format={{.Label \"holdfast.kept\"}}");
            Engine.run("env", "DOCKER_HOST=" + engine.uri(), "sh", "-c", removal);
            assertThat(engine.docker("volume", "ls", "-q")).isEmpty();
        }
    }

    /** docker-java's model is wrong about some of these options, and lacks others. */
    @Test
    @Tag("soak")
    void unusualOptionsAndHugeLabelsAreRead() throws Exception {
        String huge = "--label=" + "n".repeat(60_000) + "=" + "v".repeat(60_000);
        try (Engine engine = Engine.start(left, directory.resolve("a"), huge, "--node-generic-resource=gpu=a")) {
            EngineClient client = new EngineClient(engine.uri());
            DockerSwarmGateway gateway = new DockerSwarmGateway(client);
            AtomicReference<SwarmSnapshot> seen = new AtomicReference<>();
            awaitState(engine, gateway, SwarmState.INACTIVE, seen);
            String image = directory.resolve("busybox.tar").toString();
            Engine.run("tar", "-C", "/bin", "-cf", image, "busybox");
            engine.docker("import", "--change=VOLUME /data", image, "localhost:9/box");
            String box = " localhost:9/box /busybox sleep 999";
            String create = "service create -d --no-resolve-image --stop-signal=KILL ";
            for (String command : List.of(
                    "swarm init --advertise-addr=10.99.0.1 ",
                    "network create -d overlay --attachable --subnet=10.7.0.0/24 net",
                    create
                            + "--name=db --group=29 --generic-resource=gpu=1 --reserve-memory=8M --network=net -p 53:53/udp"
                            + " --constraint=node.platform.os==linux --mount=type=tmpfs,dst=/t,tmpfs-size=5G"
                            + " --container-label=tier=db " + huge + box,
                    "volume create -o type=nfs -o device=:/export -o o=addr=127.0.0.1 nas",
                    create + "--name=shared --replicas=0 --mount=src=nas,dst=/v" + box,
                    create + "--name=job --mode=replicated-job --mount=src=v,dst=/v" + box,
                    "run -d --stop-signal=KILL --name=lone --restart=always --network=net --network-alias=other"
                            + " --cap-add=CAP_CHOWN -v web:/w:ro,nocopy --log-driver=local " + huge + box)) {
                engine.docker(command.split(" "));
            }
            awaitState(engine, gateway, SwarmState.HAS_LEADER, seen);
            String node = seen.get().nodeId();
            String db = engine.docker("service", "inspect", "--format={{.ID}}", "db");
            DockerServiceGateway services = new DockerServiceGateway(client);
            await().atMost(Duration.ofSeconds(60))
                    .untilAsserted(
                            () -> assertThat(services.tasks().text()).containsPattern("state=running[^]]*=10.7.0."));

            assertThat(services.services().text())
                    .contains(
                            "replicas=" + SwarmService.JOB,
                            "protocol=udp, port=53, ingress=true",
                            "localData=true",
                            "sharedData=true");
            assertThat(services.services()
                            .then(all -> services.tasks()
                                    .map(tasks -> Placements.of(
                                            new Workload(all, tasks, true),
                                            seen.get().nodes())))
                            .text())
                    .contains("node.platform.os=linux", "memoryBytes=8388608", "nodeIds=[" + node);

            await().untilAsserted(() -> assertThat(services.containers()
                            .map(all -> all.stream()
                                    .filter(TaskContainer::unnamedVolume)
                                    .toList())
                            .text())
                    .contains(db));
            assertThat(services.standalone().text()).contains("lone");
            assertThat(services.daemon().text()).containsPattern("runId=[0-9a-f]{64}");
            assertThat(services.checkStandalone()).isEmpty();
            assertThat(services.loadBalancers("10.99.0.1").text()).contains(db);
            var administration = new DockerSwarmAdministration(client, gateway);
            assertThat(administration.setup().text()).contains("lone", "other");
            String[] settings = {"info", "--format={{json .Swarm.Cluster.Spec}}"};
            String beforeSnapshot = engine.docker(settings);
            assertThat(administration.snapshot()).isInstanceOf(ApiReply.Ok.class);
            assertThat(engine.docker(settings)).isEqualTo(beforeSnapshot);
            assertThat(administration.inventory().text()).contains("name=db", "name=net");
            assertThat(DockerSwarmGateway.nodes(
                                    new DockerApi(client, DockerApi.READ_TIMEOUT), DockerApi.filter("role", "manager"))
                            .text())
                    .contains("leader=true");
            String[] labels = {"service", "inspect", "--format={{.Spec.Labels}}", "db"};
            String before = engine.docker(labels);

            assertThat(services.refresh(db)).isInstanceOf(ApiReply.Ok.class);

            assertThat(engine.docker(labels)).isEqualTo(before);
        }
    }

    /** A new CA would change both join tokens, and lock out the managers that are away. */
    @Test
    @Tag("soak")
    void aForceKeepsARotatedCaAndTheDataPathPort() throws Exception {
        try (Engine engine = Engine.start(left, directory.resolve("a"))) {
            DockerSwarmGateway gateway = new DockerSwarmGateway(new EngineClient(engine.uri()));
            AtomicReference<SwarmSnapshot> seen = new AtomicReference<>();
            awaitState(engine, gateway, SwarmState.INACTIVE, seen);
            engine.docker("swarm", "init", "--advertise-addr=10.99.0.1", "--data-path-port=7777");
            engine.docker("swarm", "ca", "--rotate", "--quiet");
            awaitState(engine, gateway, SwarmState.HAS_LEADER, seen);
            String[] settings = {
                "info",
                "--format",
                "{{with .Swarm.Cluster}}{{.DataPathPort}} {{.RootRotationInProgress}} {{.TLSInfo.TrustRoot}}{{end}}"
            };
            String before = engine.docker(settings);

            ForceRequest request = new ForceRequest(
                    InetAddress.ofLiteral("10.99.0.1"), 2377, seen.get().cluster());
            assertThat(gateway.forceNewCluster(request)).isInstanceOf(ApiReply.Ok.class);

            assertThat(engine.docker(settings)).startsWith("7777 false").isEqualTo(before);
        }
    }

    @Test
    @Tag("soak")
    void aNodeKeepsItsAddressesThroughAForceAndARejoin() throws Exception {
        try (Engine engine = Engine.start(left, directory.resolve("a"));
                Engine other = Engine.start(right, directory.resolve("b"))) {
            DockerSwarmGateway gateway = new DockerSwarmGateway(new EngineClient(engine.uri()));
            DockerSwarmGateway others = new DockerSwarmGateway(new EngineClient(other.uri()));
            awaitState(engine, gateway, SwarmState.INACTIVE, new AtomicReference<>());
            awaitState(other, others, SwarmState.INACTIVE, new AtomicReference<>());
            // Only the loopback address is local both for the engine and for this test.
            engine.docker(
                    "swarm",
                    "init",
                    "--advertise-addr=10.99.0.1",
                    "--listen-addr=10.99.0.1",
                    "--data-path-addr=127.0.0.1");
            NodeAddresses given = new NodeAddresses("10.99.0.1:2377", "10.99.0.1:2377", "127.0.0.1");
            InetAddress own = InetAddress.ofLiteral("10.99.0.1");

            assertThat(gateway.forceNewCluster(new ForceRequest(own, 2377, null)))
                    .isInstanceOf(ApiReply.Ok.class);
            assertThat(gateway.nodeAddresses()).contains(given);

            other.docker("swarm", "init", "--advertise-addr", "10.99.0.2");
            Secret token = new Secret(other.docker("swarm", "join-token", "-q", "manager"));

            var before = new DockerSwarmAdministration(new EngineClient(engine.uri()), gateway);
            var restarted = new DockerSwarmAdministration(new EngineClient(engine.uri()), gateway);
            NodeSetup setup = ((ApiReply.Ok<NodeSetup>) before.setup()).value();
            assertThat(before.leave()).isInstanceOf(ApiReply.Ok.class);
            assertThat(restarted.join(new JoinRequest(
                            token, List.of(new Endpoint("10.99.0.2", 2377)), own, 2377, null, setup.addresses())))
                    .isInstanceOf(ApiReply.Ok.class);
            assertThat(gateway.nodeAddresses()).contains(given);
        }
    }

    @Test
    void aSocketThatMayNotBeUsedIsNamed() throws Exception {
        assumeTrue(canDropPrivileges(), "needs setpriv");
        try (Engine engine = Engine.start(left, directory.resolve("a"))) {
            DockerSwarmGateway gateway = new DockerSwarmGateway(new EngineClient(engine.uri()));
            awaitState(engine, gateway, SwarmState.INACTIVE, new AtomicReference<>());
            // Root without the right to pass over file modes, at a socket of another owner.
            Engine.run("chown", "65534:65534", engine.socket().toString());
            Engine.run("chmod", "0600", engine.socket().toString());
            String seen = Engine.run(
                    "setpriv",
                    "--bounding-set=-dac_override,-dac_read_search",
                    "--inh-caps=-all",
                    System.getProperty("java.home") + "/bin/java",
                    "-cp",
                    System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                    Poll.class.getName(),
                    engine.uri().toString());
            assertThat(seen).contains(SwarmState.DOCKER_DOWN + " " + ConnectionFault.PERMISSION_DENIED);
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

    /** Looks once from a process of its own. */
    static final class Poll {

        private Poll() {}

        public static void main(String[] arguments) {
            DockerSwarmGateway gateway = new DockerSwarmGateway(new EngineClient(URI.create(arguments[0])));
            SwarmSnapshot seen = SwarmClassifier.classify(gateway.observe(), 0);
            System.out.println(seen.state() + " " + seen.fault() + " " + seen.detail());
        }
    }

    private static void awaitState(
            Engine engine, DockerSwarmGateway gateway, SwarmState state, AtomicReference<SwarmSnapshot> seen) {
        await().atMost(Duration.ofSeconds(60))
                .pollInterval(Duration.ofMillis(200))
                .untilAsserted(() -> {
                    assertThat(engine.isAlive()).as(engine.log()).isTrue();
                    seen.set(SwarmClassifier.classify(gateway.observe(), System.nanoTime()));
                    assertThat(seen.get().state()).as(seen.get().detail()).isEqualTo(state);
                });
    }
}
