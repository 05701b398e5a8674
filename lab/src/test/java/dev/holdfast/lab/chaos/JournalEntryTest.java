package dev.holdfast.lab.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JournalEntryTest {

    private static final String JOURNAL = """
            {"at":"2027-01-03T10:07:30Z","event":"decision","rule":"force","decision":"wait","reason":"cooldown"}
            {"at":"2027-01-03T10:12:31Z","event":"attempt","id":"01","action":"force","reason":"quorum-lost"}
            {"at":"2027-01-03T10:12:32Z","event":"decision","rule":"force","decision":"wa
            """;

    @ParameterizedTest
    @CsvSource(textBlock = """
            cooldown,    2027-01-03T10:07:00Z, true
            cooldown,    2027-01-03T10:08:00Z, false
            backoff,     2027-01-03T10:07:00Z, false
            quorum-lost, 2027-01-03T10:07:00Z, false
            """)
    void findsOnlyLaterDecisionsWithTheGivenReason(String reason, Instant since, boolean expected) {
        assertThat(JournalEntry.hasDecision(JOURNAL, reason, since)).isEqualTo(expected);
    }
}
