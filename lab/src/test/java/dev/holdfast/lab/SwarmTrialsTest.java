package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;

import dev.holdfast.lab.SwarmTrial.Setup;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks on every test run that Holdfast leaves a live quorum alone, as {@link HealingTest} checks that it recovers a
 * lost one. All other failures are in {@link SwarmMatrixSoakTest}.
 */
@EndToEnd
@Order(2)
class SwarmTrialsTest {
    @Test
    void leavesLiveQuorumAlone(Lab lab) throws Exception {
        SwarmTrial.run(LeaderLoss.KILLED.text, lab, Setup.of(3), LeaderLoss.KILLED);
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
}
