package dev.holdfast.agent.monitoring.status.format;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.monitoring.status.Reports;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the text of {@code holdfast status HOST} for Swarm reports that are given as partial JSON. */
class HealTextTest {
    @ParameterizedTest
    @CsvSource({
        // The age of the poll in seconds (it is stale from 12), and the expected second line.
        "11, VRRP role: MASTER",
        "12, '  This may be out of date: Docker last responded 12 s ago.'",
        // The clock was set back.
        "-60, VRRP role: MASTER"
    })
    void warnsBelowTheStateIfLastPollIsStale(int ageSeconds, String secondLine) {
        HostReport report = reportOf("""
                {"master": true, "state": "HAS_LEADER", "observedAt": "1970-01-01T00:00:00Z"}""");

        String text = HealText.formatStatus(report, Clock.fixed(Instant.EPOCH.plusSeconds(ageSeconds), ZoneOffset.UTC));

        assertThat(text.lines()).startsWith("Swarm: HAS_LEADER", secondLine);
    }

    @Test
    void toleratesPlanAndReasonOfNewerAgent() {
        HostReport report = reportOf("""
                {"plan": "new-action", "reason": "new-reason", "explanation": "something new"}""");

        assertThat(HealText.formatStatus(report, Clock.systemUTC()))
                .contains("Recovery decision: new action [unknown]: something new");
    }

    private static HostReport reportOf(String swarmJson) {
        return Reports.read(
                Reports.withHostDefaults(Reports.parse("{\"swarm\": " + swarmJson + "}")), HostReport.class);
    }
}
