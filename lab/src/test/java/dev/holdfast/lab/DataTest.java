package dev.holdfast.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.SwarmTrial.Setup;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A service has a local volume on the host that gets lost. */
@EndToEnd
@Tag("swarm-matrix")
@Tag("soak")
class DataTest {
    private static final String ADVICE = "docker service update --constraint-add node.hostname==m2 db";

    @ParameterizedTest(name = "pinned: {0}")
    @ValueSource(booleans = {false, true})
    void aForceNeedsTheServiceTiedToItsData(boolean pinned, Lab lab) throws Exception {
        SwarmTrial.run(
                (pinned ? "a pinned service" : "a service") + " has its volume on the lost host",
                lab,
                Setup.of(2),
                trial -> {
                    Dockerd survivor = trial.manager(1);
                    Dockerd home = trial.manager(2);
                    AgentProcess agent = trial.agent(survivor);
                    Swarm.createWebService(
                            survivor,
                            "db",
                            List.of("--mount", "src=db,dst=/data", "--constraint", "node.hostname==m2"));
                    Await.until(
                            "db to run",
                            SwarmTrial.RAFT,
                            () -> !home.docker("ps", "-q", "-f", "name=db").isBlank());
                    survivor.docker(
                            "service",
                            "update",
                            "-d",
                            "--no-resolve-image",
                            "--constraint-rm",
                            "node.hostname==m2",
                            "db");
                    Await.until(
                            "the warning",
                            SwarmTrial.RAFT,
                            () -> agent.status().toString().contains(ADVICE));
                    assertThat(agent.command("whatif", "--lose", "m2"))
                            .contains("[data-at-risk]", ADVICE, "holdfast heal now");

                    if (pinned) {
                        survivor.docker(
                                "service",
                                "update",
                                "-d",
                                "--no-resolve-image",
                                "--constraint-add",
                                "node.hostname==m2",
                                "db");
                        Await.until(
                                "the warning to end",
                                SwarmTrial.RAFT,
                                () -> !agent.status().toString().contains("data-not-pinned"));
                    }
                    trial.agent(home).close();
                    agent.terminate();
                    home.host().link().cut();
                    Await.until(
                            "the leader to be gone", SwarmTrial.REUNION, () -> !survivor.dockerSucceeds("node", "ls"));
                    agent.restart();

                    if (pinned) {
                        Await.until("a force", SwarmTrial.REUNION, () -> agent.forceCalls() == 1);
                        Await.until(
                                "db to wait for its host",
                                SwarmTrial.REUNION,
                                () -> survivor.docker("service", "ps", "db").contains("Pending"));
                    } else {
                        agent.awaitRefusal("data-at-risk", SwarmTrial.REUNION);
                        assertThat(agent.tryCommand("status").out()).contains(ADVICE, "holdfast heal now");
                        Await.holdsFor("no force", SwarmTrial.SOON, () -> survivor.forceCalls() == 0);
                    }
                    assertThat(survivor.docker("volume", "ls", "-q")).isEmpty();
                });
    }
}
