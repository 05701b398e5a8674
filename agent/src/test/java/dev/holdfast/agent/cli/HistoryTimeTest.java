package dev.holdfast.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.time.ZonedDateTime;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HistoryTimeTest {
    @ParameterizedTest
    @CsvSource(textBlock = """
            30m,                       2027-01-05T10:30:00Z
            1h30m,                     2027-01-05T09:30:00Z
            2 hours ago,               2027-01-05T09:00:00Z
            2d,                        2027-01-03T11:00:00Z
            9:15,                      2027-01-05T08:15:00Z
            14:30,                     2027-01-04T13:30:00Z
            yesterday,                 2027-01-03T23:00:00Z
            2027-01-02,                2027-01-01T23:00:00Z
            2027-01-02 14:30,          2027-01-02T13:30:00Z
            2027-01-02T14:30:00Z,      2027-01-02T14:30:00Z
            2027-01-02T14:30:00+03:00, 2027-01-02T11:30:00Z
            2027-13-01,
            25:00,
            soon,
            """)
    void parsesTimesAsPeopleTypeThem(String text, Instant expected) {
        ZonedDateTime now = ZonedDateTime.parse("2027-01-05T12:00+01:00[Europe/Berlin]");
        assertThat(HistoryCommand.parseTime(text, now)).isEqualTo(Optional.ofNullable(expected));
    }
}
