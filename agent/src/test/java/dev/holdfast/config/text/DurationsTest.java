package dev.holdfast.config.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the parsing and formatting of durations in a configuration. */
class DurationsTest {

    @ParameterizedTest
    @CsvSource({
        "0, PT0S",
        "0s, PT0S",
        "100ms, PT0.1S",
        "1s, PT1S",
        "0.1s, PT0.1S",
        "0.01s, PT0.01S",
        "1.5ms, PT0.0015S",
        "10m, PT10M",
        "2h, PT2H",
        "1d, PT24H",
        "5 s, PT5S",
        "30 seconds, PT30S",
        "2 minutes, PT2M",
        "1 day, PT24H",
        "500 millis, PT0.5S",
        "1.5 hours, PT1H30M",
        "250us, PT0.00025S",
        "1S, PT1S",
        "' 30 Sec ', PT30S",
        "5min, PT5M",
        "2 hrs, PT2H",
        ".5s, PT0.5S",
        "1m30s, PT1M30S",
        "1h 30m, PT1H30M"
    })
    void parsesNumberWithUnit(String text, Duration time) {
        assertThat(Durations.parse(text)).isEqualTo(time);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "1", "30", "-1s", "+1s", "1 fortnight", "s", "1.s", "1e3s", "1,5s", "1m30", "1 000ms", "٣s"})
    void rejectsMalformedText(String text) {
        assertThatIllegalArgumentException().isThrownBy(() -> Durations.parse(text));
    }

    @Test
    void capsHugeDurationInsteadOfOverflowing() {
        assertThat(Durations.parse("999999999d")).isEqualTo(Duration.ofNanos(Long.MAX_VALUE));
    }

    @Test
    void parsesFractionsWithoutRoundingError() {
        for (int centiseconds = 0; centiseconds < 5000; centiseconds++) {
            String text = "%d.%02ds".formatted(centiseconds / 100, centiseconds % 100);
            assertThat(Durations.parse(text)).isEqualTo(Duration.ofMillis(centiseconds * 10L));
        }
    }

    @Test
    void roundTripsRandomDurations() {
        Random random = new Random(20260101);
        for (int i = 0; i < 10_000; i++) {
            long micros = random.nextLong(1L << random.nextInt(1, 45));
            Duration time = Duration.ofSeconds(micros / 1_000_000, micros % 1_000_000 * 1000);
            assertThat(Durations.parse(Durations.format(time))).isEqualTo(time);
        }
    }
}
