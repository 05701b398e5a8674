package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import dev.holdfast.lab.SwarmTrial.Setup;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that stateful services stay with their local volumes when the Swarm loses its quorum. */
@EndToEnd
@Tag("swarm-matrix")
@Tag("soak")
class DataTest {
    private static final String ADVICE = "sudo holdfast pin --all";

    @Test
    void serviceWaitsForItsHostUntilDataIsAbandoned(Lab lab) throws Exception {
        SwarmTrial.run("services have their volumes on the lost host", lab, Setup.of(2), trial -> {
            Dockerd survivor = trial.manager(1);
            AgentProcess agent = trial.agent(survivor);
            create(trial, trial.manager(2), List.of("db", "tied", "cache"));
            awaitStatus(agent, ADVICE);
            waitFor("the warning to name it", SwarmTrial.RAFT).until(() -> warnsOf(agent, "tied"));
            String forecast = agent.tryCommand("whatif", "--lose", "m2").out();
            String doctor = agent.tryCommand("doctor").out();
            String init = survivor.host()
                    .exec(
                            "sh",
                            "-c",
                            "DOCKER_HOST=$0 $1/bin/holdfast init --yes --vip 10.77.0.109 --output - 2>&1; true",
                            survivor.url(),
                            System.getProperty("holdfast.home"));
            survivor.docker(
                    "service", "update", "-d", "--no-resolve-image", "--constraint-add", "node.hostname==m2", "tied");
            waitFor("the warning to end", SwarmTrial.RAFT).until(() -> !warnsOf(agent, "tied"));

            loseLeader(trial);
            for (String name : List.of("db", "tied", "cache")) {
                waitFor(name + " to wait for its host", SwarmTrial.REJOIN)
                        .until(() -> survivor.dockerSucceeds("node", "ls")
                                && survivor.docker("service", "ps", name).contains("Pending"));
            }
            assertThat(survivor.docker("volume", "ls", "-q")).isEmpty();
            assertThat(spec(survivor, "tied")).doesNotContain("holdfast");

            String command = "service update --constraint-rm node.hostname==m2 --label-add holdfast.abandon=m2 cache";
            awaitStatus(agent, "cache is down until m2 is available");
            survivor.docker((command + " -d --no-resolve-image").split(" ", -1));
            waitFor("cache to start", SwarmTrial.RAFT).until(() -> runs(survivor, "cache"));

            trial.manager(2).host().link().restore();
            trial.agent(trial.manager(2)).restart();
            trial.cluster().awaitAllManagers(SwarmTrial.REJOIN);
            waitFor("db to run on its original host", SwarmTrial.RAFT).until(() -> runs(trial.manager(2), "db"));
            waitFor("the temporary pin to be removed", SwarmTrial.REJOIN)
                    .until(() -> spec(survivor, "db").matches("(?!.*(holdfast|==m2)).+"));
            assertThat(spec(survivor, "tied")).contains("node.hostname==m2");
            assertThat(survivor.docker("volume", "ls", "-q").lines()).containsExactly("cache");
            assertThat(agent.status().toString()).doesNotContain("data-left-behind");

            Swarm.setAvailability(survivor, "m2", "drain");
            awaitStatus(agent, "The old volume is on m2");
            assertThat(List.of(init, doctor, forecast))
                    .allSatisfy(text -> assertThat(text).contains(ADVICE));
        });
    }

