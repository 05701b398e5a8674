package dev.holdfast.agent.monitoring.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.monitoring.history.SimulatedHistory;
import dev.holdfast.agent.monitoring.status.ClusterReport;
import dev.holdfast.agent.monitoring.status.Reports;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the wording of alert messages on host "c". In the JSON fixtures, an agent without a status is unreachable. */
class MessageComposerTest {
    private static final Timestamp NOW = new Timestamp(0, Instant.EPOCH);

    private final SimulatedHistory history = new SimulatedHistory("c", () -> NOW);

    @Test
    void takesTitleFromNewestNotice() {
        history.recordNotice("The policy is now observe");
        history.recordNotice("The policy is now guarded");

        AlertMessage message = compose("""
                {"agents": [{"address": "this host", "status": {"node": "c"}}]}""");

        assertThat(message.title()).isEqualTo("The policy is now guarded");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # policy | plan  | reason         | witness responds | expected title     | expected part of the text
            guarded | wait   | hold           | true  | 2 of 3 hosts are down         | Holdfast will repair it in 20 s,
            guarded | wait   | boot-grace     | true  | 2 of 3 hosts are down         | does not repair it for the next 20 s. The host that would do it says: why.
            observe | wait   | hold           | true  | 2 of 3 hosts are down         | because the policy is observe
            guarded | refuse | witness-silent | false | c is cut off from the network | Check the cable of c
            """)
    void describesHealPlanForLostQuorum(
            String policy, String plan, String reason, boolean witnessResponds, String title, String text) {
        AlertMessage message = compose("""
                {"agents": [
                  {"address": "this host", "status": {"node": "c", "swarm": {
                    "enabled": true, "master": true, "state": "NO_LEADER",
                    "policy": "%s", "plan": "%s", "reason": "%s", "explanation": "why",
                    "waitingUntil": "1970-01-01T00:00:19.5Z", "witnesses": [{"answers": %s}]}}},
                  {"address": "a", "node": "a"},
                  {"address": "b", "node": "b"}]}""".formatted(policy, plan, reason, witnessResponds));

        assertThat(message.title()).isEqualTo(title);
        assertThat(message.text()).contains(text).containsOnlyOnce("To do");
    }

    @Test
    void advisesEndingMaintenanceOnLastHostAndPromisesNoRepair() {
        AlertMessage message = compose("""
                {"agents": [
                  {"address": "this host", "status": {"node": "c", "maintenance": true, "swarm": {
                    "enabled": true, "state": "NO_LEADER", "policy": "guarded",
                    "managers": [{"hostname": "a"}, {"hostname": "c"}]}}},
                  {"address": "a", "node": "a"}]}""");

        assertThat(message.text())
                .contains("no quorum", "sudo holdfast maintenance off")
                .doesNotContain("will repair");
    }

    private AlertMessage compose(String clusterJson) {
        ClusterReport report = Reports.cluster(Reports.parse(clusterJson), NOW.wall());
        ClusterView cluster = new ClusterView(report);
        return new MessageComposer(
                        cluster,
                        history.alertHistory("alerts.url"),
                        report.findings().toList(),
                        NOW.wall())
                .compose();
    }
}
