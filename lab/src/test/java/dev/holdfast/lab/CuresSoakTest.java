package dev.holdfast.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.SwarmTrial.Setup;
import java.net.DatagramSocket;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Each cure on real engines: a client misses an answer, the agent makes one call, and the client has its answer again. */
@EndToEnd
@Tag("soak")
@Tag("swarm-matrix")
class CuresSoakTest {
    private static final Duration CURE = Duration.ofMinutes(4);

    @Test
    void aNameThatMissesATaskGetsItsServiceRefreshed(Lab lab) throws Exception {
        SwarmTrial.run("a name misses a task", lab, Setup.of(1).withWorkers(1).withClient(), trial -> {
            Dockerd worker = trial.cluster().workers().getFirst();
            awaitChecked(trial);
            worker.docker(
                    "network",
                    "disconnect",
                    "--force",
                    "backend",
                    containers(worker, "page").getFirst());
            checkNow(trial);
            assertCured(trial, "refresh-service");
        });
    }

    @Test
    void aTaskThatLostItsLinkIsRestartedAndNoOther(Lab lab) throws Exception {
        SwarmTrial.run("a task loses its link", lab, Setup.of(1).withClient(), trial -> {
            Dockerd engine = trial.manager(1);
            engine.docker(
                    "service",
                    "update",
                    "--quiet",
                    "--no-resolve-image",
                    "--update-parallelism",
                    "0",
                    "--cap-add",
                    "NET_ADMIN",
                    "api");
            awaitChecked(trial);
            List<String> api = containers(engine, "api");
            String device = engine.docker(
                            "exec", api.getFirst(), "/bin/busybox", "ip", "-o", "addr", "show", "to", "10.0.0.0/16")
                    .split(" +", -1)[1];
            engine.docker("exec", api.getFirst(), "/bin/busybox", "ip", "link", "set", device, "down");
            checkNow(trial);
            assertCured(trial, "restart-task");
            assertThat(containers(engine, "api")).contains(api.getLast()).doesNotContain(api.getFirst());
        });
    }

    @Test
    void anEngineWithoutItsOverlayNetworkIsRestarted(Lab lab) throws Exception {
        SwarmTrial.run(
                "an engine starts without its overlay network", lab, Setup.of(1).withClient(), trial -> {
                    startWithoutOverlayNetwork(trial, trial.manager(1));
                    assertCured(trial, "restart-engine");
                });
    }

    @Test
    void aWorkerChecksNamesAndRestartsItsEngineWithoutOverlayNetwork(Lab lab) throws Exception {
        SwarmTrial.run(
                "a worker starts without its overlay network",
                lab,
                Setup.of(1).withWorkers(1).withPromises().withClient(),
                trial -> {
                    Dockerd worker = trial.cluster().workers().getFirst();
                    AgentProcess agent = trial.agent(worker);
                    agent.process().awaitLine("the services are whole", CURE);
                    assertThat(agent.command("test")).contains("this host: name api", "The services are whole");
                    startWithoutOverlayNetwork(trial, worker);
                    assertCured(trial, agent, "restart-engine");
                });
    }

    /** Returns when the agent has had the engine restarted. */
    private static void startWithoutOverlayNetwork(SwarmTrial trial, Dockerd engine) throws Exception {
        engine.kill();
        // An engine that finds this port taken at its start does not try again.
        try (DatagramSocket _ = engine.host().call(() -> new DatagramSocket(7946))) {
            engine.restart(trial.lab());
            trial.agent(engine).process().awaitLine("[network-dead]", CURE);
        }
        Await.holdsFor(
                "clients get no answer",
                SwarmTrial.SOON,
                () -> !unanswered(trial).isEmpty());
        // The command stops the engine, and the test starts it again as a supervisor would.
        trial.configure(engine, "heal.restart-engine = [\"/bin/kill\", \"%d\"]".formatted(engine.pid()));
        engine.process().awaitExit(CURE);
        engine.restart(trial.lab());
    }

    private static List<String> containers(Dockerd engine, String service) {
        return engine.docker("ps", "--quiet", "--filter", "name=" + service + "\\.")
                .lines()
                .sorted()
                .toList();
    }

    private static List<String> unanswered(SwarmTrial trial) {
        return ServiceClient.unanswered(trial.cluster(), trial.cluster().engines());
    }

    /** Only what worked before is cured. */
    private static void awaitChecked(SwarmTrial trial) {
        trial.agent(trial.manager(1)).process().awaitLine("the services are whole", CURE);
    }

    /** A new agent checks at once, a running one within ten minutes. */
    private static void checkNow(SwarmTrial trial) {
        Await.until(
                "clients to miss an answer",
                SwarmTrial.SOON,
                () -> !unanswered(trial).isEmpty());
        AgentProcess agent = trial.agent(trial.manager(1));
        agent.terminate();
        agent.restart();
    }

    private static void assertCured(SwarmTrial trial, String action) {
        assertCured(trial, trial.agent(trial.manager(1)), action);
    }

    private static void assertCured(SwarmTrial trial, AgentProcess agent, String action) {
        Instant start = Instant.now();
        agent.process().awaitLine("Swarm: " + action + ":", CURE);
        Await.untilEqual("missing answers", SwarmTrial.RAFT, () -> unanswered(trial), List.of());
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
