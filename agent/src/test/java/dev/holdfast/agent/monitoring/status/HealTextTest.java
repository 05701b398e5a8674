package dev.holdfast.agent.monitoring.status;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HealTextTest {
    @ParameterizedTest
    @CsvSource({
        "11, This host: MASTER",
        "12, '  this may be out of date: Docker was last read 12 s ago'",
        // The clock was set back.
        "-60, This host: MASTER"
    })
    void anOverduePollIsToldRightBelowTheState(int ageSeconds, String secondLine) throws Exception {
        JsonNode heal = new ObjectMapper().readTree("""
                {"swarm": {"enabled": true, "master": true, "state": "HAS_LEADER", "observedAt": "%s"}}""".formatted(Instant.EPOCH));
        assertThat(HealText.formatStatus(
                                new HealReport(
                                        Reports.read(Reports.withSwarmDefaults(heal.path("swarm")), SwarmReport.class),
                                        null,
                                        List.of()),
                                Instant.EPOCH.plusSeconds(ageSeconds))
                        .lines())
                .startsWith("Swarm: HAS_LEADER", secondLine);
    }

    @Test
    void aForceBySomebodyElseIsOnRecord() {
        JsonNode swarm = Reports.withSwarmDefaults(Reports.parse("{\"foreignForce\": {\"host\": \"b\"}}"));
        assertThat(HealText.formatStatus(
                        new HealReport(Reports.read(swarm, SwarmReport.class), null, List.of()), Instant.EPOCH))
                .contains("somebody else forced a new cluster on b")
                .doesNotContain("none on record");
    }
}
