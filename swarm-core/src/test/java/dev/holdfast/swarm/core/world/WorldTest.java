package dev.holdfast.swarm.core.world;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.SnapshotBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how the {@link World} processes polls of Docker, out-of-order query results and the reports of peers. */
class WorldTest {

    private static final Timestamp START = new Timestamp(0, Instant.EPOCH);
    private static final Timestamp THREE_MINUTES_LATER = START.plus(Duration.ofMinutes(3));
    private static final KnownPeers.Peer HEALTHY_PEER = KnownPeers.Peer.of(report(SwarmState.HAS_LEADER), START);
    /** The report of an agent whose polls of Docker hang. */
    private static final AgentReport STATELESS_REPORT = report(null);

    private static AgentReport report(SwarmState state) {
        return WorldBuilder.report(2, state);
    }

    /** Returns the peer's planned outage, assuming that the Swarm has just lost its leader. */
    private static Optional<String> plannedOutage(KnownPeers.Peer peer, Timestamp now) {
        return peer.describePlannedOutage(now, now);
    }

    private static DockerState.PollResult pollResult(SwarmState state, String nodeId, Optional<String> folder) {
        return new DockerState.PollResult(
                new SnapshotBuilder(state).nodeId(nodeId).build(), folder, /* liveRestore= */ false);
    }

    @ParameterizedTest
    @CsvSource({"DOCKER_DOWN, '', false", "INACTIVE, '', false", "WORKER, w1, true", "LOCKED, '', true"})
    void remembersSwarmMembershipAndDataFolderAcrossRestart(SwarmState state, String nodeId, boolean wasInSwarm) {
        PersistentState persisted = new WorldBuilder()
                .stub(new Query.PollDocker(), pollResult(state, nodeId, Optional.of("/data/docker")))
                .restartAgent()
                .stub(new Query.PollDocker(), pollResult(SwarmState.DOCKER_DOWN, "", Optional.empty()))
                .world()
                .persistentState();
        assertThat(persisted.everInSwarm()).isEqualTo(wasInSwarm);
        assertThat(persisted.dataFolder()).isEqualTo("/data/docker");
    }

    @ParameterizedTest
    @CsvSource({"NO_LEADER, 14, true", "NO_LEADER, 16, false", "DOCKER_DOWN, 28, true"})
    void restartsStateTimerAfterLongGapUnlessDockerIsDown(SwarmState state, int gapSeconds, boolean unchanged) {
        World world = new WorldBuilder()
                .withDocker(state)
                .advanceClock(Duration.ofSeconds(gapSeconds))
                .withDocker(state)
                .world();
        assertThat(world.docker().lastPoll().orElseThrow().wasUnchangedFor(Duration.ofSeconds(gapSeconds)))
                .isEqualTo(unchanged);
    }

    @Test
    void ignoresResultOfEarlierRequest() {
        WorldBuilder builder = new WorldBuilder();
        Timestamp now = builder.world().now();
        builder.apply(new Observation.QueryCompleted<>(
                new Query.ListLocalAddresses(), Set.of(), now.minus(Duration.ofSeconds(1)), now));
        assertThat(builder.world().result(new Query.ListLocalAddresses()).orElseThrow())
                .isNotEmpty();
    }

    @Test
    void seesNoPlannedOutageInHealthyPeer() {
        assertThat(plannedOutage(HEALTHY_PEER, START)).isEmpty();
    }

    @Test
    void treatsShutdownAsPlannedDespiteReportInTransit() {
        KnownPeers.Peer peer = HEALTHY_PEER
                .withReport(STATELESS_REPORT, START)
                .withShutdown(START)
                .withReport(STATELESS_REPORT, START);
        assertThat(plannedOutage(peer, START)).contains("was shut down");
    }

    @Test
    void forgetsShutdownWhenPeerReportsAgainLater() {
        KnownPeers.Peer peer =
                HEALTHY_PEER.withShutdown(START).withReport(report(SwarmState.HAS_LEADER), THREE_MINUTES_LATER);
        assertThat(plannedOutage(peer, THREE_MINUTES_LATER)).isEmpty();
    }

    @Test
    void treatsHandOverAsPlannedUntilItExpiresOrIsUndone() {
        KnownPeers.Peer peer = HEALTHY_PEER.withHandOver(START);
        assertThat(plannedOutage(peer, START)).contains("has handed its address over");
        assertThat(peer.describePlannedOutage(START.plus(Duration.ofMinutes(6)), START))
                .isEmpty();
        assertThat(plannedOutage(peer.withoutHandOver(), START)).isEmpty();
    }

    @Test
    void treatsDockerOutageAsRestartForThreeMinutes() {
        KnownPeers.Peer down = HEALTHY_PEER.withReport(report(SwarmState.DOCKER_DOWN), START);
        KnownPeers.Peer hanging = down.withReport(STATELESS_REPORT, START);
        KnownPeers.Peer restarted = down.withReport(report(SwarmState.NO_LEADER), START);
        KnownPeers.Peer stillDown = down.withReport(report(SwarmState.DOCKER_DOWN), THREE_MINUTES_LATER);

        assertThat(plannedOutage(down, START).orElseThrow()).startsWith("restarts its engine");
        assertThat(plannedOutage(hanging, START).orElseThrow()).startsWith("restarts its engine");
        assertThat(plannedOutage(restarted, START)).isEmpty();
        assertThat(plannedOutage(stillDown, THREE_MINUTES_LATER)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"HAS_LEADER, NO_LEADER", "NO_LEADER, HAS_LEADER"})
    void prefersPollWithLeaderWhenPollsOverlap(SwarmState fastPoll, SwarmState slowPoll) {
        WorldBuilder builder = new WorldBuilder().withDocker(fastPoll);
        Timestamp now = builder.world().now();
        builder.apply(new Observation.QueryCompleted<>(
                new Query.PollDocker(),
                pollResult(slowPoll, "m1", Optional.empty()),
                now.minus(Duration.ofSeconds(1)),
                now));
        assertThat(builder.world().docker().state()).contains(SwarmState.HAS_LEADER);
    }
}
