package dev.holdfast.agent.findings.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.swarm.core.cluster.NetworkAttachment;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.PeerReply.NodeStatus.Kind;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rejoin.LostAddresses;
import dev.holdfast.swarm.core.rules.RejoinFixture;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the findings about a rejoin that needs the operator. */
class RejoinFindingsTest extends RejoinFixture {
    @Test
    void reportsRotatedJoinTokenWithRepairCommands() {
        givenNode(SwarmState.BROKEN, Kind.UNREACHABLE);
        readmissionRefusal = Optional.of(new Plan.Refuse(Reason.JOIN_TOKEN_ROTATED));
        assertThat(decideAfterSeconds(WELL_PAST_GRACE)).isEqualTo(Decision.REFUSE_TOKEN_ROTATED);
        assertThat(Findings.of(builder.runRound(), "a1"))
                .filteredOn(finding -> finding.text().contains("rotated"))
                .singleElement()
                .extracting(finding -> String.join("\n", finding.remedy()))
                .asString()
                .contains("docker swarm join-token manager");
    }

    @Test
    void reconnectsWithoutRefusedAddressAndReportsThatUntilItIsRestored() {
        NetworkAttachment fixed = rejoinWithFixedAddress();
        builder.runSeconds(120);
        assertThat(attach(Result.FAILURE)).isEqualTo(fixed);
        assertThat(attach(Result.FAILURE)).isEqualTo(fixed);
        assertThat(attach(Result.SUCCESS)).isEqualTo(fixed.withoutFixedAddresses());
        execute(Decision.END_REJOIN, Result.SUCCESS);

        stubAttachment(fixed.withoutFixedAddresses());
        assertThat(Findings.of(builder.runSeconds(30).runRound(), "a"))
                .extracting(Finding::title)
                .contains("The container proxy on a has lost its fixed IP address");
        stubAttachment(fixed);
        assertThat(LostAddresses.find(builder.runSeconds(31).world())).isEmpty();
    }
}
