package dev.holdfast.lab;

import static dev.holdfast.lab.ContainerImage.on;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.notNullValue;

import dev.holdfast.lab.shop.Machines;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Tests the restart of Docker that ends a recovery, and the host's files that a recovery depends on, in each of the
 * three ways to install Holdfast. Only the surviving one of two managers runs an agent.
 */
@EndToEnd
@Tag("soak")
@Execution(ExecutionMode.CONCURRENT)
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class DockerRestartTest {
    private static final Duration LONG = Duration.ofMinutes(4);
    private static final String MISTYPED = "{ \"log-driver\": \"json-file\", \"log-opt\": { \"max-size\": \"10m\" } }";
    private static final String VALID = MISTYPED.replace("log-opt", "log-opts");
    private static final String WOULD_NOT_START = "Docker on b would not start again";

    private final List<AlertReceiver.Message> messages = new CopyOnWriteArrayList<>();

    @Test
    void readmeContainerWaitsForValidSettings(Lab lab) throws IOException {
        SwarmCluster cluster = startSwarm(lab);
        Dockerd survivor = cluster.engines().getLast();
        startReadmeContainer(survivor);

        awaitRaftIndex(survivor, "state");
        recoverWithInvalidSettings(cluster, words -> inContainer(survivor, words));
    }

    @Test
    void composeContainerWaitsForValidSettings(Lab lab) throws IOException {
        SwarmCluster cluster = startSwarm(lab);
        Dockerd survivor = cluster.engines().getLast();
        startComposeContainer(survivor, UnaryOperator.identity());

        awaitRaftIndex(survivor, "host/var/lib/holdfast");
        recoverWithInvalidSettings(cluster, words -> inContainer(survivor, words));
    }

    @Test
    void containerWithoutSwarmDirectoryWarnsButStillRecovers(Lab lab) throws IOException {
        SwarmCluster cluster = startSwarm(lab);
        Dockerd survivor = cluster.engines().getLast();
        startComposeContainer(survivor, file -> file.replaceFirst(".*/swarm:ro\n", ""));

        waitFor("the warning", LONG)
                .until(() -> inContainer(survivor, "status").contains("cannot read the Swarm's state"));
        loseQuorum(cluster, words -> inContainer(survivor, words));
        assertThat(inContainer(survivor, "heal now --yes")).endsWith("exit status 0");
        awaitMessage("b recovered the Swarm");
    }

    @Test
    void packageWaitsForValidSettings(Lab lab) throws IOException {
        SwarmCluster cluster = startSwarm(lab);
        Dockerd survivor = cluster.engines().getLast();
        new AgentCluster("--alerts", AlertReceiver.URL, "--policy", "manual").add(survivor, "");

        awaitRaftIndex(survivor, "state");
        recoverWithInvalidSettings(cluster, words -> Machines.holdfast(survivor.host(), words));
    }

    @Test
    void healNowInContainerSucceedsBeforeDockerRestarts(Lab lab) throws IOException {
        SwarmCluster cluster = startSwarm(lab);
        Dockerd survivor = cluster.engines().getLast();
        startReadmeContainer(survivor);
        waitFor("the agent", LONG).until(() -> survivor.host().holds(AgentCluster.VIP));
        long daemon = survivor.pid();
        loseQuorum(cluster, words -> inContainer(survivor, words));

        assertThat(inContainer(survivor, "heal now --yes")).endsWith("""
                b is now the Swarm's leader. To complete the recovery, Holdfast is about to restart Docker, which \
                also restarts Holdfast's container. To follow the progress, run: sudo docker exec -it holdfast \
                holdfast status
                exit status 0""");

        awaitMessage("b has recovered the Swarm");
        assertThat(survivor.pid()).isNotEqualTo(daemon);
    }

    private void recoverWithInvalidSettings(SwarmCluster cluster, UnaryOperator<String> holdfast) throws IOException {
        Dockerd survivor = cluster.engines().getLast();
        long daemon = survivor.pid();
        Path settings = Path.of("/proc/" + daemon + "/root/etc/docker/daemon.json");
        Files.writeString(settings, VALID);
        assertThat(holdfast.apply("doctor")).doesNotContain(WOULD_NOT_START, "cannot read");

        Files.writeString(settings, "{ \"log-opts\": { \"max-sze\": \"10m\" } }");
        assertThat(holdfast.apply("doctor")).contains(WOULD_NOT_START, "unknown log opt 'max-sze'");

        Files.writeString(settings, "{ \"bip\": \"172.30.0.1\" }");
        waitFor("the status to report it", LONG)
                .until(() -> holdfast.apply("status").contains("bip must be"));
        assertThat(holdfast.apply("doctor")).containsOnlyOnce(WOULD_NOT_START);
        boolean canValidate =
                !survivor.awaitGet("/version").path("Version").asText().startsWith("20.");
        if (canValidate) {
            // The lab starts Docker with --debug, and a setting must not be both a flag and in the file.
            Files.writeString(settings, "{ \"debug\": true, \"live-restore\": true }");
            assertThat(holdfast.apply("doctor")).contains(WOULD_NOT_START, "both as a flag", "live-restore");
        }
        Files.writeString(settings, canValidate ? MISTYPED : "{ \"log-driver\": \"json-file\", }");
        String cause = canValidate ? "don't match any configuration option" : "is not valid JSON";
        assertThat(holdfast.apply("doctor")).contains(WOULD_NOT_START, cause);

        loseQuorum(cluster, holdfast);
        assertThat(holdfast.apply("heal now --yes")).contains("b is now the Swarm's leader", cause);
        AlertReceiver.Message alert = awaitMessage(cause);
        assertThat(alert.critical()).isTrue();
        assertThat(alert.text()).doesNotContain("systemctl restart docker");
        awaitWebService(survivor);
        assertThat(survivor.pid()).isEqualTo(daemon);

        Files.writeString(settings, VALID);
        awaitMessage("b has recovered the Swarm");
        assertThat(survivor.pid()).isNotEqualTo(daemon);
        awaitWebService(survivor);
        assertThat(survivor.docker("ps", "--all", "--no-trunc")).doesNotContain("--validate");
    }

    private SwarmCluster startSwarm(Lab lab) {
        SwarmCluster cluster = SwarmCluster.empty(lab, List.of("a", "b"), List.of());
        AlertReceiver.start(cluster.gateway(), lab, message -> {
            System.out.println(message);
            messages.add(message);
        });
        Dockerd survivor = cluster.engines().getLast();
        // Engines can share a root file system, so this one needs a directory of its own for its settings.
        survivor.host()
                .exec(
                        "nsenter",
                        "--mount",
                        "--pid",
                        "--target=" + survivor.pid(),
                        "sh",
                        "-c",
                        "mkdir -p /etc/docker && mount -t tmpfs tmpfs /etc/docker");
        Swarm.createWebService(survivor, "web", Swarm.AT_PORT_80_OF_EACH_HOST);
        return cluster;
    }

    private static void startReadmeContainer(Dockerd engine) throws IOException {
        ContainerImage.load(engine);
        ContainerImage.provideSystemctl(engine);
        on(engine, ContainerImage.readmeLine(engine).replace("--env-file", "-e HOLDFAST_POLICY=manual --env-file"));
    }

    private static void startComposeContainer(Dockerd engine, UnaryOperator<String> editFile) throws IOException {
        ContainerImage.installCompose(engine);
        ContainerImage.provideSystemctl(engine);
        engine.host().write("compose.yaml", editFile.apply(engine.host().read("compose.yaml")));
        engine.host().write(".env", """
                HOLDFAST_VIP=%s
                HOLDFAST_TOKEN=%s
                HOLDFAST_ALERTS=%s
                HOLDFAST_POLICY=manual
                """.formatted(AgentCluster.VIP, ContainerImage.TOKEN, AlertReceiver.URL));
        on(engine, "docker-compose up -d");
    }

    private static String inContainer(Dockerd engine, String words) {
        String output = on(engine, "set +e; docker exec holdfast holdfast " + words + " 2>&1; echo exit status $?");
        System.out.println(output);
        return output;
    }

    /** Waits until the agent has saved the end of Docker's Raft log, by which it would detect a restored backup. */
    private static void awaitRaftIndex(Dockerd engine, String stateDirectory) {
        waitFor("the VIP", LONG).until(() -> engine.host().holds(AgentCluster.VIP));
        waitFor("the index of the Raft log", LONG)
                .until(() -> !engine.host()
                        .exec("sh", "-c", "grep -rls '\"lastLogIndex\":[1-9]' " + stateDirectory + "; true")
                        .isBlank());
    }

    private static void loseQuorum(SwarmCluster cluster, UnaryOperator<String> holdfast) {
        Dockerd lost = cluster.engines().getFirst();
        Dockerd survivor = cluster.engines().getLast();
        lost.host().link().cut();
        lost.kill();
        waitFor("the loss of the quorum", LONG)
                .until(() -> survivor.get("/info").at("/Swarm/Error").asText().contains("does not have a leader"));
        waitFor("a possible recovery", LONG)
                .until(() -> holdfast.apply("heal now").contains("was not confirmed"));
    }

    private AlertReceiver.Message awaitMessage(String text) {
        return waitFor("a notification with \"" + text + "\"", LONG)
                .until(
                        () -> messages.stream()
                                .filter(message -> message.toString().contains(text))
                                .findFirst()
                                .orElse(null),
                        notNullValue());
    }

    private static void awaitWebService(Dockerd engine) {
        waitFor("the service", LONG)
                .until(() -> engine.get("/containers/json").toString().contains("/web."));
    }
}
