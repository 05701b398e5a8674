package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.containsString;
import static org.hamcrest.Matchers.equalTo;

import dev.holdfast.lab.shop.FailoverTool;
import dev.holdfast.lab.shop.Machines;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Recreates the ways in which people report that they have lost a database, although no service has moved. */
@EndToEnd
@Tag("soak")
class LostDataSoakTest {
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final String IMAGE = "localhost:9/database";

    @Test
    void warnsAboutVolumeAtWrongPath(Lab lab) {
        SwarmCluster cluster = SwarmCluster.start(lab, 1, 1);
        Dockerd manager = cluster.managers().getFirst();
        Dockerd worker = cluster.workers().getFirst();
        worker.docker("create", "--name=base", Dockerd.IMAGE, "sh");
        worker.docker("commit", "--change=VOLUME /db/data", "base", IMAGE);
        create(manager, "above", "/db/data", "src=above,dst=/db");
        create(manager, "below", "/db/data", "src=below,dst=/db/data/old");
        create(manager, "exact", "/db/data", "src=exact,dst=/db/data");
        create(manager, "elsewhere", "/files", "src=elsewhere,dst=/files");
        create(manager, "subdirectory", "/db/data/uploads", "src=subdirectory,dst=/db/data/uploads");
        create(manager, "intended", "/db/data", "src=intended,dst=/db/data", "dst=/db/data/cache");
        manager.docker(
                "service",
                "create",
                "--detach",
                "--name=built",
                "--replicas=1",
                "--placement-pref=spread=node.id",
                IMAGE,
                "/bin/busybox",
                "sleep",
                "999");
        AgentProcess agent = new Machines(cluster, FailoverTool.HOLDFAST).agent(manager);

        waitFor("the warnings", LIMIT)
                .until(() -> subjects(agent, "volume-misplaced"), equalTo(List.of("above", "below")));
        assertThat(agent.report("status")).contains("mount the volume above at /db/data instead of /db");
        assertThat(agent.report("doctor")).contains("above stores /db/data in an anonymous volume");
        waitFor("the forecast", LIMIT)
                .until(
                        () -> agent.report("whatif", "--lose", "w1"),
                        containsString("built stays down unless another node can pull " + IMAGE + ":latest"));
    }

    private static void create(Dockerd manager, String name, String dataPath, String... mounts) {
        List<String> command = new ArrayList<>(List.of("service", "create", "--detach", "--no-resolve-image"));
        command.addAll(List.of("--name", name, "--constraint=node.hostname==w1"));
        Stream.of(mounts).forEach(mount -> command.add("--mount=type=volume," + mount));
        command.addAll(List.of(
                IMAGE, "sh", "-c", "echo 1 >/db/data/pid; echo 1 >" + dataPath + "/row; /bin/busybox sleep 999"));
        manager.docker(command.toArray(String[]::new));
    }

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void alertsWhenServiceStartsOnNewVolume(Lab lab) {
        SwarmCluster cluster = SwarmCluster.start(lab, 1, 1);
        Dockerd manager = cluster.managers().getFirst();
        Dockerd worker = cluster.workers().getFirst();
        List<AlertReceiver.Message> messages = new CopyOnWriteArrayList<>();
        AlertReceiver.start(cluster.gateway(), lab, messages::add);
        List<String> services = List.of("vault", "restored", "redeployed");
        services.forEach(name -> createStateful(manager, name));
        Machines machines = new Machines(cluster, FailoverTool.HOLDFAST, "--alerts", AlertReceiver.URL);
        AgentProcess agent = machines.agent(manager);
        services.forEach(name -> awaitRunning(worker, name));
        Swarm.update(manager, "vault", LIMIT);
        holdsFor(
                "no alert after an update",
                Duration.ofSeconds(10),
                () -> subjects(agent, "volume-replaced").isEmpty());

        machines.powerOff(List.of(worker));
        waitFor("the node to be removed", LIMIT).until(() -> manager.dockerSucceeds("node", "rm", "w1"));
        manager.docker("service", "rm", "redeployed");
        machines.powerOnWithNewDisk(worker);
        worker.docker("volume", "create", "restored");
        holdsFor("the backup to be restored", Duration.ofSeconds(3), () -> true);
        Swarm.join(manager, worker, "worker");
        createStateful(manager, "redeployed");
        services.forEach(name -> awaitRunning(worker, name));
        machines.install(worker);

        waitFor("the alert", LIMIT)
                .until(() -> messages.stream()
                        .anyMatch(message -> message.critical()
                                && message.title().contains("vault has started with a new, empty volume on w1")));
        messages.forEach(System.out::println);
        assertThat(subjects(agent, "volume-replaced")).containsExactly("vault");
        String command = agent.report("status")
                .lines()
                .filter(line -> line.contains("holdfast.accept-volume"))
                .findFirst()
                .orElseThrow();
        manager.host().exec("sh", "-c", command.replace("sudo ", "DOCKER_HOST=" + manager.url() + " "));
        waitFor("the acknowledgment", LIMIT).until(() -> subjects(agent, "volume-replaced"), equalTo(List.of()));

        manager.docker("service", "scale", "--detach", "vault=0");
        waitFor("the volume to be removed", LIMIT).until(() -> worker.dockerSucceeds("volume", "rm", "vault"));
        manager.docker("service", "scale", "--detach", "vault=1");
        waitFor("the second loss", LIMIT).until(() -> subjects(agent, "volume-replaced"), equalTo(List.of("vault")));
    }

