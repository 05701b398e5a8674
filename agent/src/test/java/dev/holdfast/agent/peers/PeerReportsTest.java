package dev.holdfast.agent.peers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.StateVersion;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class PeerReportsTest {
    private final PeerReports heard = new PeerReports();
    private final long now = System.nanoTime();

    private void hear(@Nullable SwarmState state, Duration forHowLong, String node) {
        heard.recordReport(new AgentReport(
                "b", false, state, forHowLong.toMillis(), node, "", "", "", StateVersion.NONE, false, null));
    }

    private Map<String, String> expectedBack() {
        return heard.expectedBack(now, System.nanoTime());
    }

    /** An agent stops watching its engine first, and may report once more before it says that it ends. */
    @Test
    void whoEndsIsExpectedBack() {
        hear(SwarmState.HAS_LEADER, Duration.ZERO, "n2");
        assertThat(expectedBack()).isEmpty();
        hear(null, Duration.ZERO, "");
        heard.recordGoodbye("b", true);
        hear(null, Duration.ZERO, "");
        assertThat(heard.left()).containsOnlyKeys("b");
        assertThat(expectedBack()).containsEntry("b", "was shut down");
    }

    @Test
    void whoHandsItsAddressOverIsStillThereAndExpectedBackIfItGoes() {
        hear(SwarmState.HAS_LEADER, Duration.ZERO, "n2");
        heard.recordGoodbye("b", false);
        assertThat(heard.left()).isEmpty();
        assertThat(expectedBack()).containsEntry("b", "has handed its address over");
        assertThat(heard.expectedBack(now + Duration.ofMinutes(6).toNanos(), now))
                .isEmpty();
    }

    @Test
    void anEngineThatIsDownForAWhileIsBeingRestarted() {
        hear(SwarmState.HAS_LEADER, Duration.ofHours(1), "n2");
        hear(SwarmState.DOCKER_DOWN, Duration.ofSeconds(40), "");
        assertThat(expectedBack().get("b")).startsWith("restarts its engine");
        hear(null, Duration.ZERO, "");
        assertThat(expectedBack()).as("while a poll hangs").containsKey("b");
        hear(SwarmState.NO_LEADER, Duration.ZERO, "n2");
        assertThat(expectedBack()).isEmpty();
        hear(SwarmState.DOCKER_DOWN, Duration.ofMinutes(3), "");
        assertThat(expectedBack()).isEmpty();
    }

    @Test
    void whoeverMakesUpNamesKeepsNobodyOut() {
        for (int i = 0; i < 300; i++) {
            heard.recordReport(
                    new AgentReport("liar" + i, false, null, 0, "", "", "", "", StateVersion.NONE, false, null));
        }
        heard.makeRoom(Set.of("b"));
        hear(SwarmState.HAS_LEADER, Duration.ZERO, "n2");
        assertThat(heard.all()).extracting(one -> one.report().agent()).containsExactly("b");
    }
}
