package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.FakeClock;
import dev.holdfast.swarm.SwarmFixtures;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests {@link StaleLeaderDetector} on node m1. A leader is stale if Docker still lists it as the leader,
 * although too few followers send it data: it needs one follower among three managers, and two among five. Each
 * poll takes one fake second, and supplies how long each connected follower has been idle.
 */
class StaleLeaderDetectorTest {
    private static final int THIS_NODE = 1;
    private static final int QUORUM_TIMEOUT_SECONDS = 15;
    private static final int RECOVERY_SECONDS = 5;
    private final FakeClock clock = new FakeClock();
    private List<Duration> idleTimes = List.of();
    private final StaleLeaderDetector detector = new StaleLeaderDetector(_ -> idleTimes, clock::nanos);

    /**
     * Advances the clock by one second and polls the detector.
     *
     * @param leader the number of the manager that is listed as the leader; 1 is this node
     */
    private boolean pollIsStale(int managers, int leader, int... idleSeconds) {
        clock.advance(Duration.ofSeconds(1));
        idleTimes = IntStream.of(idleSeconds).mapToObj(Duration::ofSeconds).toList();
        return detector.updateAndCheck(
                Optional.of("m1"), SwarmFixtures.nodes(SwarmFixtures.managers(managers, leader)));
    }

    private boolean pollIsStaleAsLeaderOfThree(int... idleSeconds) {
        return pollIsStale(3, THIS_NODE, idleSeconds);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # managers, leader, idle seconds of two followers, stale
            3,          1,      0,  99,                        false
            3,          1,      14, 99,                        false
            3,          1,      15, 99,                        true
            5,          1,      0,  99,                        true
            5,          1,      1,  1,                         false
            3,          2,      99, 99,                        false
            1,          1,      99, 99,                        false
            """)
    void reportsLeaderWhoseQuorumIsIdleFor15Seconds(
            int managers, int leader, int shorterIdle, int longerIdle, boolean stale) {
        assertThat(pollIsStale(managers, leader, longerIdle, shorterIdle)).isEqualTo(stale);
    }

    /** Docker may run in another network namespace, where the agent cannot see its connections. */
    @Test
    void trustsLeaderIfNoConnectionWasEverVisible() {
        for (int second = 0; second < 100; second++) {
            assertThat(pollIsStaleAsLeaderOfThree()).isFalse();
        }
    }

    @Test
    void givesJoiningManagerTimeToConnect() {
        // The detector sees a connection, which enables it. Then this node becomes the only manager.
        pollIsStaleAsLeaderOfThree(0);
        pollIsStale(/* managers= */ 1, THIS_NODE);

        // A second manager joins, but never connects.
        for (int second = 1; second < QUORUM_TIMEOUT_SECONDS; second++) {
            assertThat(pollIsStale(/* managers= */ 2, THIS_NODE)).isFalse();
        }
        assertThat(pollIsStale(/* managers= */ 2, THIS_NODE)).isTrue();
    }

    @Test
    void recoversAfterSteadyTrafficButNotAfterSingleHandshake() {
        assertThat(pollIsStaleAsLeaderOfThree(QUORUM_TIMEOUT_SECONDS + 5)).isTrue();

        // A follower connects once and then stays idle.
        for (int idleSeconds = 0; idleSeconds < 2 * QUORUM_TIMEOUT_SECONDS; idleSeconds++) {
            assertThat(pollIsStaleAsLeaderOfThree(idleSeconds)).isTrue();
        }

        // The follower sends data every second.
        for (int second = 0; second < RECOVERY_SECONDS; second++) {
            assertThat(pollIsStaleAsLeaderOfThree(0)).isTrue();
        }
        assertThat(pollIsStaleAsLeaderOfThree(0)).isFalse();
    }
}
