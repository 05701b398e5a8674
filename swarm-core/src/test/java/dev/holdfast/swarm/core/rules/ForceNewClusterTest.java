package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.force.Healers;
import dev.holdfast.swarm.core.peer.AgentReport;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ForceNewClusterTest {
    @ParameterizedTest
    @CsvSource({"12, 11, a2", "11, 12, a3", "11, 11, a3"})
    void ofEqualVersionsAMasterWithoutEngineAsksTheLongerLog(long second, long third, String asked) {
        Scene scene = new Scene()
                .master()
                .engine(SwarmState.DOCKER_DOWN)
                .hears(Nodes.with(Scene.report(2, SwarmState.NO_LEADER, null), "logEnd", second))
                .hears(Nodes.with(Scene.report(3, SwarmState.NO_LEADER, null), "logEnd", third));
        assertThat(Healers.toAsk(scene.pass(2).world()).map(AgentReport::agent)).contains(asked);
    }
}
