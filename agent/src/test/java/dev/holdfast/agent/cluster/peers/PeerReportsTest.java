package dev.holdfast.agent.cluster.peers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.gate.OwnReport;
import dev.holdfast.swarm.core.world.Hosts;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests that a flood of invented agent names cannot keep a real agent out of the bounded table of reports. */
class PeerReportsTest {

    @Test
    void evictsUnexpectedAgentsWhenFull() {
        PeerReports reports = new PeerReports();
        for (int i = 0; i < 300; i++) {
            reports.recordReport(OwnReport.withoutSwarm("liar" + i, false));
        }
        assertThat(reports.all()).hasSize(256);
        reports.makeRoom(Set.of("b"));
        reports.recordReport(OwnReport.withoutSwarm("b", false));
        assertThat(reports.all()).extracting(Hosts.Host::name).containsExactly("b");
    }
}
