package dev.holdfast.swarm.core.world;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.EngineFault;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.time.Moment;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how the {@link World} processes polls of Docker, out-of-order query results and the reports of peers. */
class WorldTest {

    private static final Moment START = new Moment(0, Instant.EPOCH);
    private static final Moment THREE_MINUTES_LATER = START.plus(Duration.ofMinutes(3));
    private static final Hosts.Host HEALTHY_PEER = Hosts.Host.of(report(SwarmState.HAS_LEADER), START);
    /** The report of an agent whose polls of Docker hang. */
    private static final AgentReport STATELESS_REPORT = report(null);

    private static AgentReport report(SwarmState state) {
        return Scene.report(2, state, null);
    }

    /** Returns the peer's planned outage, assuming that the Swarm has just lost its leader. */
    private static Optional<String> plannedOutage(Hosts.Host peer, Moment now) {
        return peer.expectedBack(now, now);
    }

    private static Engine.Reading pollResult(SwarmState state, String nodeId, String folder) {
        return new Engine.Reading(
                new SwarmSnapshot(
                        state,
                        "",
                        null,
                        nodeId,
                        "",
                        List.of(),
                        List.of(),
                        null,
                        0,
                        EngineFault.NONE,
                        SwarmSnapshot.LocalState.OTHER),
                folder,
                false);
    }

    @ParameterizedTest
    @CsvSource({"DOCKER_DOWN, '', false", "INACTIVE, '', false", "WORKER, w1, true", "LOCKED, '', true"})
    void remembersSwarmMembershipAndDataFolderAcrossRestart(SwarmState state, String nodeId, boolean wasInSwarm) {
        Memory persisted = new Scene()
                .fact(new Question.Poll(), pollResult(state, nodeId, "/data/docker"))
                .restart()
                .fact(new Question.Poll(), pollResult(SwarmState.DOCKER_DOWN, "", ""))
                .world()
                .memory();
        assertThat(persisted.everInSwarm()).isEqualTo(wasInSwarm);
        assertThat(persisted.dataFolder()).isEqualTo("/data/docker");
    }

    @ParameterizedTest
    @CsvSource({"NO_LEADER, 14, true", "NO_LEADER, 16, false", "DOCKER_DOWN, 28, true"})
    void restartsStateTimerAfterLongGapUnlessDockerIsDown(SwarmState state, int gapSeconds, boolean unchanged) {
        World world = new Scene()
                .engine(state)
                .tick(Duration.ofSeconds(gapSeconds))
                .engine(state)
                .world();
        assertThat(world.engine().poll().heldFor(Duration.ofSeconds(gapSeconds)))
                .isEqualTo(unchanged);
    }

    @Test
    void ignoresResultOfEarlierRequest() {
        Scene builder = new Scene();
        Moment now = builder.world().now();
        builder.tell(
                new Observation.Answered<>(new Question.Addresses(), Set.of(), now.minus(Duration.ofSeconds(1)), now));
        assertThat(builder.world().answer(new Question.Addresses()).orElseThrow())
                .isNotEmpty();
    }

    @Test
    void seesNoPlannedOutageInHealthyPeer() {
        assertThat(plannedOutage(HEALTHY_PEER, START)).isEmpty();
    }

    @Test
    void treatsShutdownAsPlannedDespiteReportInTransit() {
        Hosts.Host peer =
                HEALTHY_PEER.reports(STATELESS_REPORT, START).leaves(START).reports(STATELESS_REPORT, START);
        assertThat(plannedOutage(peer, START)).contains("was shut down");
    }

    @Test
    void forgetsShutdownWhenPeerReportsAgainLater() {
        Hosts.Host peer = HEALTHY_PEER.leaves(START).reports(report(SwarmState.HAS_LEADER), THREE_MINUTES_LATER);
        assertThat(plannedOutage(peer, THREE_MINUTES_LATER)).isEmpty();
    }

    @Test
    void treatsHandOverAsPlannedUntilItExpiresOrIsUndone() {
        Hosts.Host peer = HEALTHY_PEER.handsOver(START);
        assertThat(plannedOutage(peer, START)).contains("has handed its address over");
        assertThat(peer.expectedBack(START.plus(Duration.ofMinutes(6)), START)).isEmpty();
        assertThat(plannedOutage(peer.backInService(), START)).isEmpty();
    }

    @Test
    void treatsDockerOutageAsRestartForThreeMinutes() {
        Hosts.Host down = HEALTHY_PEER.reports(report(SwarmState.DOCKER_DOWN), START);
        Hosts.Host hanging = down.reports(STATELESS_REPORT, START);
        Hosts.Host restarted = down.reports(report(SwarmState.NO_LEADER), START);
        Hosts.Host stillDown = down.reports(report(SwarmState.DOCKER_DOWN), THREE_MINUTES_LATER);

        assertThat(plannedOutage(down, START).orElseThrow()).startsWith("restarts its engine");
        assertThat(plannedOutage(hanging, START).orElseThrow()).startsWith("restarts its engine");
        assertThat(plannedOutage(restarted, START)).isEmpty();
        assertThat(plannedOutage(stillDown, THREE_MINUTES_LATER)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"HAS_LEADER, NO_LEADER", "NO_LEADER, HAS_LEADER"})
    void prefersPollWithLeaderWhenPollsOverlap(SwarmState fastPoll, SwarmState slowPoll) {
        Scene builder = new Scene().engine(fastPoll);
        Moment now = builder.world().now();
        builder.tell(new Observation.Answered<>(
                new Question.Poll(), pollResult(slowPoll, "m1", ""), now.minus(Duration.ofSeconds(1)), now));
        assertThat(builder.world().engine().state()).isEqualTo(SwarmState.HAS_LEADER);
    }
}
