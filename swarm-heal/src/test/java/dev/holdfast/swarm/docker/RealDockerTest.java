package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.swarm.api.SwarmAdministration.JoinRequest;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.NetworkAttachment;
import dev.holdfast.swarm.core.cluster.NodeAddresses;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.RecoveryLosses;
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
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the Docker gateways against real daemons in two network namespaces that are joined by a veth pair. The tests
 * require root and {@code dockerd}.
 */
@Tag("e2e")
@Timeout(600)
class RealDockerTest {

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
        assumeTrue(DockerProcess.canRun(), "needs root, dockerd, ip, nsenter and network namespaces");
        removeStale();
        Runtime.getRuntime().addShutdownHook(shutdownHook);
        DockerProcess.run("ip", "netns", "add", firstNamespace);
        DockerProcess.run("ip", "netns", "add", secondNamespace);
        DockerProcess.run(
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
            DockerProcess.run("ip", "-n", host, "addr", "add", address, "dev", "eth0");
            DockerProcess.run("ip", "-n", host, "link", "set", "lo", "up");
            DockerProcess.run("ip", "-n", host, "link", "set", "eth0", "up");
        }
    }

    @AfterEach
    void removeNamespaces() throws InterruptedException {
        Runtime.getRuntime().removeShutdownHook(shutdownHook);
        remove(firstNamespace);
        remove(secondNamespace);
    }

    /** Removes the namespaces that killed test runs have left behind. Each name contains the process ID of its run. */
    private static void removeStale() throws IOException, InterruptedException {
        Pattern name = Pattern.compile("hfsw(\\d+)[ab]");
        for (String line : DockerProcess.run("ip", "netns", "list").lines().toList()) {
            Matcher match = name.matcher(line.strip().replaceAll(" .*", ""));
            if (match.matches()
                    && ProcessHandle.of(Long.parseLong(match.group(1))).isEmpty()) {
                remove(match.group());
            }
        }
    }

    private static void remove(String namespace) throws InterruptedException {
        try {
            DockerProcess.run("ip", "netns", "del", namespace);
        } catch (IOException e) {
            // The namespace was never created, or is already gone.
            assertThat(e).hasMessageContaining("netns");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"present", "replaced", "removed"})
    @Tag("soak")
    void keepsAnonymousVolumesUntilRemovalCommandRuns(String image) throws Exception {
        try (DockerProcess daemon = DockerProcess.start(firstNamespace, directory.resolve("a"))) {
            DockerConnection client = new DockerConnection(daemon.uri());
            awaitState(daemon, new DockerSwarmGateway(client), SwarmState.INACTIVE);
            importBusyboxWithVolume(daemon, "box");
            // The container gets two anonymous volumes: /data from its image, and /cache.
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
            if (!image.equals("present")) {
                // Only the containerd image store drops the image of a running container.
                daemon.docker("kill", "task");
                daemon.docker("rmi", "--force", daemon.docker("inspect", "--format={{.Image}}", "task"));
            }
            if (image.equals("replaced")) {
                importBusyboxWithVolume(daemon, "box");
            }
            DockerApi api = new DockerApi(client, DockerApi.READ_TIMEOUT);
            assertThat(api.get("/containers/task/json", JsonNode.class)
                            .map(task -> ContainerImage.of(task).isMissing(api)))
                    .isEqualTo(new ApiReply.Ok<>(image.equals("removed")));

            assertThat(new DockerServiceGateway(client).keepVolumes("task", "db"))
                    .isInstanceOf(ApiReply.Ok.class);
            daemon.docker("rm", "-fv", "task");
            assertThat(daemon.docker("volume", "ls", "-q")).hasLineCount(2);

            String removal = daemon.docker("ps", "-a", "--format={{.Label \"holdfast.kept\"}}");
            DockerProcess.run("env", "DOCKER_HOST=" + daemon.uri(), "sh", "-c", removal);
            assertThat(daemon.docker("volume", "ls", "-q")).isEmpty();
        }
    }

    /** Follows the steps of a recovery after a power failure, which would otherwise cost a secret and a volume. */
    @Test
    @Tag("soak")
    void keepsTheLastChangeThroughAForceAndTheVolumesOfRemovedContainersThroughARestart() throws Exception {
        Path secret = Files.writeString(directory.resolve("secret"), "value");
        try (DockerProcess first = DockerProcess.start(firstNamespace, directory.resolve("a"));
                DockerProcess second = DockerProcess.start(secondNamespace, directory.resolve("b"))) {
            DockerConnection client = new DockerConnection(first.uri());
            DockerSwarmGateway gateway = new DockerSwarmGateway(client);
            awaitState(first, gateway, SwarmState.INACTIVE);
            awaitState(second, new DockerSwarmGateway(new DockerConnection(second.uri())), SwarmState.INACTIVE);
            importBusyboxWithVolume(first, "box");
            first.docker("swarm", "init", "--advertise-addr=10.99.0.1");
            second.docker(
                    "swarm", "join", "--token=" + first.docker("swarm", "join-token", "-q", "manager"), "10.99.0.1");
            await().atMost(DockerProcess.LIMIT)
                    .untilAsserted(
                            () -> assertThat(first.docker("node", "ls", "--format={{.Status}} {{.ManagerStatus}}"))
                                    .contains("Ready Leader", "Ready Reachable"));

            String[] settings = {"info", "--format={{json .Swarm.Cluster.Spec}}"};
            String settingsBefore = first.docker(settings);
            var administration = new DockerSwarmAdministration(client, gateway);
            ApiReply<Long> version = administration.readSettingsVersion();
            first.docker("secret", "create", "last", secret.toString());
            assertThat(administration.flushRaftLog()).isInstanceOf(ApiReply.Ok.class);
            assertThat(administration.readSettingsVersion())
                    .isInstanceOf(ApiReply.Ok.class)
                    .isNotEqualTo(version);
            assertThat(first.docker(settings)).isEqualTo(settingsBefore);
            first.kill();
            second.kill();

            DockerProcess survivor = DockerProcess.start(firstNamespace, directory.resolve("a"));
            try {
                await().atMost(DockerProcess.LIMIT)
                        .ignoreExceptions()
                        .until(() -> survivor.docker(
                                        "swarm", "init", "--force-new-cluster", "--advertise-addr=10.99.0.1")
                                .contains("Swarm initialized"));
                assertThat(survivor.docker("secret", "ls", "--format={{.Name}}"))
                        .isEqualTo("last");

                survivor.docker(
                        "run -d --rm --name=scratch --network=none --stop-signal=KILL -v named:/named box /busybox sleep 999"
                                .split(" "));
                survivor.docker("exec", "scratch", "/busybox", "touch", "/data/precious");
                DockerServiceGateway services = new DockerServiceGateway(client);
                assertThat(services.listStandaloneContainers().map(RecoveryLosses::deletedByRestart))
                        .isEqualTo(new ApiReply.Ok<>(List.of("scratch")));
                assertThat(services.listStandaloneData())
                        .isEqualTo(new ApiReply.Ok<>(Set.of(SwarmService.dataKey("named"))));
                assertThat(services.keepVolumes("scratch", "scratch")).isInstanceOf(ApiReply.Ok.class);
            } finally {
                survivor.stop();
            }

            DockerProcess restarted = DockerProcess.start(firstNamespace, directory.resolve("a"));
            try {
                awaitState(restarted, gateway, SwarmState.HAS_LEADER);
                assertThat(restarted.docker("ps", "-a", "--format={{.Names}}"))
                        .isEqualTo("holdfast-kept-scratch-scratch");
                assertThat(restarted.docker(
                                "run --rm --network=none --volumes-from=holdfast-kept-scratch-scratch box /busybox ls /data"
                                        .split(" ")))
                        .isEqualTo("precious");
            } finally {
                restarted.stop();
            }
        }
    }

    /** Swarm replaces a task if both its constraints and its registry credentials have changed since it started. */
    @Test
    @Tag("soak")
    void startsNoSecondWriterWhenAChangedPinRestartsAStartFirstService() throws Exception {
        try (DockerProcess daemon = DockerProcess.start(firstNamespace, directory.resolve("a"))) {
            DockerConnection client = new DockerConnection(daemon.uri());
            awaitState(daemon, new DockerSwarmGateway(client), SwarmState.INACTIVE);
            importBusyboxWithVolume(daemon, "localhost:9/box");
            daemon.docker("swarm", "init", "--advertise-addr=10.99.0.1");
            String host = daemon.docker("node", "ls", "--format={{.Hostname}}");
            String create =
                    "service create -d --no-resolve-image --name=db --update-order=start-first --stop-grace-period=2s --mount=src=vol,dst=/v localhost:9/box /busybox sleep 999";
            changeCredentials(daemon, create);
            DockerServiceGateway services = new DockerServiceGateway(client);
            String update = "service update -d --no-resolve-image db";
            awaitContainersOfDb(daemon, 1);

            // As after a reboot, the task starts while the service is pinned.
            assertThat(services.pin("db", host)).isInstanceOf(ApiReply.Ok.class);
            assertThat(services.forceUpdate("db")).isInstanceOf(ApiReply.Ok.class);
            awaitContainersOfDb(daemon, 2);
            changeCredentials(daemon, update);
            assertThat(services.unpin("db")).isInstanceOf(ApiReply.Ok.class);
            awaitContainersOfDb(daemon, 3);

            changeCredentials(daemon, update);
            assertThat(new DockerUserPins(client).addConstraint("db", "node.hostname==" + host, Duration.ofMinutes(1)))
                    .isEqualTo(new ApiReply.Ok<>(new DockerUserPins.Outcome(
                            /* restarted= */ true, /* unfinished= */ false, /* keepsStopFirst= */ false)));
            awaitContainersOfDb(daemon, 4);

            assertThat(services.findSharedVolumes(Instant.now())).isEqualTo(new ApiReply.Ok<>(Map.of()));
            assertThat(daemon.docker(
                            "service",
                            "inspect",
                            "--format={{.Spec.UpdateConfig.Order}} {{.Spec.Labels}} {{.Spec.TaskTemplate.Placement.Constraints}}",
                            "db"))
                    .isEqualTo("start-first map[] [node.hostname==" + host + "]");
            assertThat(services.listServices()
                            .map(listed -> listed.getFirst().mountsAnyOf(Set.of(SwarmService.dataKey("vol")))))
                    .isEqualTo(new ApiReply.Ok<>(true));
        }
    }

    /** Runs a {@code docker service} command with new, made-up registry credentials. */
    private void changeCredentials(DockerProcess daemon, String command) throws Exception {
        Path config = Files.createTempDirectory(directory, "config");
        String auth =
                Base64.getEncoder().encodeToString(("user:" + config.getFileName()).getBytes(StandardCharsets.UTF_8));
        Files.writeString(
                config.resolve("config.json"), "{\"auths\": {\"localhost:9\": {\"auth\": \"" + auth + "\"}}}");
        daemon.docker(("--config=" + config + " " + command.replace(" -d ", " -d --with-registry-auth ")).split(" "));
    }

    /** Waits until the service has had this many containers, and the newest one is running. */
    private static void awaitContainersOfDb(DockerProcess daemon, int count) {
        await().atMost(DockerProcess.LIMIT).untilAsserted(() -> {
            assertThat(daemon.docker("ps", "-a", "--format={{.State}}"))
                    .hasLineCount(count)
                    .startsWith("running");
            assertThat(daemon.docker("service", "ls", "--format={{.Replicas}}")).isEqualTo("1/1");
        });
    }

    /** docker-java's model is wrong about some of these options, and lacks others. */
    @Test
    @Tag("soak")
    void readsObjectsWithUnusualOptionsAndHugeLabels() throws Exception {
        try (DockerProcess daemon = DockerProcess.start(
                firstNamespace, directory.resolve("a"), HUGE_LABEL, "--node-generic-resource=gpu=a")) {
            DockerConnection client = new DockerConnection(daemon.uri());
            DockerSwarmGateway gateway = new DockerSwarmGateway(client);
            awaitState(daemon, gateway, SwarmState.INACTIVE);
            createUnusualObjects(daemon);
            SwarmSnapshot snapshot = awaitState(daemon, gateway, SwarmState.HAS_LEADER);
            String dbServiceId = daemon.docker("service", "inspect", "--format={{.ID}}", "db");
            DockerServiceGateway services = new DockerServiceGateway(client);

            assertReadsServicesAndTasks(services, snapshot);
            assertReadsLocalState(services, dbServiceId);
            assertAdministersSwarm(daemon, client, gateway);
            assertRequeueKeepsRunningTask(daemon, services, dbServiceId);
            DockerApi api = new DockerApi(client, DockerApi.READ_TIMEOUT);
            TaskLister partial = new TaskLister(api, /* longHistory= */ 0);
            assertListsSameTasks(partial, services);
            assertForcedUpdateKeepsLabels(daemon, services, dbServiceId);
            assertListsSameTasks(partial, services);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void startsContainerWithAnAddressFromSwarmAfterItsAttachmentTimedOut(boolean clearedInTime) throws Exception {
        try (DockerProcess daemon = DockerProcess.start(firstNamespace, directory.resolve("a"))) {
            DockerConnection client = new DockerConnection(daemon.uri());
            awaitState(daemon, new DockerSwarmGateway(client), SwarmState.INACTIVE);
            importBusyboxWithVolume(daemon, "localhost:9/box");
            String sleeper = " --stop-signal=KILL --network=net localhost:9/box /busybox sleep 999";
            daemon.docker("swarm", "init", "--advertise-addr=10.99.0.1");
            String node = daemon.docker("node", "ls", "-q");
            daemon.docker("network", "create", "-d", "overlay", "--attachable", "net");
            daemon.docker(("run -d --name=lone --restart=unless-stopped" + sleeper).split(" "));
            daemon.docker("kill", "lone");
            daemon.docker("node", "update", "--availability=drain", node);
            daemon.docker(
                    ("service create -d --no-resolve-image --endpoint-mode=dnsrr --name=db" + sleeper).split(" "));
            DockerServiceGateway services = new DockerServiceGateway(client);
            assertThat(services.start("lone").describe()).contains("attaching to network failed");
            assertThat(services.listStandaloneContainers().describe()).contains("attachTimedOut=true");

            if (clearedInTime) {
                assertThat(services.clearAttachment("lone")).isEqualTo(new ApiReply.Ok<>("done"));
                assertThat(services.listStandaloneContainers().describe())
                        .contains("running=false", "awaitsNetwork=true", "attachTimedOut=false");
            }
            daemon.docker("node", "update", "--availability=active", node);
            await().atMost(DockerProcess.LIMIT)
                    .until(() -> !daemon.docker("ps", "-q", "--filter=name=db").isEmpty());
            String since = daemon.docker("info", "--format={{.SystemTime}}");
            assertThat(services.start("lone")).isEqualTo(new ApiReply.Ok<>("done"));

            String endpoint = "--format={{with .NetworkSettings.Networks.net}}%s{{end}}";
            assertThat(daemon.docker("inspect", endpoint.formatted("{{json .IPAMConfig}}"), "lone"))
                    .contains(daemon.docker("inspect", endpoint.formatted("{{.IPAddress}}"), "lone"));
            String until = daemon.docker("info", "--format={{.SystemTime}}");
            assertThat(daemon.docker(
                            "events",
                            "--since=" + since,
                            "--until=" + until,
                            "--filter=event=restart",
                            "--format={{.Action}}"))
                    .isEqualTo(clearedInTime ? "" : "restart");
        }
    }

    @Test
    @Tag("soak")
    void restoresFixedAddressAndDriverOptionsOrTakesAnotherAddressFromSwarm() throws Exception {
        try (DockerProcess daemon = DockerProcess.start(firstNamespace, directory.resolve("a"))) {
            DockerConnection client = new DockerConnection(daemon.uri());
            DockerSwarmGateway gateway = new DockerSwarmGateway(client);
            awaitState(daemon, gateway, SwarmState.INACTIVE);
            importBusyboxWithVolume(daemon, "box");
            daemon.docker("swarm", "init", "--advertise-addr=10.99.0.1");
            daemon.docker("network", "create", "-d", "overlay", "--attachable", "--subnet=10.7.0.0/24", "net");
            String run = "run -d --stop-signal=KILL --name=%s box /busybox sleep 999";
            daemon.docker(run.formatted("fixed").split(" "));
            daemon.docker("network connect --ip=10.7.0.99 --driver-opt=a=b --alias=front net fixed".split(" "));
            daemon.docker(run.formatted("dynamic --network=net").split(" "));
            var administration = new DockerSwarmAdministration(client, gateway);

            List<NetworkAttachment> saved = ((ApiReply.Ok<NodeSetup>) administration.readNodeSetup())
                    .value()
                    .attachments();
            assertThat(saved).flatMap(NetworkAttachment::fixedAddresses).containsExactly("10.7.0.99");
            NetworkAttachment fixed = saved.getLast();
            String[] endpoint = {"inspect", "--format={{json .NetworkSettings.Networks.net}}", "fixed"};

            daemon.docker("network", "disconnect", "net", "fixed");
            assertThat(administration.attach(fixed)).isInstanceOf(ApiReply.Ok.class);
            assertThat(administration.attach(fixed)).isInstanceOf(ApiReply.Ok.class);
            assertThat(daemon.docker(endpoint)).contains("\"IPAddress\":\"10.7.0.99\"", "{\"a\":\"b\"}", "front");

            daemon.docker("network", "disconnect", "net", "fixed");
            daemon.docker(run.formatted("rival --network=net --ip=10.7.0.99").split(" "));
            assertThat(administration.attach(fixed)).isInstanceOf(ApiReply.Refused.class);
            assertThat(administration.attach(fixed.withoutFixedAddresses())).isInstanceOf(ApiReply.Ok.class);
            // Only an address from Swarm is recorded under IPAMConfig.
            assertThat(daemon.docker(endpoint)).contains("\"IPv4Address\":\"10.7.0.", "{\"a\":\"b\"}");
        }
    }

    private void importBusyboxWithVolume(DockerProcess daemon, String imageName) throws Exception {
        String archive = directory.resolve("busybox.tar").toString();
        DockerProcess.archiveBusybox(archive);
        daemon.docker("import", "--change=VOLUME /data", archive, imageName);
    }

    /**
     * Creates a Swarm with the overlay network "net", the running service "db", the service "shared" with an NFS
     * volume, the job "job" with a local volume, and the standalone container "lone" with the network alias "other".
     */
    private void createUnusualObjects(DockerProcess daemon) throws Exception {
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
        await().atMost(DockerProcess.LIMIT)
                .untilAsserted(() -> assertThat(services.listTasks(List.of()).describe())
                        .containsPattern("state=RUNNING[^]]*onOverlay=true"));

        assertThat(services.listServices().describe())
                .contains(
                        "mode=Job",
                        "protocol=udp, port=53, target=53, ingress=true",
                        "localData=true",
                        "sharedData=true");
        ApiReply<Workload> workload = services.listServices()
                .flatMap(listed -> services.listTasks(listed).map(tasks -> new Workload(listed, tasks, true)));
        assertThat(workload.map(current -> Placements.of(current, snapshot.nodes()))
                        .describe())
                .contains(
                        "node.platform.os=linux",
                        "memoryBytes=8388608",
                        "nodeIds=[" + snapshot.nodeId().orElseThrow());
    }

    /** Compares the two listings at a moment when no task is changing. */
    private static void assertListsSameTasks(TaskLister partial, DockerServiceGateway complete) {
        await().atMost(DockerProcess.LIMIT).until(() -> {
            var before = complete.listTasks(List.of());
            var listed = complete.listServices().flatMap(partial::list);
            boolean isUnchanged = before.equals(complete.listTasks(List.of()));
            if (isUnchanged) {
                assertThat(listed).isInstanceOf(ApiReply.Ok.class).isEqualTo(before);
            }
            return isUnchanged;
        });
    }

    private static void assertReadsLocalState(DockerServiceGateway services, String dbServiceId) {
        await().atMost(DockerProcess.LIMIT)
                .untilAsserted(() -> assertThat(services.listTaskContainers()
                                .map(listed -> listed.stream()
                                        .filter(TaskContainer::hasAnonymousVolume)
                                        .toList())
                                .describe())
                        .contains(dbServiceId));
        assertThat(services.listStandaloneContainers().describe()).contains("lone");
        assertThat(services.inspectDaemon().describe()).containsPattern("runId=Optional.[0-9a-f]{64}");
        assertThat(services.checkStandaloneContainers()).isEmpty();
        assertThat(services.listLoadBalancers(Optional.of("10.99.0.1")).describe())
                .contains(dbServiceId);
    }

    private static void assertAdministersSwarm(
            DockerProcess daemon, DockerConnection client, DockerSwarmGateway gateway) throws Exception {
        var administration = new DockerSwarmAdministration(client, gateway);
        assertThat(administration.readNodeSetup().describe()).contains("lone", "other");
        String[] settings = {"info", "--format={{json .Swarm.Cluster.Spec}}"};
        String beforeSnapshot = daemon.docker(settings);
        assertThat(administration.triggerRaftSnapshot()).isInstanceOf(ApiReply.Ok.class);
        assertThat(daemon.docker(settings)).isEqualTo(beforeSnapshot);
        assertThat(administration.readInventory().describe()).contains("name=db", "name=net");
        assertThat(DockerSwarmGateway.listNodes(new DockerApi(client, DockerApi.READ_TIMEOUT))
                        .describe())
                .contains("leader=true");
    }

    private static void assertRequeueKeepsRunningTask(
            DockerProcess daemon, DockerServiceGateway services, String dbServiceId) throws Exception {
        String[] spec = {"service", "inspect", "--format={{json .Spec}}", "db"};
        String[] tasks = {"service", "ps", "--quiet", "db"};
        String specBefore = daemon.docker(spec);
        String tasksBefore = daemon.docker(tasks);

        assertThat(services.setRequeueConstraint(dbServiceId, true)).isInstanceOf(ApiReply.Ok.class);
        assertThat(daemon.docker(spec)).contains(SwarmService.REQUEUE_CONSTRAINT);
        assertThat(services.setRequeueConstraint(dbServiceId, false)).isInstanceOf(ApiReply.Ok.class);

        assertThat(daemon.docker(spec)).isEqualTo(specBefore);
        assertThat(daemon.docker(tasks)).isEqualTo(tasksBefore);
    }

    private static void assertForcedUpdateKeepsLabels(
            DockerProcess daemon, DockerServiceGateway services, String dbServiceId) throws Exception {
        String[] labels = {"service", "inspect", "--format={{.Spec.Labels}}", "db"};
        String before = daemon.docker(labels);

        assertThat(services.forceUpdate(dbServiceId)).isInstanceOf(ApiReply.Ok.class);

        assertThat(daemon.docker(labels)).isEqualTo(before);
    }

    /** A new CA would change both join tokens, and lock out the absent managers. */
    @Test
    @Tag("soak")
    void keepsRotatedCaAndDataPathPortAcrossForce() throws Exception {
        try (DockerProcess daemon = DockerProcess.start(firstNamespace, directory.resolve("a"))) {
            DockerSwarmGateway gateway = new DockerSwarmGateway(new DockerConnection(daemon.uri()));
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
        try (DockerProcess daemon = DockerProcess.start(firstNamespace, directory.resolve("a"));
                DockerProcess otherDaemon = DockerProcess.start(secondNamespace, directory.resolve("b"))) {
            DockerSwarmGateway gateway = new DockerSwarmGateway(new DockerConnection(daemon.uri()));
            DockerSwarmGateway otherGateway = new DockerSwarmGateway(new DockerConnection(otherDaemon.uri()));
            awaitState(daemon, gateway, SwarmState.INACTIVE);
            awaitState(otherDaemon, otherGateway, SwarmState.INACTIVE);
            // Only the loopback address is local both in the daemon's namespace and in this test's.
            daemon.docker(
                    "swarm",
                    "init",
                    "--advertise-addr=10.99.0.1",
                    "--listen-addr=10.99.0.1",
                    "--data-path-addr=127.0.0.1");
            NodeAddresses original = new NodeAddresses(
                    Optional.of("10.99.0.1:2377"), Optional.of("10.99.0.1:2377"), Optional.of("127.0.0.1"));
            InetAddress advertise = InetAddress.ofLiteral("10.99.0.1");

            assertThat(gateway.forceNewCluster(new ForceRequest(advertise, 2377, Optional.empty())))
                    .isInstanceOf(ApiReply.Ok.class);
            assertThat(gateway.readNodeAddresses()).contains(original);

            otherDaemon.docker("swarm", "init", "--advertise-addr", "10.99.0.2");
            Secret token = new Secret(otherDaemon.docker("swarm", "join-token", "-q", "manager"));

            // The agent may restart between leaving and joining, so the join uses another instance.
            var before = new DockerSwarmAdministration(new DockerConnection(daemon.uri()), gateway);
            var restarted = new DockerSwarmAdministration(new DockerConnection(daemon.uri()), gateway);
            NodeSetup setup = ((ApiReply.Ok<NodeSetup>) before.readNodeSetup()).value();
            assertThat(before.leave()).isInstanceOf(ApiReply.Ok.class);
            assertThat(restarted.join(new JoinRequest(
                            token,
                            List.of(new Endpoint("10.99.0.2", 2377)),
                            advertise,
                            2377,
                            Optional.empty(),
                            setup.addresses())))
                    .isInstanceOf(ApiReply.Ok.class);
            assertThat(gateway.readNodeAddresses()).contains(original);
        }
    }

    @Test
    void reportsPermissionDeniedOnSocket() throws Exception {
        assumeTrue(canDropPrivileges(), "needs setpriv");
        try (DockerProcess daemon = DockerProcess.start(firstNamespace, directory.resolve("a"))) {
            DockerSwarmGateway gateway = new DockerSwarmGateway(new DockerConnection(daemon.uri()));
            awaitState(daemon, gateway, SwarmState.INACTIVE);
            // Give the socket to another user, and poll as root without the capabilities that override file modes.
            DockerProcess.run("chown", "65534:65534", daemon.socket().toString());
            DockerProcess.run("chmod", "0600", daemon.socket().toString());
            String output = DockerProcess.run(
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
            DockerProcess.run("setpriv", "--version");
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    /** Polls Docker once and prints the result. It runs as a separate process with reduced privileges. */
    static final class PollMain {

        private PollMain() {}

        public static void main(String[] arguments) {
            DockerSwarmGateway gateway = new DockerSwarmGateway(new DockerConnection(URI.create(arguments[0])));
            SwarmSnapshot snapshot = SwarmClassifier.classify(gateway.observe(), 0);
            System.out.println(
                    snapshot.state() + " " + snapshot.connectionFault().orElseThrow() + " " + snapshot.detail());
        }
    }

    private static SwarmSnapshot awaitState(DockerProcess daemon, DockerSwarmGateway gateway, SwarmState state) {
        AtomicReference<SwarmSnapshot> snapshot = new AtomicReference<>();
        await().atMost(DockerProcess.LIMIT).pollInterval(Duration.ofMillis(200)).untilAsserted(() -> {
            assertThat(daemon.isAlive()).as(daemon.log()).isTrue();
            snapshot.set(SwarmClassifier.classify(gateway.observe(), System.nanoTime()));
            assertThat(snapshot.get().state()).as(snapshot.get().detail()).isEqualTo(state);
        });
        return snapshot.get();
    }
}
