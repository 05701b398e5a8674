package dev.holdfast.swarm.core.rules;

import static dev.holdfast.swarm.core.NodeBuilder.leader;
import static dev.holdfast.swarm.core.NodeBuilder.manager;
import static dev.holdfast.swarm.core.NodeBuilder.outsideRaft;
import static dev.holdfast.swarm.core.NodeBuilder.unreachable;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.PartitionFindings;
import dev.holdfast.swarm.core.gate.HeartbeatFactory;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Query;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the warning after a working quorum was <em>superseded</em>: managers m1 (this host) and m2 lose contact with m3
 * and keep their leader. If m3 meanwhile forces a new cluster and then returns, Docker silently replaces their Raft
 * state with that of m3, which discards their changes. An agent's epoch counts the forced recoveries in the history of
 * its Raft state.
 *
 * <p>Each test starts at the moment when m3 is lost, after the agent has run for a minute in a healthy cluster.
 */
class SupersededQuorumTest {
    /** How long m1 and m2 keep working without m3. */
    private static final int WORKING_SECONDS = 100;
    /** How long m1 and m2 are then powered off, in the tests that do so. */
    private static final int OFF_SECONDS = 900;

    private static final int LONG_BEFORE_LOSS = 9000;
    private static final long OLD_EPOCH = 0;
    private static final long NEW_EPOCH = 1;

    private static final String SPLIT_BRAIN =
            "The Swarm had a split-brain. host3 forced a new cluster while the other managers still had a leader. Docker has discarded any changes that were made on their side while host3 was unreachable. This warning expires after a day.";
    private static final String OUTDATED_STATE =
            "The Swarm was recovered from an outdated state. host3 forced a new cluster after the other managers had kept working without it. Docker has discarded any changes that were made on their side while host3 was unreachable. This warning expires after a day.";
    private static final String NO_WARNING = "";

    private final WorldBuilder builder = new WorldBuilder();

    @BeforeEach
    void loseM3() {
        builder.withLeader(leader(1), manager(2), manager(3)).runSeconds(60);
        builder.withLeader(leader(1), manager(2), unreachable(3));
    }

    /** Returns a builder for the report of an agent that follows m3. */
    private static ManagerReportBuilder report(int hostNumber, long epoch) {
        return new ManagerReportBuilder(hostNumber).leader("m3").epoch(epoch);
    }

    /** Runs one more second, and returns the text of the warnings. */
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
    private void reunite(ManagerReportBuilder m3, ManagerReportBuilder m2) {
        builder.restartAgent()
                .receiveReports(m3.build())
                .receiveReports(m2.build())
                .withLeader(manager(1), manager(2), leader(3));
    }

    private void reuniteAfterForceByM3(int secondsAgo) {
        reunite(report(3, NEW_EPOCH).forcedSecondsAgo(secondsAgo), report(2, NEW_EPOCH));
    }

    /** Asserts the warning on this host, again after a restart of the agent, and on a worker that gets its report. */
    private void assertWarningEverywhere(String expected) {
        assertThat(findingsText(builder)).isEqualTo(expected);
        assertThat(findingsText(builder.restartAgent().runSeconds(60))).isEqualTo(expected);
        assertThat(builder.world().persistentState().lostManagers().lost()).isEmpty();
        WorldBuilder worker = new WorldBuilder()
                .withDocker(SwarmState.WORKER)
                .receiveReports(HeartbeatFactory.create("a1", builder.world()));
        assertThat(findingsText(worker)).isEqualTo(expected);
    }

    @Test
    void warnsIfQuorumStillHadLeader() {
        builder.runSeconds(WORKING_SECONDS);
        reuniteAfterForceByM3(/* secondsAgo= */ 40);
        assertWarningEverywhere(SPLIT_BRAIN);
    }

    @Test
    void warnsIfQuorumWasPoweredOffOnlyAfterForce() {
        workThenPowerOff(WORKING_SECONDS, OFF_SECONDS);
        reuniteAfterForceByM3(/* secondsAgo= */ OFF_SECONDS + 40);
        assertWarningEverywhere(SPLIT_BRAIN);
    }

