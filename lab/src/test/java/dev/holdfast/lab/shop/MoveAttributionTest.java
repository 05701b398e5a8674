package dev.holdfast.lab.shop;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MoveAttributionTest {
    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "before the force,               m1,  50, '', false",
        "after the force,                m1,  70, '', true",
        "on a worker after the force,    w1,  70, '', true",
        "on the side of the force,       m1,  70, m1, true",
        "behind the partition,           m2,  70, m1, false",
        "there once the cable is mended, m2, 110, m1, true"
    })
    void blamesToolForMoveIfItsForceCouldReachHost(
            String when, String host, int second, String cutOff, boolean expected) {
        MoveAttribution blame = new MoveAttribution(
                List.of(new MoveAttribution.Step("m1", Instant.ofEpochSecond(60))),
                Set.of(cutOff),
                Instant.ofEpochSecond(100));

        assertThat(blame.isCausedByTool(new MoveAttribution.Step(host, Instant.ofEpochSecond(second))))
                .as(when)
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"SWARM, 0", "TOOL, 3", "NOBODY, 3"})
    void excusesLossOnlyAfterMoveBySwarm(ShopResult.Mover mover, int expected) {
        assertThat(new ShopResult.StoreOutcome(new Orders.Count(10, 3), mover).lostThroughTool())
                .isEqualTo(expected);
    }
}
