package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;
import static org.hamcrest.Matchers.notNullValue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.lab.SwarmTrial.Setup;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests each repair on real Docker daemons: a service becomes unreachable, the agent repairs it, and the service
 * responds again.
 */
@EndToEnd
@Tag("soak")
@Tag("swarm-matrix")
@Order(3)
class RepairsTest {
    static final Duration REPAIR = Duration.ofMinutes(4);

    /**
     * When the worker started, it only knew the manager that is now lost, and it does not look for gossip peers
     * elsewhere.
     */
    @Test
    void drainsAndRestartsWorkerThatNeverKnewSurvivor(Lab lab) throws Exception {
        SwarmTrial.run(
                "a worker never knew the survivor",
                lab,
                Setup.of(1).withWorkers(2).withClient(),
                trial -> {
                    Dockerd first = trial.manager(1);
                    Dockerd survivor = trial.cluster().workers().getFirst();
                    Dockerd worker = trial.cluster().workers().getLast();
                    first.docker("node", "promote", survivor.host().name());
                    AgentProcess agent = trial.agent(survivor);
                    agent.awaitSwarmState("HAS_LEADER", SwarmTrial.RAFT);
                    waitFor("two managers", SwarmTrial.RAFT).until(() -> SwarmCluster.reachableManagers(survivor) == 2);
                    Swarm.setAvailability(survivor, "m1", "pause");
                    Swarm.setAvailability(survivor, "w1", "pause");
                    Swarm.createWebService(
                            survivor, "db", List.of("--mount=src=db,dst=/data", "--restart-condition=on-failure"));
                    String before = awaitAnother(worker, "db", "");
                    Swarm.setAvailability(survivor, "w1", "active");
                    trial.agent(first).close();
                    first.kill();
                    trial.agent(worker).process().awaitLine("Holdfast is restarting Docker", REPAIR);
                    awaitAnother(worker, "db", before);
                    waitFor("missing answers", SwarmTrial.REJOIN)
                            .until(
                                    () -> ServiceClient.unanswered(
                                            trial.cluster(), trial.cluster().workers()),
                                    equalTo(List.of()));
                    assertThat(worker.disruptiveActions()).hasSize(1);
                    assertThat(survivor.docker("volume", "ls", "--quiet")).isEmpty();
                });
    }

    static int gossipPeers(Dockerd engine) {
        return engine.get("/networks/ingress").path("Peers").size();
    }

    /**
     * Two lost hosts return while the recovering manager is off. When it is back, Raft merges but the gossip stays
     * split.
     */
    @Test
    void joinsSplitOverlayNetworkByRestart(Lab lab) throws Exception {
        SwarmTrial.run(
                "the overlay network splits after a power cycle",
                lab,
                Setup.of(3).withClient(),
                trial -> {
                    Dockerd recoveringManager = trial.manager(1);
                    List<Dockerd> lost = trial.managersExcept(List.of(recoveringManager));
                    trial.managers().forEach(engine -> awaitChecked(trial, engine));
                    for (Dockerd engine : lost) {
                        trial.agent(engine).close();
                        engine.kill();
                    }
                    QuorumLoss.awaitRecovery(trial, recoveringManager, Instant.now());
                    trial.agent(recoveringManager).terminate();
                    recoveringManager.stop();
                    trial.powerOn(lost);
                    SwarmCluster.awaitLeader(lost, SwarmTrial.REJOIN);
                    waitFor("missing answers", SwarmTrial.REJOIN)
                            .until(() -> ServiceClient.unanswered(trial.cluster(), lost), equalTo(List.of()));
                    trial.powerOn(List.of(recoveringManager));
                    trial.assertRecovered(Instant.now());

                    Instant start = Instant.now();
                    waitFor("missing answers", REPAIR).until(() -> unanswered(trial), equalTo(List.of()));
                    trial.took("restart-docker", start);
                });
    }

    @Test
    void removesOnlyLeftoverVxlanLink(Lab lab) throws Exception {
        SwarmTrial.run("an engine leaves a VXLAN link behind", lab, Setup.of(1).withClient(), trial -> {
            Dockerd engine = trial.manager(1);
            Host host = engine.host();
            JsonNode network = engine.awaitGet("/networks/backend");
            int vni = network.at("/Options/com.docker.network.driver.overlay.vxlanid_list")
                    .asInt();
            String name = "vx-%06x-%.5s".formatted(vni, network.path("Id").asText());
            trial.agent(engine).terminate();
            engine.stop();
            // The kernel only frees Docker's own link a moment after Docker has exited.
            String add = "ip link add %s type vxlan id %d dstport 4789; ip -o link".formatted(name, vni);
            waitFor("the link " + name, SwarmTrial.SOON)
                    .until(() -> host.exec("sh", "-c", add).contains(name));
            host.exec("ip", "link", "add", "vx-office", "type", "vxlan", "id", "7", "dstport", "4789");
            engine.restart(lab);
            engine.process().awaitLine("error creating vxlan interface: file exists", REPAIR);

            trial.agent(engine).restart();

            assertRepaired(trial, "remove-link", "Holdfast is removing network interface");
            assertThat(host.exec("ip", "-o", "link")).contains("vx-office");
        });
    }

