package dev.holdfast.lab;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the warning about a split-brain, and a recovery that only resembles one.
 */
@EndToEnd
@Tag("soak")
@Tag("swarm-matrix")
class SplitBrainSoakTest {
    private static final Duration SOON = Duration.ofSeconds(90);
    private static final String WARNING = "forced a new cluster while the other managers still had a leader";

    /** One manager reaches the witness and forces a new cluster, while the others keep their quorum and add a secret. */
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

    /** When the frozen manager resumes, it still forwards requests to its old leader, and so seems to have a quorum. */
    @Test
    void doesNotWarnIfOtherManagersWereIsolatedOrFrozen(Lab lab) throws Exception {
        SwarmTrial.Setup setup = SwarmTrial.Setup.of(3).withRecoveryDelay(Duration.ofSeconds(30));
        SwarmTrial.run("a frozen manager is not reported as a split-brain", lab, setup, trial -> {
            Dockerd forcing = SwarmCluster.awaitLeader(trial.managers(), SwarmTrial.RAFT);
            Dockerd isolated = trial.managersExcept(List.of(forcing)).getFirst();
            Dockerd frozen = trial.managersExcept(List.of(forcing)).getLast();
            isolated.host().link().cut();
            SwarmTrial.pass(Duration.ofSeconds(4));
            frozen.host().link().cut();
            trial.agent(frozen).process().signalAll("STOP");
            frozen.signalWithContainers("STOP");
            Await.until("the forced recovery", SwarmTrial.REJOIN, () -> forcing.forceCalls() == 1);
            SwarmTrial.pass(Duration.ofSeconds(21));

            isolated.host().link().restore();
            frozen.host().link().restore();
            frozen.signalWithContainers("CONT");
            trial.agent(frozen).process().signalAll("CONT");
            trial.cluster().awaitAllManagers(SwarmTrial.REJOIN);
            Await.holdsFor(
                    "no warning",
                    Duration.ofSeconds(45),
                    () -> trial.managers().stream()
                            .noneMatch(engine ->
                                    trial.agent(engine).status().toString().contains("Docker has discarded")));
        });
    }

    private static void awaitStatus(AgentProcess agent, String text) {
        Await.until(
                agent.host() + " to say " + text,
                SOON,
                () -> agent.status().toString().contains(text));
    }
}
