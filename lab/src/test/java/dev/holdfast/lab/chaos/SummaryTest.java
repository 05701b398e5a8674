package dev.holdfast.lab.chaos;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.shop.Store;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class SummaryTest {

    private static final String JOURNAL = """
            {"at":"2027-01-02T10:00:00Z","event":"decision","rule":"force","reason":"services-still-running"}
            {"at":"2027-01-02T10:00:01Z","event":"before","id":"01","action":"pause","reason":"away"}
            {"at":"2027-01-02T10:00:02Z","event":"after","id":"01","action":"pause","reason":"away","result":"failure","begun":"2027-01-02T10:00:01Z"}
            {"at":"2027-01-02T10:00:04Z","event":"after","id":"02","action":"pause","reason":"away","result":"success","begun":"2027-01-02T10:00:03Z"}
            {"at":"2027-01-02T10:00:05Z","event":"attempt","id":"03","action":"force","reason":null}
            {"at":"2027-01-02T10:00:06Z","event":"result","id":"03","action":"for
            """;

    @Test
    void reportsRecoveryTimesAndCountsEachOperationOnce() {
        Summary summary = new Summary();
        Episode forced = new Episode(Instant.EPOCH, Instant.EPOCH, List.of(ofSeconds(50)), List.of());
        Episode quiet = new Episode(Instant.EPOCH, Instant.EPOCH, List.of(), List.of());

        summary.addMeasurements(forced, report(List.of(), 40), JournalEntry.parse(JOURNAL));
        summary.addMeasurements(quiet, report(List.of(), 10), List.of());
        summary.addMeasurements(quiet, report(List.of(new Violation.Unreadable(Store.REDIS)), 300), List.of());
        List.of(Verdict.Kind.PASSED, Verdict.Kind.PASSED, Verdict.Kind.FAILED).forEach(summary::addVerdict);

        assertThat(summary.format()).isEqualTo("""
                Time in seconds                 count    min median    max
                last fault to forced recovery       1     50     50     50
                last step to healthy cluster        2     10     25     40
                redis outage per episode            2      7      7      7
                postgres outage per episode         2      0      0      0

                Action           Reason                       Results
                force            none                         1 running
                pause            away                         1 failure, 1 success

                Episodes: 2 passed, 0 with a known Docker fault, 0 with a documented race, 1 failed. In this run, 1 harmed data.
                """);
    }

    private static Checker.Report report(List<Violation> violations, int recoverySeconds) {
        return new Checker.Report(violations, ofSeconds(recoverySeconds), Map.of(Store.REDIS, ofSeconds(7)));
    }
}
