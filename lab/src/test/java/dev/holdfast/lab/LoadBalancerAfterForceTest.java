package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.lab.SwarmTrial.Setup;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Tests the Docker restart that follows a forced recovery. Forcing a new cluster disconnects that node's load balancers
 * from the tasks on other nodes, until its Docker restarts.
 */
@EndToEnd
@Tag("soak")
@Order(2)
@Tag("swarm-matrix")
@Execution(ExecutionMode.CONCURRENT)
class LoadBalancerAfterForceTest {

    @Test
    void restartsDockerRightAfterForce(Lab lab) throws Exception {
        SwarmTrial.run(
                "a forced recovery with an ingress port", lab, Setup.of(2).withWorkers(1), trial -> {
                    Dockerd survivor = trial.manager(1);

                    startReloadedProxy(survivor);
                    loseTheOtherManager(trial);
                    trial.agent(survivor).process().awaitLine("quorum recovered", SwarmTrial.REJOIN);
                    waitFor("the proxy", SwarmTrial.SOON)
                            .until(
                                    () -> survivor.get("/containers/proxy/json")
                                            .at("/State/Status")
                                            .asText(),
                                    equalTo("running"));
                    awaitWorkerReached(trial, survivor);
                    assertThat(survivor.disruptiveActions())
                            .as("one force and one restart")
                            .hasSize(2);
                    trial.assertForces(1);
                    assertThat(trial.agent(survivor)
                                    .metric(
                                            "holdfast_swarm_action_duration_seconds_sum",
                                            "action",
                                            "force",
                                            "result",
                                            "success"))
                            .as("the duration of the force")
                            .isPositive();
                    trial.assertKept(survivor);
                });
    }

    @Test
    void reportsFaultUntilRestartCommandIsConfigured(Lab lab) throws Exception {
        SwarmTrial.run(
                "a forced recovery with an ingress port and no restart command",
                lab,
                Setup.of(2).withWorkers(1),
                trial -> {
                    Dockerd survivor = trial.manager(1);
                    AgentProcess agent = trial.agent(survivor);
                    trial.configure(survivor, "heal.restart-docker = []");
                    loseTheOtherManager(trial);
                    agent.process().awaitLine("hanging since a forced recovery", SwarmTrial.REJOIN);
                    replaceTask(survivor);
                    assertThat(reachesWorker(survivor)).isFalse();

                    trial.configure(survivor, "");
                    agent.process().awaitLine("succeeded", SwarmTrial.REJOIN);

                    awaitWorkerReached(trial, survivor);
                });
    }

    @Test
    void managersThatReturnDuringRestartRejoin(Lab lab) throws Exception {
        SwarmTrial.run(
                "managers return while Docker restarts after a recovery",
                lab,
                Setup.of(3).withWorkers(1),
                trial -> {
                    Dockerd survivor = trial.manager(3);
                    List<Dockerd> lost = trial.managersExcept(List.of(survivor));
                    publishPage(trial);

                    lost.forEach(engine -> engine.host().link().cut());
                    trial.agent(survivor).process().awaitLine("Holdfast is restarting Docker", SwarmTrial.REJOIN);
                    Instant back = Instant.now();
                    lost.forEach(engine -> engine.host().link().restore());
                    trial.assertRecovered(back);

                    // Docker 26 may leave the survivor out of the gossip, until another agent restarts its own Docker.
                    waitFor("nodes that gossip", RepairsTest.REPAIR)
                            .until(() -> RepairsTest.gossipPeers(survivor), equalTo(4));
                    trial.took("gossip", back);
                    trial.waitOutDelay();
                    trial.assertForces(1);
                    awaitWorkerReached(trial, survivor);
                });
    }

    @Test
    void agentKilledDuringRestartRepeatsNeitherForceNorRestart(Lab lab) throws Exception {
        SwarmTrial.run(
                "agent killed while Docker restarts after a recovery",
                lab,
                Setup.of(2).withWorkers(1),
                trial -> {
                    Dockerd survivor = trial.manager(1);
                    AgentProcess agent = trial.agent(survivor);

                    loseTheOtherManager(trial);
                    agent.process().awaitLine("Holdfast is restarting Docker", SwarmTrial.REJOIN);
                    waitFor("Docker to stop", SwarmTrial.SOON).until(() -> !survivor.dockerSucceeds("version"));
                    agent.close();
                    agent.restart();
                    awaitWorkerReached(trial, survivor);
                    agent.awaitSwarmState("HAS_LEADER", SwarmTrial.SOON);
                    trial.waitOutDelay();
                    trial.assertForces(1);
                    trial.assertKept(survivor);
                    assertThat(survivor.host().read("state/heal-journal.jsonl").lines())
                            .filteredOn(
                                    line -> line.contains("\"event\":\"before\"") && line.contains("restart-docker"))
                            .hasSize(1);
                });
    }