    @Test
    void warnsIfAgentFirstStartedAfterForce() {
        builder.runSeconds(WORKING_SECONDS);
        reuniteAfterForceByM3(/* secondsAgo= */ WORKING_SECONDS + 100);
        assertWarningEverywhere(SPLIT_BRAIN);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # seconds working, then seconds powered off, seconds since the force, warning
            100, 900, 500, true
             25, 900, 500, true
             15, 100,  65, false
              2, 100,  65, false
            """)
    void warnsAfterQuorumWasPoweredOffOnlyIfItHadTimeToMakeChanges(
            int workingSeconds, int offSeconds, int secondsSinceForce, boolean warns) {
        workThenPowerOff(workingSeconds, offSeconds);
        reuniteAfterForceByM3(secondsSinceForce);
        assertWarningEverywhere(warns ? OUTDATED_STATE : NO_WARNING);
    }

    /**
     * A frozen leader keeps answering as the leader for some seconds after it resumes. Managers that reconnect or boot
     * together can also elect a leader before they are evicted.
     */
    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void doesNotWarnAboutLeaderThatOnlyReappearedBrieflyAfterForce(boolean rebooted, boolean evicted) {
        workThenPowerOff(/* workingSeconds= */ 4, /* offSeconds= */ 60);
        if (rebooted) {
            builder.restartAgent().withDocker(SwarmState.NO_LEADER).runSeconds(1);
        }
        builder.withLeader(leader(1), manager(2), unreachable(3)).runSeconds(25);
        if (evicted) {
            builder.withDocker(SwarmState.WORKER).runSeconds(20);
        }
        reuniteAfterForceByM3(/* secondsAgo= */ evicted ? 66 : 46);
        assertWarningEverywhere(NO_WARNING);
    }

    /** After it has resumed, m1 forwards its requests to the forced cluster, in which m2 has not reappeared yet. */
    @Test
    void doesNotTakeLeaderOfForcedClusterForItsOwn() {
        builder.withLeader(manager(1), manager(2), leader(3)).runSeconds(60);
        builder.withLeader(manager(1), unreachable(2), leader(3));
        workThenPowerOff(/* workingSeconds= */ 4, /* offSeconds= */ 60);
        builder.withLeader(outsideRaft(1), unreachable(2), leader(3)).runSeconds(60);
        builder.withDocker(SwarmState.WORKER).runSeconds(20);
        reuniteAfterForceByM3(/* secondsAgo= */ 101);
        assertWarningEverywhere(NO_WARNING);
    }

    @Test
    void warnsIfSwarmWasChangedWhileLeaderBrieflyReappeared() {
        workThenPowerOff(/* workingSeconds= */ 4, /* offSeconds= */ 60);
        builder.runSeconds(10);
        builder.apply(new Observation.DockerEvent(
                Query.EventType.SERVICE, builder.world().now()));
        builder.runSeconds(15).withDocker(SwarmState.WORKER).runSeconds(20);
        reuniteAfterForceByM3(/* secondsAgo= */ 66);
        assertWarningEverywhere(SPLIT_BRAIN);
    }

    /** The agent cannot know for how long there has been a leader, or what was changed before it started. */
    @Test
    void warnsIfAgentStartedUnderLeaderThatWasThenEvicted() {
        workThenPowerOff(/* workingSeconds= */ 4, /* offSeconds= */ 60);
        builder.restartAgent().runSeconds(10).withDocker(SwarmState.WORKER).runSeconds(20);
        reuniteAfterForceByM3(/* secondsAgo= */ 66);
        assertWarningEverywhere(SPLIT_BRAIN);
    }

    @Test
    void warnsIfQuorumResumedAndKeptWorkingAfterForce() {
        workThenPowerOff(/* workingSeconds= */ 4, /* offSeconds= */ 60);
        builder.runSeconds(WORKING_SECONDS);
        reuniteAfterForceByM3(/* secondsAgo= */ WORKING_SECONDS + 21);
        assertWarningEverywhere(SPLIT_BRAIN);
    }

    @Test
    void doesNotWarnIfLostManagerNeverForced() {
        builder.runSeconds(WORKING_SECONDS);
        reunite(report(3, OLD_EPOCH), report(2, OLD_EPOCH));
        assertWarningEverywhere(NO_WARNING);
    }

    @Test
    void doesNotWarnAboutForceLongBeforeLoss() {
        builder.runSeconds(WORKING_SECONDS);
        reunite(report(3, OLD_EPOCH).forcedSecondsAgo(LONG_BEFORE_LOSS), report(2, OLD_EPOCH));
        assertWarningEverywhere(NO_WARNING);
    }

    @Test
    void doesNotWarnIfMemberOfOwnQuorumForcedLast() {
        workThenPowerOff(WORKING_SECONDS, OFF_SECONDS);
        reunite(
                report(3, NEW_EPOCH).forcedSecondsAgo(LONG_BEFORE_LOSS),
                report(2, NEW_EPOCH).forcedSecondsAgo(50));
        assertWarningEverywhere(NO_WARNING);
    }

    /**
     * Just after m3 has returned, it loses power together with m1. The survivor m2 forces a new cluster, which evicts m1
     * when it boots. Only an increase of the epoch that m2 does not account for points to m3.
     */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # epoch, seconds since m2 forced a new cluster, warning
            1,   50, false
            2,   50, true
            1, 9000, true
            """)
    void blamesLostManagerOnlyForForceThatNoOtherHostReports(long epoch, int secondsSinceForce, boolean warns) {
        builder.runSeconds(WORKING_SECONDS);
        builder.withLeader(leader(1), manager(2), manager(3));
        workThenPowerOff(/* workingSeconds= */ 10, /* offSeconds= */ 80);
        builder.restartAgent().withDocker(SwarmState.WORKER).runSeconds(20);
        builder.receiveReports(report(2, epoch)
                        .leader("m2")
                        .forcedSecondsAgo(secondsSinceForce)
                        .build())
                .withLeader(manager(1), leader(2), manager(3));
        assertThat(findingsText(builder)).isEqualTo(warns ? OUTDATED_STATE : NO_WARNING);
    }

