package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.FakeClock;
import dev.holdfast.swarm.Swarms;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StaleLeaderDetectorTest {
    private final FakeClock clock = new FakeClock();
    private List<Duration> silences = List.of();
    private final StaleLeaderDetector heartbeats = new StaleLeaderDetector(_ -> silences, clock::nanos);

    /** One second later, as node m1. */
    private boolean isStuck(int managers, int leader, int... secondsOfSilence) {
        clock.advance(Duration.ofSeconds(1));
        silences = IntStream.of(secondsOfSilence).mapToObj(Duration::ofSeconds).toList();
        return heartbeats.isStuck(
                "m1",
                Swarms.managers(managers, leader).stream()
                        .map(m -> new SwarmNode(
                                m.id(), "", "manager", "active", "ready", "", 1, Set.of(), m, SwarmNode.Traits.NONE))
                        .toList());
    }

    @ParameterizedTest
    @CsvSource({
        "3, 1, 0, 99, false",
        "3, 1, 14, 99, false",
        "3, 1, 15, 99, true",
        "5, 1, 0, 99, true",
        "5, 1, 1, 1, false",
        "3, 2, 99, 99, false",
        "1, 1, 99, 99, false"
    })
    void aLeaderMustHearAQuorum(int managers, int leader, int one, int other, boolean stuck) {
        assertThat(isStuck(managers, leader, other, one)).isEqualTo(stuck);
    }

    @Test
    void anEngineWhoseConnectionsWereNeverSeenIsBelieved() {
        assertThat(IntStream.range(0, 100).anyMatch(_ -> isStuck(3, 1))).isFalse();
    }

    @Test
    void aManagerThatJoinsGetsTimeToConnect() {
        isStuck(3, 1, 0);
        isStuck(1, 1);
        assertThat(IntStream.range(0, 14).anyMatch(_ -> isStuck(2, 1))).isFalse();
        assertThat(isStuck(2, 1)).isTrue();
    }

    @Test
    void onlySteadyHeartbeatsEndItAndNoSingleHandshake() {
        assertThat(isStuck(3, 1, 20)).isTrue();
        assertThat(IntStream.range(0, 30).allMatch(age -> isStuck(3, 1, age))).isTrue();
        assertThat(IntStream.range(0, 5).allMatch(_ -> isStuck(3, 1, 0))).isTrue();
        assertThat(isStuck(3, 1, 0)).isFalse();
    }
}
