package dev.holdfast.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.PageReader.Outage;
import dev.holdfast.lab.PageReader.Reading;
import java.time.Duration;
import java.time.Instant;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PageReaderTest {
    /** Each character is one reading per second, in which x is a success and a dot is a failure. */
    @ParameterizedTest
    @CsvSource({
        "'', 0, 0",
        "xxxx, 0, 0",
        "xx.x, 2, 2",
        "xx..x.x, 5, 3",
        "x..., 3, 3",
        "..xx, 2, 2",
        "...., 3, 3",
    })
    void measuresGapBetweenConsecutivePages(String readings, int total, int longest) {
        Outage outage = Outage.of(IntStream.range(0, readings.length())
                .mapToObj(i -> new Reading(Instant.ofEpochSecond(i), readings.charAt(i) == 'x'))
                .toList());

        assertThat(outage).isEqualTo(new Outage(Duration.ofSeconds(total), Duration.ofSeconds(longest)));
    }
}
