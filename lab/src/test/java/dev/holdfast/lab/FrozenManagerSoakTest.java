package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a recovery that only resembles a split-brain. */
@EndToEnd
@Tag("soak")
@Tag("swarm-matrix")
class FrozenManagerSoakTest {
    /** When the frozen manager resumes, it still forwards requests to its old leader, and so seems to have a quorum. */
    @Test
    void mergesManagersThatWereIsolatedOrFrozen(Lab lab) throws Exception {
        SwarmTrial.Setup setup = SwarmTrial.Setup.of(3).withRecoveryDelay(Duration.ofSeconds(30));
        SwarmTrial.run("a frozen manager is merged without a conflict", lab, setup, trial -> {
            Dockerd forcing = SwarmCluster.awaitLeader(trial.managers(), SwarmTrial.RAFT);
            Dockerd isolated = trial.managersExcept(List.of(forcing)).getFirst();
            Dockerd frozen = trial.managersExcept(List.of(forcing)).getLast();
            isolated.host().link().cut();
            SwarmTrial.pass(Duration.ofSeconds(4));
            frozen.host().link().cut();
            trial.agent(frozen).process().signalAll("STOP");
            frozen.signalWithContainers("STOP");
            waitFor("the forced recovery", SwarmTrial.REJOIN).until(() -> forcing.forceCalls() == 1);
            SwarmTrial.pass(Duration.ofSeconds(21));

            isolated.host().link().restore();
            frozen.host().link().restore();
            frozen.signalWithContainers("CONT");
            trial.agent(frozen).process().signalAll("CONT");
            trial.assertKept(trial.cluster().awaitAllManagers(SwarmTrial.REJOIN));
            holdsFor(
                    "no conflict",
                    Duration.ofSeconds(45),
                    () -> trial.managers().stream()
                            .noneMatch(engine -> trial.agent(engine).problems().contains("swarm-diverged")));
            assertThat(trial.agent(forcing).hasQuarantine()).as("a quarantine").isFalse();
        });
    }
}
