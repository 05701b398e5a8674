package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.FakeClock;
import dev.holdfast.swarm.SwarmFixtures;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests {@link StaleLeaderDetector} on node m1, with a fake clock and fake idle times of the followers'
 * connections.
 */
class StaleLeaderDetectorTest {
    private static final int THIS_NODE = 1;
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
        return detector.isStaleLeader("m1", SwarmFixtures.nodes(SwarmFixtures.managers(managers, leader)));
    }

    private boolean pollAsLeaderOfThree(int... idleSeconds) {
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

    @Test
    void trustsLeaderIfNoConnectionWasEverVisible() {
        assertThat(IntStream.range(0, 100).anyMatch(_ -> pollAsLeaderOfThree())).isFalse();
    }

    @Test
    void givesJoiningManagerTimeToConnect() {
        pollAsLeaderOfThree(0);
        pollIsStale(/* managers= */ 1, THIS_NODE);

        // A second manager joins, but never connects.
        assertThat(IntStream.range(0, 14).anyMatch(_ -> pollIsStale(/* managers= */ 2, THIS_NODE)))
                .isFalse();
        assertThat(pollIsStale(/* managers= */ 2, THIS_NODE)).isTrue();
    }

    @Test
    void recoversAfterSteadyTrafficButNotAfterSingleHandshake() {
        assertThat(pollAsLeaderOfThree(20)).isTrue();
        // A follower connects once and then stays idle.
        assertThat(IntStream.range(0, 30).allMatch(idle -> pollAsLeaderOfThree(idle)))
                .isTrue();
        // The follower sends data every second, which is trusted after five seconds.
        assertThat(IntStream.range(0, 5).allMatch(_ -> pollAsLeaderOfThree(0))).isTrue();
        assertThat(pollAsLeaderOfThree(0)).isFalse();
    }
}
