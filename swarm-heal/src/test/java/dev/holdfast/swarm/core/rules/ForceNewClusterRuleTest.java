package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.force.HealerSelection;
import dev.holdfast.swarm.core.peer.Heartbeat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests which agent a VRRP MASTER whose own Docker daemon is down asks to force a new cluster. The preconditions of the
 * forced recovery are tested in the {@code force} package.
 */
class ForceNewClusterRuleTest {
    @ParameterizedTest
    @CsvSource(textBlock = """
            # last log index of agent a2, of agent a3, expected delegate (the greater name breaks a tie)
            12, 11, a2
            11, 12, a3
            11, 11, a3
            """)
    void delegatesToLongerRaftLogIfStateVersionsAreEqual(long logEndOfA2, long logEndOfA3, String expectedDelegate) {
        WorldBuilder builder = new WorldBuilder()
                .becomeMaster()
                .withDocker(SwarmState.DOCKER_DOWN)
                .receiveReports(leaderlessManager(2, logEndOfA2))
                .receiveReports(leaderlessManager(3, logEndOfA3))
                .runSeconds(2);
        assertThat(HealerSelection.findDelegate(builder.world()))
                .map(Heartbeat::agent)
                .contains(expectedDelegate);
    }

    private static Heartbeat leaderlessManager(int hostNumber, long lastLogIndex) {
        return new ManagerReportBuilder(hostNumber).lastLogIndex(lastLogIndex).build();
    }
}