    @Test
    void detectsForceWithoutHeartbeat() {
        builder.runSeconds(WORKING_SECONDS);
        // No agent reports the forced recovery, but its traces show: m1 is evicted from Raft for a while, and m2 still
        // is.
        builder.withDocker(SwarmState.WORKER).runSeconds(20);
        builder.restartAgent().withLeader(manager(1), outsideRaft(2), leader(3));
        assertThat(findingsText(builder.runSeconds(600))).isEqualTo(SPLIT_BRAIN);
    }

    @Test
    void warnsIfReportOfForceArrivesAfterManagersHaveReunited() {
        builder.runSeconds(WORKING_SECONDS);
        builder.withLeader(manager(1), manager(2), leader(3)).runSeconds(20);
        builder.receiveReports(report(3, NEW_EPOCH).forcedSecondsAgo(60).build());
        assertThat(findingsText(builder)).isEqualTo(SPLIT_BRAIN);
    }

    @Test
    void warningExpiresAfterOneDayEvenIfReportingHostIsGone() {
        builder.runSeconds(WORKING_SECONDS);
        reuniteAfterForceByM3(/* secondsAgo= */ 40);
        WorldBuilder worker = new WorldBuilder()
                .withDocker(SwarmState.WORKER)
                .receiveReports(
                        HeartbeatFactory.create("a1", builder.runSeconds(1).world()))
                .stopReports("a1");

        for (WorldBuilder host : List.of(builder, worker)) {
            assertThat(findingsText(host.advanceClock(Duration.ofHours(23)))).isEqualTo(SPLIT_BRAIN);
            assertThat(findingsText(host.advanceClock(Duration.ofHours(2)))).isEmpty();
        }
        assertThat(builder.world().persistentState().lostManagers().superseded())
                .isEmpty();
    }

    @Test
    void warnsOnlyAfterAdoptingForcedStateEvenIfForcingHostIsLostAgain() {
        builder.runSeconds(WORKING_SECONDS);
        // Host 3 is back and reports its forced recovery, but m1 still leads the old Raft state.
        builder.receiveReports(report(3, NEW_EPOCH).forcedSecondsAgo(40).build());
        builder.withLeader(leader(1), manager(2), manager(3));
        assertThat(findingsText(builder)).isEmpty();

        // Then m1 is evicted from Raft, and returns with the forced state. By now m3 is gone again.
        builder.withDocker(SwarmState.WORKER).stopReports("a3").runSeconds(20);
        builder.withLeader(manager(1), leader(2), unreachable(3));
        assertThat(findingsText(builder)).isEqualTo(SPLIT_BRAIN);
    }
}
