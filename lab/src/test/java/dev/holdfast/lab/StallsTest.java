package dev.holdfast.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StallsTest {
    /** One core stalls from 100 to 200 ms and from 500 to 520 ms, and the other from 150 to 250 ms. */
    private static final String OUTPUT = """
            T: 0 (31667) P:99 I:2000 C:    500 Min:      8 Act:   12 Avg:   20 Max:  100000
            T: 0 Spike:  100000: TS:       200000
            T: 0 Spike:   20000: TS:       520000
            T: 1 Spike:  100000: TS:       250000
            spikes = 3
            """;

    @ParameterizedTest
    @CsvSource({"0, 100, 100", "0, 300, 150", "120, 220, 0", "240, 600, 330", "600, 900, 300"})
    void subtractsOnlyTheStallsWithinAnInterval(long from, long to, long running) {
        assertThat(Stalls.parse(OUTPUT).runningTime(Instant.ofEpochMilli(from), Instant.ofEpochMilli(to)))
                .hasMillis(running);
    }
}
