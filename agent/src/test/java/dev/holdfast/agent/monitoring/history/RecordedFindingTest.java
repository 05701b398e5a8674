package dev.holdfast.agent.monitoring.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import java.util.List;
import org.junit.jupiter.api.Test;

class RecordedFindingTest {
    @Test
    void hidesStoredNamesOfSecrets() {
        Finding stored = Finding.of(FindingCode.SWARM_DIVERGED, Finding.SWARM)
                .with("differences", List.of("secret db_password", "service web"));
        assertThat(RecordedFinding.of(stored).toFinding().text()).contains("differ in service web and 1 secret.");
    }
}
