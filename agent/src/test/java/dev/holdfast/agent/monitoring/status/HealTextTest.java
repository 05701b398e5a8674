package dev.holdfast.agent.monitoring.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the text of {@code holdfast status HOST} for Swarm reports that are given as partial JSON. */
class HealTextTest {
    @ParameterizedTest
    @CsvSource({
        // The age of the poll in seconds (it is stale from 12), and the expected second line.
        "11, Role: MASTER",
        "12, '  this may be out of date: Docker was last read 12 s ago'",
        // The clock was set back.
        "-60, Role: MASTER"
    })
    void warnsBelowTheStateIfLastPollIsStale(int ageSeconds, String secondLine) {
        HostReport report = reportOf("""
                {"enabled": true, "master": true, "state": "HAS_LEADER", "observedAt": "1970-01-01T00:00:00Z"}""");

        String text = HealText.formatStatus(report, Instant.EPOCH.plusSeconds(ageSeconds));

        assertThat(text.lines()).startsWith("Swarm: HAS_LEADER", secondLine);
    }

    @Test
    void toleratesPlanAndReasonOfNewerAgent() {
        HostReport report = reportOf("""
                {"enabled": true, "plan": "new-action", "reason": "new-reason", "explanation": "something new"}""");

        assertThat(HealText.formatStatus(report, Instant.EPOCH)).contains("Now: unknown [unknown]: something new");
    }

    private static HostReport reportOf(String swarmJson) {
        return Reports.read(
                Reports.withHostDefaults(Reports.parse("{\"swarm\": " + swarmJson + "}")), HostReport.class);
    }
}
