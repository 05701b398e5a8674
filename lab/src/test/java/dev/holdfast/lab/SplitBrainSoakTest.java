package dev.holdfast.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Causes a split-brain: one manager reaches the witness and forces a new cluster, while the two others keep their
 * quorum and make changes of every kind. The agents must save and report the changes that are dropped.
 */
@EndToEnd
@Tag("soak")
@Tag("swarm-matrix")
class SplitBrainSoakTest {
    private static final Duration SOON = Duration.ofSeconds(90);
    private static final String PASSWORD = "PASSWORD=not-for-the-status";
    private static final String KEPT = "state/kept-specs.json";

    @Test
    void keepsDroppedChangesAndReportsThemOnEveryHost(Lab lab) throws Exception {
        SwarmTrial.run("the changes that a split-brain drops are saved", lab, SwarmTrial.Setup.of(3), trial -> {
            Dockerd forcing = trial.manager(1);
            Dockerd tool = trial.manager(2);
            AgentProcess agent = trial.agent(tool);
            Swarm.createService(tool, "changed", 0);
            Swarm.createService(tool, "removed", 0);
            Await.until(
                    "the witness to respond",
                    SOON,
                    () -> tool.host().read("state/memory.json").contains("gateway"));
            // Let the agents poll the new services first, because the partition stops all polling until the election.
            SwarmTrial.pass(Duration.ofSeconds(10));
            List<Dockerd> majority = trial.managersExcept(List.of(forcing));
            trial.cluster()
                    .network()
                    .split(List.of(List.of(forcing.host(), trial.cluster().gateway()), SwarmCluster.hosts(majority)));
            change(SwarmCluster.awaitLeader(majority, SwarmTrial.RAFT), tool);
            awaitStatus(agent, "changes made on this side may be discarded");
            Await.until("the forced recovery", SwarmTrial.RAFT, () -> forcing.forceCalls() == 1);
            Swarm.createConfig(SwarmCluster.awaitLeader(List.of(forcing), SwarmTrial.RAFT), "elsewhere", "1");
            agent.restart();

            trial.cluster().network().restore();
            trial.cluster().awaitAllManagers(SwarmTrial.REJOIN);
            for (Dockerd engine : trial.managers()) {
                awaitStatus(
                        trial.agent(engine),
                        "forced a new cluster while the other managers still had a leader",
                        "secret key (created)",
                        "service removed (removed)",
                        "to list the saved specs");
            }
            agent.restart();
            Await.until(
                    "its own list",
                    SOON,
                    () -> agent.tryCommand("dropped").out().contains("secret key"));
            assertThat(agent.command("dropped").lines())
                    .containsExactly(
                            "service removed (removed)",
                            "secret key (created)",
                            "config site (created)",
                            "network back (created)",
                            "node " + tool.host().name() + " (changed)",
                            "service changed (changed)",
                            "service created (created)");
            assertThat(Files.getPosixFilePermissions(tool.host().directory().resolve(KEPT)))
                    .isEqualTo(PosixFilePermissions.fromString("rw-------"));
            assertThat(agent.command("dropped", "changed")).contains(PASSWORD);
            assertThat(agent.command("dropped", "key")).contains("was not saved");
            Swarm.createSecret(tool, "key", "1234");
            assertThat(agent.command("dropped")).doesNotContain("secret key");
            assertThat(agent.command("dropped", "--dismiss")).contains("Dismissed");
            for (Dockerd engine : trial.managers()) {
                AgentProcess each = trial.agent(engine);
                Await.until(
                        "the notice and the specs to be gone",
                        SOON,
                        () -> !each.status().toString().contains("still had a leader")
                                && !Files.exists(engine.host().directory().resolve(KEPT)));
                assertThat(each.log()
                                + engine.host().read("state/memory.json")
                                + engine.host().read("state/heal-journal.jsonl"))
                        .doesNotContain(PASSWORD);
            }
        });
    }

    private static void change(Dockerd leader, Dockerd labeled) {
        Swarm.createSecret(leader, "key", "1234");
        Swarm.createConfig(leader, "site", "listen 80");
        Swarm.createNetwork(leader, "back");
        Swarm.createService(
                leader,
                "created",
                List.of("--secret=key", "--config=site", "--network=back", "--endpoint-mode=dnsrr"),
                "sleep",
                "10000");
        leader.docker("service", "update", "--detach", "--no-resolve-image", "--env-add=" + PASSWORD, "changed");
        leader.docker("service", "rm", "removed");
        leader.docker("node", "update", "--label-add=disk=ssd", labeled.host().name());
    }

    private static void awaitStatus(AgentProcess agent, String... texts) {
        Await.until(
                agent.host() + " to say " + List.of(texts),
                SOON,
                () -> Stream.of(texts).allMatch(agent.status().toString()::contains));
        assertThat(agent.status().toString()).doesNotContain(PASSWORD);
    }
}
