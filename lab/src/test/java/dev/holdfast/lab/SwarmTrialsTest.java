package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.SwarmTrial.Setup;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs one trial of each kind that {@link HealingTest} does not cover, reusing a Swarm where possible. The others take
 * too long for a normal test run, and are in {@link SwarmMatrixSoakTest}.
 */
@EndToEnd
@Order(2)
class SwarmTrialsTest {
    @Test
    void leavesLiveQuorumAlone(Lab lab) throws Exception {
        SwarmTrial.run("leader's engine killed, then another host deaf", lab, Setup.of(3), trial -> {
            LeaderLoss.KILLED.run(trial);
            NetworkFault.DEAF.run(trial);
        });
    }

    @Test
    @Tag("soak")
    void healsLoneBootOnceEvenIfAgentIsKilled(Lab lab) throws Exception {
        SwarmTrial.run("cold boot, the others do not come, agent killed during the call", lab, Setup.of(2), trial -> {
            Dockerd only = trial.manager(2);
            trial.powerOff();
            trial.powerOn(List.of(only));
            waitFor("Docker to receive the force call", trial.bootLimit()).until(() -> only.forceCalls() == 1);
            trial.agent(only).close();
            trial.agent(only).restart();
            SwarmCluster.awaitLeader(List.of(only), Polling.LIMIT);
            trial.agent(only).awaitSwarmState("HAS_LEADER", Polling.LIMIT);
            trial.waitOutDelay();
            trial.assertForces(1);
            trial.assertKept(only);
        });
    }

    @Test
    void doesNotForceIfForceCannotHelp(Lab lab) throws Exception {
        SwarmTrial.run("a lost node id, then a locked manager", lab, Setup.of(1), trial -> {
            NoSwarmToHeal.ADDRESS_CHANGED.run(trial);
            NoSwarmToHeal.NODE_ID_LOST.run(trial);
            NoSwarmToHeal.LOCKED.run(trial);
            assertThat(trial.attempts()).as("force calls in the journals").isZero();
        });
    }
}
