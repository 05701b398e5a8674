package dev.holdfast.swarm.core.rules;

import static dev.holdfast.swarm.core.NodeBuilder.leader;
import static dev.holdfast.swarm.core.NodeBuilder.manager;
import static dev.holdfast.swarm.core.NodeBuilder.outsideRaft;
import static dev.holdfast.swarm.core.NodeBuilder.unreachable;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DroppedChange;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.PartitionFindings;
import dev.holdfast.swarm.core.gate.AgentReportFactory;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.ForceReport;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Query;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the warning after a working quorum was superseded. Managers m1 (this host) and m2 have lost contact with m3
 * and keep their leader. If m3 meanwhile runs {@code docker swarm init --force-new-cluster} (a force) and then
 * returns, Docker silently replaces their Raft state with that of m3, which drops their changes. An agent's epoch
 * counts the forces in the history of its Raft state.
 */
class SupersededQuorumTest {
    private static final List<DroppedChange> DROPPED_SECRET =
            List.of(new DroppedChange(DroppedChange.Kind.SECRET, "key", DroppedChange.ChangeType.CREATED));

    private List<DroppedChange> dropped = List.of();
    private final WorldBuilder builder = new WorldBuilder()
            .addSensor(query -> query instanceof Query.FindDroppedChanges ? new ApiReply.Ok<>(dropped) : null)
            .withLeader(leader(1), manager(2), manager(3))
            .runSeconds(60)
            .withLeader(leader(1), manager(2), unreachable(3));

    private static AgentReport reportOfForce(int hostNumber, Integer secondsAgo, long epoch) {
        AgentReport report = RuleFixtures.reportWithLeader("a" + hostNumber, hostNumber, "m3", epoch);
        ForceReport forces = new ForceReport(Optional.ofNullable(secondsAgo), Optional.empty());
        return RuleFixtures.with(report, "healing", RuleFixtures.with(report.healing(), "forces", forces));
    }

    private static String findingsText(WorldBuilder builder) {
        return PartitionFindings.of(builder.runSeconds(1).world()).stream()
                .map(Finding::text)
                .collect(Collectors.joining());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # The columns are the parameters below. An empty cell means that the manager never forced.
            100 | 0   | 40   | 1 |    | false | A living quorum was overruled: host3 .* No change of theirs is missing.
            100 | 0   | 40   | 1 |    | true  | A living quorum was overruled.* dropped: secret key .created..
            100 | 900 | 940  | 1 |    | false | A living quorum was overruled.*
            # This agent started after the force.
            100 | 0   | 200  | 1 |    | false | A living quorum was overruled.*
            # The quorum no longer had a leader when m3 forced.
            100 | 900 | 500  | 1 |    | false | ''
            2   | 100 | 65   | 1 |    | false | ''
            100 | 900 | 500  | 1 |    | true  | host3 forced with an older copy.* secret key.*
            # m3 did not force while it was away, or the latest force was made by m2.
            100 | 0   |      | 0 |    | false | ''
            100 | 0   | 9000 | 0 |    | false | ''
            100 | 900 | 9000 | 1 | 50 | false | ''
            """)
    void reportsOnAllHostsWhetherQuorumWasSuperseded(
            int secondsWithLeader,
            int secondsPoweredOff,
            Integer secondsSinceM3Forced,
            long epoch,
            Integer secondsSinceM2Forced,
            boolean secretDropped,
            String expectedPattern) {
        dropped = secretDropped ? DROPPED_SECRET : List.of();
        builder.runSeconds(secondsWithLeader)
                .advanceClock(Duration.ofSeconds(secondsPoweredOff))
                .restartAgent()
                .receiveReports(reportOfForce(3, secondsSinceM3Forced, epoch))
                .receiveReports(reportOfForce(2, secondsSinceM2Forced, epoch))
                .withLeader(manager(1), manager(2), leader(3));
        assertThat(findingsText(builder)).matches(expectedPattern);
        assertThat(findingsText(builder.restartAgent().runSeconds(60))).matches(expectedPattern);
        assertThat(builder.world().persistentState().lostManagers().lost()).isEmpty();
        WorldBuilder worker = new WorldBuilder()
                .withDocker(SwarmState.WORKER)
                .receiveReports(AgentReportFactory.create("a1", builder.world()));
        assertThat(findingsText(worker)).matches(expectedPattern);
    }

    @Test
    void detectsForceWithoutAgentReportAndWarnsUntilDismissed() {
        builder.runSeconds(100)
                .withDocker(SwarmState.WORKER)
                .runSeconds(20)
                .restartAgent()
                .withLeader(manager(1), outsideRaft(2), leader(3));
        assertThat(findingsText(builder.runSeconds(600))).startsWith("A living quorum was overruled");
        builder.apply(new Observation.PeerRequested("a2", new PeerRequest.Dismiss()));
        assertThat(findingsText(builder)).isEmpty();
        assertThat(findingsText(builder.restartAgent())).isEmpty();
    }

    @Test
    void clearsWarningOnceDroppedChangesAreRedeployed() {
        dropped = DROPPED_SECRET;
        builder.runSeconds(100)
                .withLeader(manager(1), manager(2), leader(3))
                .runSeconds(20)
                .receiveReports(reportOfForce(3, 60, 1));
        assertThat(findingsText(builder)).contains("secret key");
        dropped = List.of();
        assertThat(findingsText(builder)).isEmpty();
    }

    @Test
    void warnsOnlyAfterAdoptingForcedStateEvenIfForcingHostIsLostAgain() {
        builder.runSeconds(100).receiveReports(reportOfForce(3, 40, 1)).withLeader(leader(1), manager(2), manager(3));
        assertThat(findingsText(builder)).isEmpty();
        builder.withDocker(SwarmState.WORKER)
                .stopReports("a3")
                .runSeconds(20)
                .withLeader(manager(1), leader(2), unreachable(3));
        assertThat(findingsText(builder)).startsWith("A living quorum was overruled: host3");
    }
}