    private static void createStateful(Dockerd manager, String name) {
        Swarm.createWebService(
                manager,
                name,
                List.of("--constraint=node.hostname==w1", "--mount=type=volume,src=" + name + ",dst=/data"));
    }

    private static void awaitRunning(Dockerd engine, String service) {
        waitFor(service, LIMIT)
                .until(() -> !engine.docker("ps", "--quiet", "--filter=name=" + service)
                        .isBlank());
    }

    private static List<String> subjects(AgentProcess agent, String code) {
        return agent.cluster().path("problems").findParents("code").stream()
                .flatMap(problem -> Stream.concat(
                        Stream.of(problem), problem.path("effects").valueStream()))
                .filter(problem -> problem.path("code").asText().equals(code))
                .map(problem -> problem.path("subject").asText())
                .distinct()
                .sorted()
                .toList();
    }

    @Test
    void namesDamagedFileOfDocker(Lab lab) {
        SwarmCluster cluster = SwarmCluster.start(lab, 1, 0);
        Dockerd engine = cluster.managers().getFirst();
        Host host = engine.host();
        new AgentCluster().add(engine, "").terminate();
        // A test host has no systemd journal.
        Path log = host.write("docker.log", "");
        host.exec(
                "chmod",
                "+x",
                host.write("journalctl", "#!/bin/sh\ncat " + log + "\n").toString());
        AgentProcess agent = AgentProcess.start(
                host,
                host.read("holdfast.conf"),
                new AgentProcess.LaunchOptions(
                        List.of(), List.of("PATH=" + host.directory() + ":" + System.getenv("PATH"))));
        agent.awaitSwarmState("HAS_LEADER", LIMIT);

        for (String file : List.of("swarm/worker/tasks.db", "network/files/local-kv.db", "volumes/metadata.db")) {
            Path damaged = engine.data().resolve(file);
            engine.kill();
            host.exec("dd", "if=/dev/zero", "of=" + damaged, "bs=4096", "seek=2", "count=64", "conv=notrunc");
            engine.relaunch(lab);
            engine.process().awaitExit(LIMIT);
            host.write(
                    "docker.log",
                    engine.process().lines().stream().map(LabProcess.Line::text).collect(Collectors.joining("\n")));

            String status = waitFor("the cause", LIMIT)
                    .until(() -> agent.report("status"), containsString(damaged + ".damaged"));
            assertThat(status + agent.report("doctor"))
                    .doesNotContainPattern("(?m)(^|Action:) +sudo systemctl start docker");
            System.out.println(status);
            status.lines()
                    .filter(line -> line.contains("sudo mv"))
                    .forEach(line -> host.exec("sh", "-c", line.replace("sudo ", "")));
            engine.relaunch(lab);
            agent.awaitSwarmState("HAS_LEADER", LIMIT);
        }
    }
}
