package dev.holdfast.lab;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Causes a split-brain: one manager reaches the witness and forces a new cluster, while the two others keep their
 * quorum and create a secret. The agents must warn of the risk, and afterward of the discarded changes.
 */
@EndToEnd
@Tag("soak")
@Tag("swarm-matrix")
class SplitBrainSoakTest {
    private static final Duration SOON = Duration.ofSeconds(90);
    private static final String WARNING = "forced a new cluster while the other managers still had a leader";

    @Test
    void warnsDuringAndAfterSplitBrainOnEveryHost(Lab lab) throws Exception {
        SwarmTrial.run("a split-brain is reported", lab, SwarmTrial.Setup.of(3), trial -> {
            Dockerd forcing = trial.manager(1);
            Dockerd tool = trial.manager(2);
            AgentProcess agent = trial.agent(tool);
            Await.until(
                    "the witness to respond",
                    SOON,
                    () -> tool.host().read("state/memory.json").contains("gateway"));
            List<Dockerd> majority = trial.managersExcept(List.of(forcing));
            trial.cluster()
                    .network()
                    .split(List.of(List.of(forcing.host(), trial.cluster().gateway()), SwarmCluster.hosts(majority)));
            Swarm.createSecret(SwarmCluster.awaitLeader(majority, SwarmTrial.RAFT), "key", "1234");
            awaitStatus(agent, "changes made on this side may be discarded");
            Await.until("the forced recovery", SwarmTrial.RAFT, () -> forcing.forceCalls() == 1);
            Swarm.createConfig(SwarmCluster.awaitLeader(List.of(forcing), SwarmTrial.RAFT), "elsewhere", "1");
            agent.restart();

            trial.cluster().network().restore();
            trial.cluster().awaitAllManagers(SwarmTrial.REJOIN);
            for (Dockerd engine : trial.managers()) {
                awaitStatus(trial.agent(engine), WARNING);
            }
            agent.restart();
            awaitStatus(agent, WARNING);
        });
    }

    private static void awaitStatus(AgentProcess agent, String text) {
        Await.until(
                agent.host() + " to say " + text,
                SOON,
                () -> agent.status().toString().contains(text));
    }
}
