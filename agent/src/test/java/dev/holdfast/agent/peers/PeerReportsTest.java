package dev.holdfast.agent.peers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.gate.OwnReport;
import dev.holdfast.swarm.core.world.Hosts;
import java.util.Set;
import org.junit.jupiter.api.Test;

class PeerReportsTest {

    @Test
    void whoeverMakesUpNamesKeepsNobodyOut() {
        PeerReports heard = new PeerReports();
        for (int i = 0; i < 300; i++) {
            heard.recordReport(OwnReport.withoutSwarm("liar" + i, false));
        }
        assertThat(heard.all()).hasSize(256);
        heard.makeRoom(Set.of("b"));
        heard.recordReport(OwnReport.withoutSwarm("b", false));
        assertThat(heard.all()).extracting(Hosts.Host::name).containsExactly("b");
    }
}
