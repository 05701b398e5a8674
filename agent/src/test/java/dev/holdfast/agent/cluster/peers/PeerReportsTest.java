package dev.holdfast.agent.cluster.peers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.gate.HeartbeatFactory;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the bounded table of reports. */
class PeerReportsTest {

    @Test
    void firstReportAboutAddressesCountsAsChange() {
        PeerReports reports = new PeerReports();

        assertThat(reports.recordReport(SampleMessages.report())).isTrue();
        assertThat(reports.recordReport(SampleMessages.report())).isFalse();
    }

    @Test
    void evictsUnexpectedAgentsWhenFull() {
        PeerReports reports = new PeerReports();
        for (int i = 0; i < 2 * PeerReports.MAX_AGENTS; i++) {
            reports.recordReport(HeartbeatFactory.withoutSwarm("invented" + i, /* master= */ false));
        }
        assertThat(reports.snapshot()).hasSize(PeerReports.MAX_AGENTS);

        reports.evictUnexpectedIfFull(Set.of("b"));
        reports.recordReport(HeartbeatFactory.withoutSwarm("b", /* master= */ false));
        assertThat(reports.snapshot()).extracting(KnownPeers.Peer::name).containsExactly("b");
    }
}
