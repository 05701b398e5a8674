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
    private static final long OLD_EPOCH = 0;
    private static final long NEW_EPOCH = 1;
    private static final List<DroppedChange> DROPPED_SECRET =
            List.of(new DroppedChange(DroppedChange.Kind.SECRET, "key", DroppedChange.ChangeType.CREATED));

    /** The start of the warning, as a regular expression. */
    private static final String SUPERSEDED = "A living quorum was overruled";

    private static final String NO_WARNING = "";

    private List<DroppedChange> dropped = List.of();
    private final WorldBuilder builder = new WorldBuilder()
            .addSensor(query -> query instanceof Query.FindDroppedChanges ? new ApiReply.Ok<>(dropped) : null)
            .withLeader(leader(1), manager(2), manager(3))
            .runSeconds(60)
            .withLeader(leader(1), manager(2), unreachable(3));

    /** Returns the report of an agent that follows m3 and has never forced. */
    private static AgentReport report(int hostNumber, long epoch) {
        return RuleFixtures.reportWithLeader("a" + hostNumber, hostNumber, "m3", epoch);
    }

    private static AgentReport forcedSecondsAgo(int seconds, AgentReport report) {
        ForceReport forces = new ForceReport(Optional.of(seconds), Optional.empty());
        return RuleFixtures.with(report, "healing", RuleFixtures.with(report.healing(), "forces", forces));
    }

    private static String findingsText(WorldBuilder builder) {
        return PartitionFindings.of(builder.runSeconds(1).world()).stream()
                .map(Finding::text)
                .collect(Collectors.joining());
    }

    /** Keeps the quorum of m1 and m2 working for the first period, and powered off for the second. */
    private void workThenPowerOff(int workingSeconds, int offSeconds) {
        builder.runSeconds(workingSeconds).advanceClock(Duration.ofSeconds(offSeconds));
    }

    /** Restarts the agent, which then finds all three managers reunited under the leader m3. */
    private void reunite(AgentReport m3, AgentReport m2) {
        builder.restartAgent().receiveReports(m3).receiveReports(m2).withLeader(manager(1), manager(2), leader(3));
    }

    private void reuniteAfterForceByM3(int secondsAgo) {
        reunite(forcedSecondsAgo(secondsAgo, report(3, NEW_EPOCH)), report(2, NEW_EPOCH));
    }

    /** Asserts the warning on this host, again after a restart of the agent, and on a worker that gets its report. */
    private void assertWarningEverywhere(String expectedPattern) {
        assertThat(findingsText(builder)).matches(expectedPattern);
        assertThat(findingsText(builder.restartAgent().runSeconds(60))).matches(expectedPattern);
        assertThat(builder.world().persistentState().lostManagers().lost()).isEmpty();
        WorldBuilder worker = new WorldBuilder()
                .withDocker(SwarmState.WORKER)
                .receiveReports(AgentReportFactory.create("a1", builder.world()));
        assertThat(findingsText(worker)).matches(expectedPattern);
    }

    @Test
    void warnsEvenIfNoChangeWasDropped() {
        builder.runSeconds(100);
        reuniteAfterForceByM3(/* secondsAgo= */ 40);
        assertWarningEverywhere(SUPERSEDED + ": host3 .* No change of theirs is missing.");
    }

    @Test
    void namesDroppedChanges() {
        dropped = DROPPED_SECRET;
        builder.runSeconds(100);
        reuniteAfterForceByM3(/* secondsAgo= */ 40);
        assertWarningEverywhere(SUPERSEDED + ".* dropped: secret key \\(created\\).");
    }

    @Test
    void warnsIfQuorumWasPoweredOffOnlyAfterForce() {
        workThenPowerOff(100, 900);
        reuniteAfterForceByM3(/* secondsAgo= */ 940);
        assertWarningEverywhere(SUPERSEDED + ".*");
    }

    @Test
    void warnsIfAgentFirstStartedAfterForce() {
        builder.runSeconds(100);
        reuniteAfterForceByM3(/* secondsAgo= */ 200);
        assertWarningEverywhere(SUPERSEDED + ".*");
    }

    @ParameterizedTest
    @CsvSource({"100, 900, 500", "2, 100, 65"})
    void doesNotWarnIfQuorumWasPoweredOffBeforeForce(int workingSeconds, int offSeconds, int secondsSinceForce) {
        workThenPowerOff(workingSeconds, offSeconds);
        reuniteAfterForceByM3(secondsSinceForce);
        assertWarningEverywhere(NO_WARNING);
    }

    @Test
    void namesDroppedChangesEvenIfQuorumWasPoweredOffBeforeForce() {
        dropped = DROPPED_SECRET;
        workThenPowerOff(100, 900);
        reuniteAfterForceByM3(/* secondsAgo= */ 500);
        assertWarningEverywhere("host3 forced with an older copy.* secret key.*");
    }

    @Test
    void doesNotWarnIfLostManagerNeverForced() {
        builder.runSeconds(100);
        reunite(report(3, OLD_EPOCH), report(2, OLD_EPOCH));
        assertWarningEverywhere(NO_WARNING);
    }

    @Test
    void doesNotWarnAboutForceLongBeforeLoss() {
        builder.runSeconds(100);
        reunite(forcedSecondsAgo(9000, report(3, OLD_EPOCH)), report(2, OLD_EPOCH));
        assertWarningEverywhere(NO_WARNING);
    }

    @Test
    void doesNotWarnIfMemberOfOwnQuorumForcedLast() {
        workThenPowerOff(100, 900);
        reunite(forcedSecondsAgo(9000, report(3, NEW_EPOCH)), forcedSecondsAgo(50, report(2, NEW_EPOCH)));
        assertWarningEverywhere(NO_WARNING);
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
                .receiveReports(forcedSecondsAgo(60, report(3, NEW_EPOCH)));
        assertThat(findingsText(builder)).contains("secret key");
        dropped = List.of();
        assertThat(findingsText(builder)).isEmpty();
    }

    @Test
    void warnsOnlyAfterAdoptingForcedStateEvenIfForcingHostIsLostAgain() {
        builder.runSeconds(100)
                .receiveReports(forcedSecondsAgo(40, report(3, NEW_EPOCH)))
                .withLeader(leader(1), manager(2), manager(3));
        assertThat(findingsText(builder)).isEmpty();
        builder.withDocker(SwarmState.WORKER)
                .stopReports("a3")
                .runSeconds(20)
                .withLeader(manager(1), leader(2), unreachable(3));
        assertThat(findingsText(builder)).startsWith("A living quorum was overruled: host3");
    }
}