    @Test
    void keepsSurvivorsServicesDespiteAvailableWorker(Lab lab) throws Exception {
        SwarmTrial.run(
                "30 services have their volumes on the survivor",
                lab,
                Setup.of(2).withWorkers(1),
                trial -> {
                    Dockerd survivor = trial.manager(1);
                    AgentProcess agent = trial.agent(survivor);
                    Dockerd worker = trial.cluster().engines().getLast();
                    List<String> names = IntStream.range(10, 40)
                            .mapToObj(number -> "db" + number)
                            .toList();
                    create(trial, survivor, names);
                    Swarm.createWebService(
                            survivor, "replicas", List.of("--mount", "src=own,dst=/data", "--replicas", "3"));
                    awaitStatus(agent, "A recovery could not protect replicas");

                    loseLeader(trial);
                    agent.awaitRefusal("data-at-risk", SwarmTrial.REJOIN);
                    assertThat(agent.tryCommand("status").out()).contains("make replicas global", "holdfast heal now");
                    holdsFor("no forced recovery", SwarmTrial.WATCH, () -> survivor.forceCalls() == 0);

                    List<String> stopped = tasks(survivor);
                    agent.tryCommand(SwarmTrial.REJOIN, "heal", "now", "--yes").orThrow();
                    waitFor("new tasks", SwarmTrial.REJOIN)
                            .until(
                                    () -> tasks(survivor).stream()
                                            .filter(id -> !stopped.contains(id))
                                            .map(task -> task.substring(0, task.indexOf('.')))
                                            .sorted()
                                            .toList(),
                                    equalTo(names));
                    assertThat(tasks(worker)).isEmpty();
                    assertThat(agent.status().toString()).doesNotContainPattern("db\\d+ was moved");
                });
    }

    /**
     * The quorum is lost during the restart delay of a replacement task, which a new leader then starts at once. Until
     * then, the policy is observe, because a temporary pin would prevent the replacement. The service logs the host of
     * each start in a bind mount, which all hosts of the lab share.
     */
    @ParameterizedTest
    @ValueSource(strings = {"m1", "w1"})
    void doesNotCompleteMoveThatBeganBeforeQuorumWasLost(String target, Lab lab, @TempDir Path data) throws Exception {
        SwarmTrial.run(
                "a service is about to move to " + target, lab, Setup.of(3).withWorkers(1), trial -> {
                    Dockerd survivor = trial.manager(1);
                    Dockerd dataHost = trial.manager(2);
                    scheduleOnlyOn(trial, "m2");
                    Swarm.createService(
                            survivor,
                            "db",
                            List.of(
                                    "--hostname",
                                    "{{.Node.Hostname}}",
                                    "--stop-signal",
                                    "KILL",
                                    "--mount",
                                    "src=db,dst=/db",
                                    "--mount",
                                    "type=bind,src=" + Dockerd.pathOf(data) + ",dst=/data"),
                            "sh",
                            "-c",
                            "/bin/busybox hostname >>/data/starts; exec /bin/busybox sleep 100000");
                    waitFor("db to run", SwarmTrial.RAFT).until(() -> runs(dataHost, "db"));
                    scheduleOnlyOn(trial, target);
                    awaitStatus(trial.agent(survivor), ADVICE);

                    trial.managers().forEach(engine -> trial.configure(engine, "heal.policy = observe"));
                    dataHost.host().link().cut();
                    waitFor("a replacement", SwarmTrial.RAFT).until(() -> hasDbTask(survivor, "ready"));
                    trial.manager(3).host().link().cut();
                    trial.agent(survivor).awaitSwarmState("NO_LEADER", SwarmTrial.RAFT);
                    trial.configure(survivor, "");

                    waitFor("db to wait for its host", SwarmTrial.REJOIN).until(() -> hasDbTask(survivor, "pending"));
                    waitFor("the replacement to end", SwarmTrial.REJOIN).until(() -> hasDbTask(survivor, "shutdown"));
                    trial.assertForces(1);
                    assertThat(data.resolve("starts")).hasContent("m2");
                });
    }