    /** The worker is reachable, but only a leader can restart its task. */
    @Test
    void taskCrashOnOtherHostEndsPatience(Lab lab) throws Exception {
        SwarmTrial.run(
                "a task crashes without a leader",
                lab,
                Setup.of(2).withWorkers(1).withClient(),
                trial -> {
                    Dockerd master = trial.manager(1);
                    Dockerd worker = trial.cluster().workers().getFirst();
                    trial.configure(master, "heal.patience = 10m");
                    // Pin web to m1. If its only task ran on the lost host, that would also end the patience period.
                    master.docker(
                            "service",
                            "update",
                            "--quiet",
                            "--no-resolve-image",
                            "--constraint-add",
                            "node.hostname==m1",
                            "web");
                    Swarm.createWebService(master, "db", List.of("--constraint", "node.role==worker"));
                    waitFor("db to run", SwarmTrial.RAFT)
                            .until(() -> !containers(worker, "db").isEmpty());
                    awaitChecked(trial, trial.manager(1));
                    SwarmTrial.pass(SwarmTrial.WATCH);
                    trial.manager(2).host().link().cut();
                    trial.agent(master).process().awaitLine("[services-still-running]", REPAIR);
                    assertThat(trial.agent(master).command("status", "localhost"))
                            .containsPattern(
                                    "all \\d services are still running.*; a forced recovery would stop \\d container");

                    worker.docker("rm", "--force", containers(worker, "db").getFirst());

                    waitFor("db to run again", REPAIR)
                            .until(() -> !containers(worker, "db").isEmpty());
                    trial.assertForces(1);
                });
    }

    @Test
    void startsServiceThatSwarmLeftStoppedAfterForce(Lab lab) throws Exception {
        SwarmTrial.run(
                "a forced recovery stops a task that has no restart left",
                lab,
                Setup.of(2).withClient(),
                trial -> {
                    Dockerd survivor = trial.manager(2);
                    Swarm.createWebService(
                            survivor,
                            "db",
                            List.of("--constraint", "node.hostname==m2", "--restart-max-attempts", "1"));
                    String first = awaitAnother(survivor, "db", "");
                    survivor.docker("kill", first);
                    String second = awaitAnother(survivor, "db", first);

                    QuorumLoss.loseAndRecover(trial, List.of(trial.manager(1)));

                    awaitAnother(survivor, "db", second);
                    assertThat(trial.agent(survivor).log()).contains("[stopped-by-force]");
                });
    }

    @Test
    void proxyArpDoesNotKeepDeadManagersAlive(Lab lab) throws Exception {
        SwarmTrial.run(
                "the gateway answers ARP for dead hosts", lab, Setup.of(2).withClient(), trial -> {
                    Host gateway = trial.cluster().gateway();
                    gateway.exec("sysctl", "-qw", "net.ipv4.ip_forward=1", "net.ipv4.conf.eth0.proxy_arp_pvlan=1");
                    QuorumLoss.loseAndRecover(trial, List.of(trial.manager(1)));
                    trial.assertForces(1);
                });
    }

    @Test
    void reattachesStandaloneContainerAfterHeal(Lab lab) throws Exception {
        SwarmTrial.run(
                "a forced recovery detaches a standalone container from its overlay network",
                lab,
                Setup.of(2).withClient(),
                trial -> {
                    Dockerd survivor = trial.manager(2);
                    survivor.docker("network", "create", "--driver", "overlay", "--attachable", "front");
                    survivor.docker(
                            "run",
                            "-d",
                            "--name=proxy",
                            "--network=front",
                            Dockerd.IMAGE,
                            "/bin/busybox",
                            "httpd",
                            "-f");
                    BooleanSupplier found = () ->
                            survivor.dockerSucceeds("exec", "proxy", "nslookup", "-type=a", "proxy.", "127.0.0.11");
                    assertThat(found.getAsBoolean()).isTrue();
                    survivor.docker(
                            "run",
                            "-d",
                            "--name=retired",
                            "--restart=always",
                            "--stop-signal=KILL",
                            Dockerd.IMAGE,
                            "/bin/busybox",
                            "httpd",
                            "-f");
                    survivor.docker("stop", "retired");
                    Swarm.createService(
                            survivor,
                            "slow",
                            List.of("--constraint=node.hostname==m2", "--stop-grace-period=30s"),
                            "sleep",
                            "9000");
                    String slow = awaitAnother(survivor, "slow", "");

                    QuorumLoss.loseAndRecover(trial, List.of(trial.manager(1)));

                    waitFor("the container to find its name", SwarmTrial.RAFT).until(found::getAsBoolean);
                    awaitAnother(survivor, "slow", slow);
                    assertThat(survivor.docker("ps", "--format={{.Names}}")).doesNotContain("retired");
                    assertThat(survivor.disruptiveActions())
                            .as("one force and one restart")
                            .hasSize(2);
                });
    }