    @Test
    void reportsFailedRestartAndKeepsSwarmHealed(Lab lab) throws Exception {
        SwarmTrial.run(
                "the restart after a forced recovery fails", lab, Setup.of(2).withWorkers(1), trial -> {
                    Dockerd survivor = trial.manager(1);
                    trial.configure(survivor, "heal.restart-docker = [\"/bin/false\"]");
                    loseTheOtherManager(trial);
                    trial.agent(survivor).process().awaitLine("[recovery-incomplete]", SwarmTrial.REJOIN);
                    waitFor("the status to report the overlay network", SwarmTrial.REJOIN)
                            .until(() -> trial.agent(survivor)
                                    .tryCommand("status")
                                    .out()
                                    .contains("hanging since a forced recovery"));
                    assertThat(trial.agent(survivor).log())
                            .contains("error occurred while Holdfast was restarting Docker");
                    trial.assertForces(1);
                    trial.assertKept(survivor);
                });
    }

    /**
     * Docker allows itself one second to leave the gossip. If that takes longer, the old instance keeps port 7946, and
     * no new one can start.
     */
    @Test
    void restoresGossipIfDockerLeavesItTooSlowly(Lab lab) throws Exception {
        SwarmTrial.run(
                "Docker leaves the gossip too slowly in a forced recovery",
                lab,
                Setup.of(2).withWorkers(1).withClient(),
                trial -> {
                    Dockerd survivor = trial.manager(1);
                    AgentProcess agent = trial.agent(survivor);

                    trial.agent(trial.manager(2)).close();
                    trial.manager(2).kill();
                    agent.process().awaitLine("Holdfast is forcing a new cluster", SwarmTrial.REJOIN);

                    String slowDown = "for i in $(seq 20); do kill -STOP $0; sleep 0.6; kill -CONT $0; sleep 0.1; done";
                    survivor.host().exec("sh", "-c", slowDown, String.valueOf(survivor.pid()));
                    agent.process().awaitLine("quorum recovered", SwarmTrial.REJOIN);

                    waitFor("gossip", SwarmTrial.SOON).until(() -> RepairsTest.gossipPeers(survivor) > 0);
                    trial.assertForces(1);
                    trial.assertKept(survivor);
                });
    }

    /**
     * Starts a container and sends it SIGHUP. After any {@code docker kill}, Docker treats a container as manually
     * stopped, so it does not start it again after a restart of the daemon.
     */
    private static void startReloadedProxy(Dockerd engine) {
        engine.docker(
                "run",
                "--detach",
                "--name",
                "proxy",
                "--network",
                "none",
                "--restart",
                "unless-stopped",
                "--stop-signal",
                "KILL",
                Dockerd.IMAGE,
                "/bin/busybox",
                "sleep",
                "3600");
        engine.docker("kill", "--signal", "HUP", "proxy");
    }

    private static void publishPage(SwarmTrial trial) {
        Swarm.createWebService(
                trial.manager(1), "page", List.of("--constraint", "node.role==worker", "--publish", "80:80"));
        waitFor("the load balancer to reach the task", SwarmTrial.RAFT).until(() -> reachesWorker(trial.manager(1)));
    }

    private static void loseTheOtherManager(SwarmTrial trial) {
        publishPage(trial);
        trial.agent(trial.manager(2)).close();
        trial.manager(2).kill();
    }

    private static void awaitWorkerReached(SwarmTrial trial, Dockerd survivor) {
        replaceTask(survivor);
        Instant start = Instant.now();
        waitFor("the load balancer to reach the task again", SwarmTrial.RAFT).until(() -> reachesWorker(survivor));
        trial.took("reached", start);
    }

    /**
     * Replaces the task, because the old one could hide the fault by still having the load balancer in its ARP cache.
     */
    private static void replaceTask(Dockerd manager) {
        waitFor("a leader", SwarmTrial.RAFT).until(() -> manager.dockerSucceeds("node", "ls"));
        manager.docker("service", "update", "--quiet", "--no-resolve-image", "--force", "page");
    }

    /**
     * Pings the task from the ingress namespace, which follows the path of a forwarded connection but needs no ip_vs.
     */
    private static boolean reachesWorker(Dockerd engine) {
        for (JsonNode task : engine.get("/tasks")) {
            String address =
                    task.at("/NetworksAttachments/0/Addresses/0").asText().replaceFirst("/.*", "");
            if (!address.isEmpty() && task.at("/Status/State").asText().equals("running")) {
                return engine.host()
                        .succeeds(
                                "nsenter", "--net=" + engine.ingressNamespace(), "ping", "-c", "1", "-W", "1", address);
            }
        }
        return false;
    }
}