    /**
     * If a worker finds the new leader late, Swarm marks it Down and replaces its tasks, although they are still
     * running. Freezing the agent simulates one that cannot react in time, for example because it is restarting Docker.
     */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void startsNoSecondWriterOnWorkerThatSwarmMarkedDown(boolean frozen, Lab lab, @TempDir Path data) throws Exception {
        String name = "a worker finds the recovering manager late" + (frozen ? ", whose agent is frozen" : "");
        SwarmTrial.run(name, lab, Setup.of(2).withWorkers(1), trial -> {
            Dockerd survivor = trial.manager(1);
            AgentProcess agent = trial.agent(survivor);
            Dockerd worker = trial.cluster().engines().getLast();
            createSlowWriter(survivor, "slow", survivor, data);
            createSlowWriter(survivor, "db", worker, data);

            worker.host().exec("ip", "rule", "add", "ipproto", "tcp", "dport", "2377", "prohibit");
            trial.manager(2).host().link().cut();
            waitFor("the snapshot", SwarmTrial.REJOIN)
                    .until(() ->
                            survivor.host().read("state/heal-journal.jsonl").contains("\"action\":\"snapshot\""));
            if (frozen) {
                agent.process().signalAll("STOP");
            }
            waitFor("the worker to be marked Down", SwarmTrial.REJOIN).until(() -> isListedAs(survivor, "w1", "down"));
            worker.host().exec("ip", "rule", "del", "ipproto", "tcp", "dport", "2377", "prohibit");
            waitFor("the worker to be back", SwarmTrial.REJOIN).until(() -> isListedAs(survivor, "w1", "ready"));
            if (frozen) {
                holdsFor("one writer", SwarmTrial.WATCH, () -> tasks(worker).size() <= 1);
                agent.process().signalAll("CONT");
            }

            Path log = data.resolve("db");
            waitFor("a new writer", SwarmTrial.REJOIN)
                    .until(() ->
                            writers(worker, log).size() > 1 && tasks(worker).size() == 1);
            assertThat(writers(worker, log)).doesNotHaveDuplicates();
        });
    }

    /** One client exits on the survivor before the forced recovery, and the other is lost with the database. */
    @Test
    void startsClientsThatUsedUpTheirAttemptsWhileDatabaseWasAway(Lab lab) throws Exception {
        SwarmTrial.run("clients run out of attempts without their database", lab, Setup.of(2), trial -> {
            Dockerd survivor = trial.manager(1);
            Dockerd dataHost = trial.manager(2);
            scheduleOnlyOn(trial, "m2");
            Swarm.createWebService(
                    survivor, "db", List.of("--network=backend", "--endpoint-mode=dnsrr", "--mount=src=db,dst=/data"));
            waitFor("db to run", SwarmTrial.RAFT).until(() -> runs(dataHost, "db"));
            for (Dockerd home : List.of(dataHost, survivor)) {
                scheduleOnlyOn(trial, home.host().name());
                Swarm.createService(
                        survivor,
                        "client-" + home.host().name(),
                        List.of("--network=backend", "--restart-max-attempts=3", "--stop-signal=KILL"),
                        "sh",
                        "-c",
                        "while /bin/busybox ping -c 1 -W 3 db; do /bin/busybox sleep 1; done; exit 1");
                waitFor("the client to run", SwarmTrial.RAFT).until(() -> runs(home, "client"));
            }
            Swarm.setAvailability(survivor, "m2", "active");
            awaitStatus(trial.agent(survivor), ADVICE);

            loseLeader(trial);
            waitFor("the restart of Docker", SwarmTrial.REJOIN)
                    .until(() -> survivor.disruptiveActions().size() > 1);
            waitFor("Swarm to stop restarting both clients while db waits", SwarmTrial.REJOIN)
                    .until(() -> hasDbTask(survivor, "pending")
                            && clientStates(survivor).isEmpty());

            dataHost.host().link().restore();
            trial.agent(dataHost).restart();
            List<String> running = List.of("running", "running");
            waitFor("both clients", SwarmTrial.REJOIN).until(() -> clientStates(survivor), equalTo(running));
            holdsFor(
                    "both clients",
                    SwarmTrial.WATCH,
                    () -> clientStates(survivor).equals(running));
        });
    }

    /** Returns the states of the clients' tasks that Swarm has not shut down. */
    private static List<String> clientStates(Dockerd manager) {
        return manager.awaitGet("/tasks")
                .valueStream()
                .filter(task -> task.at("/Spec/RestartPolicy/MaxAttempts").asInt() > 0)
                .filter(task -> !task.path("DesiredState").asText().equals("shutdown"))
                .map(task -> task.at("/Status/State").asText())
                .toList();
    }