    /** Docker tries once to start a container, and cannot attach it to an overlay network without a leader. */
    @Test
    void startsOverlayContainersAfterPowerCutUnlessStoppedByUser(Lab lab) throws Exception {
        SwarmTrial.run("overlay containers after a power cut", lab, Setup.of(2).withWorkers(1), trial -> {
            List<Dockerd> early =
                    List.of(trial.manager(1), trial.cluster().workers().getFirst());
            trial.manager(1).docker("network", "create", "--driver", "overlay", "--attachable", "front");
            for (Dockerd engine : early) {
                for (String policy : List.of("always", "unless-stopped")) {
                    runOnOverlay(engine, policy, policy);
                    runOnOverlay(engine, "retired-" + policy, policy);
                    engine.docker("stop", "retired-" + policy);
                }
                runOnOverlay(engine, "once", "no");
            }

            trial.powerOff();
            early.forEach(engine -> engine.relaunch(lab));
            for (Dockerd engine : early) {
                trial.agent(engine).restart();
                // Docker answers only after it has waited 20 s for each container.
                waitFor("Docker to give up", REPAIR)
                        .until(() -> engine.get("/version").has("Version"));
                assertThat(runningOnOverlay(engine)).isEmpty();
            }
            trial.powerOn(List.of(trial.manager(2)));

            // Containers are started newest first, so any that is started by mistake appears before the last expected
            // one.
            for (Dockerd engine : early) {
                waitFor("running containers", SwarmTrial.RAFT)
                        .until(() -> runningOnOverlay(engine), equalTo(List.of("always", "unless-stopped")));
            }
            trial.assertForces(0);
        });
    }

    /** The drain outlasts the time for which an agent retries such starts after Docker's own start. */
    @Test
    void startsOverlayContainerOnceItsWorkerIsActivated(Lab lab) throws Exception {
        SwarmTrial.run("Docker restarts on a drained worker", lab, Setup.of(1).withWorkers(1), trial -> {
            Dockerd manager = trial.manager(1);
            Dockerd worker = trial.cluster().workers().getFirst();
            manager.docker("network", "create", "--driver", "overlay", "--attachable", "front");
            runOnOverlay(worker, "proxy", "unless-stopped");
            Swarm.setAvailability(manager, "w1", "drain");
            worker.restartDaemon("TERM");
            waitFor("Docker to give up", REPAIR)
                    .until(() -> worker.get("/version").has("Version"));
            holdsFor(
                    "the container to stay stopped",
                    REPAIR,
                    () -> runningOnOverlay(worker).isEmpty());

            Swarm.setAvailability(manager, "w1", "active");

            waitFor("the container", SwarmTrial.RAFT).until(() -> runningOnOverlay(worker), equalTo(List.of("proxy")));
        });
    }

    private static void runOnOverlay(Dockerd engine, String name, String policy) {
        engine.docker("run -d --name=%s --restart=%s --network=front --stop-signal=KILL %s /bin/busybox httpd -f"
                .formatted(name, policy, Dockerd.IMAGE)
                .split(" "));
    }

    private static List<String> runningOnOverlay(Dockerd engine) {
        return engine.docker("ps", "--filter=network=front", "--format={{.Names}}")
                .lines()
                .sorted()
                .toList();
    }

    private static String awaitAnother(Dockerd engine, String service, String old) {
        return waitFor("a new task of " + service, SwarmTrial.RAFT)
                .until(
                        () -> containers(engine, service).stream()
                                .filter(id -> !id.equals(old))
                                .findFirst()
                                .orElse(null),
                        notNullValue());
    }

    private static List<String> containers(Dockerd engine, String service) {
        return engine.awaitGet("/containers/json")
                .valueStream()
                .filter(container -> container.at("/Names/0").asText().startsWith("/" + service + "."))
                .map(container -> container.path("Id").asText())
                .sorted()
                .toList();
    }

    private static List<String> unanswered(SwarmTrial trial) {
        return ServiceClient.unanswered(trial.cluster(), trial.cluster().engines());
    }

    /**
     * Waits for the first service check that finds no fault. The agent logs it only once, and calls it partial if it
     * could not yet test the overlay packets to another host, so this matches the text that both messages share.
     */
    private static void awaitChecked(SwarmTrial trial, Dockerd engine) {
        trial.agent(engine).process().awaitLine("s after the last node change", REPAIR);
    }

    private static void assertRepaired(SwarmTrial trial, String action, String logLine) {
        AgentProcess agent = trial.agent(trial.manager(1));
        Instant start = Instant.now();
        agent.process().awaitLine(logLine, REPAIR);
        waitFor("missing answers", SwarmTrial.RAFT).until(() -> unanswered(trial), equalTo(List.of()));
        trial.took(action, start);
        assertThat(agent.host()
                        .read("state/heal-journal.jsonl")
                        .lines()
                        .filter(line -> line.contains("\"event\":\"after\"")))
                .singleElement()
                .asString()
                .contains(action, "success");
    }
}
