package dev.holdfast.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that the benchmarks run and produce plausible values, without comparing them with their goals. */
@Tag("e2e")
class BenchmarksTest {
    private static final Plan SHORTEST =
            new Plan(2, 1, 1, Duration.ofSeconds(1), 1, 1, 1, Duration.ofSeconds(1), 1, Duration.ofSeconds(1));

    @ParameterizedTest
    @EnumSource
    void measuresFailoverDelay(Contender contender) {
        Map<String, Reading> readings = new Failover(100, false).measure(contender, SHORTEST);

        assertThat(readings.keySet())
                .containsExactlyInAnyOrder("advertisement-p50", "advertisement-max", "arp-p50", "arp-max");
        assertThat(readings.values())
                .allSatisfy(reading -> assertThat(reading.value().orElseThrow())
                        .isNotNegative()
                        .isFinite());
    }

    @ParameterizedTest
    @EnumSource
    void measuresStartTime(Contender contender) {
        Map<String, Reading> readings = new StartUp().measure(contender, SHORTEST);

        assertThat(readings.get("p50").value().orElseThrow()).isPositive().isFinite();
    }
}