    /** Starts a service that ignores SIGTERM for a minute, and keeps appending its container's id to a file. */
    private static void createSlowWriter(Dockerd manager, String name, Dockerd home, Path data) {
        Swarm.createService(
                manager,
                name,
                List.of(
                        "--constraint",
                        "node.hostname==" + home.host().name(),
                        "--stop-grace-period",
                        "1m",
                        "--mount",
                        "src=" + name + ",dst=/db",
                        "--mount",
                        "type=bind,src=" + Dockerd.pathOf(data) + ",dst=/data"),
                "sh",
                "-c",
                "while :; do /bin/busybox hostname >>/data/" + name + "; /bin/busybox sleep 1; done");
        waitFor(name + " to run", SwarmTrial.RAFT).until(() -> runs(home, name));
    }

    /** Returns the containers in the order in which they took turns to write. */
    private static List<String> writers(Dockerd engine, Path log) {
        return engine.host().exec("uniq", log.toString()).lines().toList();
    }

    private static boolean isListedAs(Dockerd manager, String node, String state) {
        return manager.get("/nodes/" + node).at("/Status/State").asText().equals(state);
    }

    private static boolean hasDbTask(Dockerd manager, String state) {
        return manager.get("/tasks")
                .valueStream()
                .filter(task ->
                        task.at("/Spec/ContainerSpec/Mounts/0/Source").asText().equals("db"))
                .anyMatch(task -> task.at("/Status/State").asText().equals(state));
    }

    private static void scheduleOnlyOn(SwarmTrial trial, String host) {
        for (Dockerd engine : trial.cluster().engines()) {
            String name = engine.host().name();
            Swarm.setAvailability(trial.manager(1), name, name.equals(host) ? "active" : "pause");
        }
    }

    private static List<String> tasks(Dockerd engine) {
        return engine.docker("ps", "--format", "{{.Names}}")
                .lines()
                .filter(name -> name.startsWith("db"))
                .toList();
    }

    /** Starts services with a volume each on one host, without a constraint. */
    private static void create(SwarmTrial trial, Dockerd home, List<String> names) {
        Dockerd manager = trial.manager(1);
        List<Dockerd> others = trial.cluster().engines().stream()
                .filter(engine -> !engine.equals(home))
                .toList();
        others.forEach(other -> Swarm.setAvailability(manager, other.host().name(), "pause"));
        names.forEach(name -> Swarm.createWebService(manager, name, List.of("--mount", "src=" + name + ",dst=/data")));
        names.forEach(name -> waitFor(name + " to run", SwarmTrial.RAFT).until(() -> runs(home, name)));
        others.forEach(other -> Swarm.setAvailability(manager, other.host().name(), "active"));
    }

    /** Cuts off m2. The survivor's agent is stopped meanwhile, so that it only knows what it has persisted. */
    private static void loseLeader(SwarmTrial trial) {
        AgentProcess agent = trial.agent(trial.manager(1));
        trial.agent(trial.manager(2)).close();
        agent.terminate();
        trial.manager(2).host().link().cut();
        waitFor("the leader to be gone", SwarmTrial.REJOIN)
                .until(() -> !trial.manager(1).dockerSucceeds("node", "ls"));
        agent.restart();
    }

    /** Returns false while Docker is restarting, which is part of a recovery. */
    private static boolean runs(Dockerd engine, String service) {
        return engine.get("/containers/json")
                .valueStream()
                .anyMatch(container -> container.at("/Names/0").asText().startsWith("/" + service));
    }

    private static String spec(Dockerd manager, String service) {
        return manager.awaitGet("/services/" + service).path("Spec").toString();
    }

    private static boolean warnsOf(AgentProcess agent, String service) {
        return agent.status().path("problems").findValuesAsText("detail").stream()
                .anyMatch(detail -> detail.contains(service));
    }

    private static void awaitStatus(AgentProcess agent, String text) {
        waitFor("the status to say " + text, SwarmTrial.RAFT)
                .until(() -> agent.tryCommand("status").out().contains(text));
    }
}
