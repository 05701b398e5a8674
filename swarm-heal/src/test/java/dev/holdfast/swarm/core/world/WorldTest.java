package dev.holdfast.swarm.core.world;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.SnapshotBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.queries.Query;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how the {@link World} processes polls of Docker, and query results that arrive out of order. The {@link
 * WorldBuilder} has a fake clock; its {@code stub} and {@code withDocker} deliver a result at the current time.
 */
class WorldTest {

    /** After a longer gap between two polls, Docker's state may have changed unnoticed. */
    private static final Duration MAX_POLL_GAP = SwarmSnapshot.MAX_AGE;

    private static DockerState.PollResult pollResult(SwarmState state, String nodeId, Optional<String> folder) {
        return new DockerState.PollResult(
                new SnapshotBuilder(state).nodeId(nodeId).build(), folder, /* liveRestore= */ false);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        # state before restart | node id | was in a Swarm
        DOCKER_DOWN            |         | false
        INACTIVE               |         | false
        WORKER                 | w1      | true
        LOCKED                 |         | true
        """)
    void remembersSwarmMembershipAndDataFolderAcrossRestart(SwarmState state, String nodeId, boolean wasInSwarm) {
        PersistentState persisted = new WorldBuilder()
                .stub(new Query.PollDocker(), pollResult(state, nodeId, Optional.of("/data/docker")))
                .restartAgent()
                .stub(new Query.PollDocker(), pollResult(SwarmState.DOCKER_DOWN, /* nodeId= */ null, Optional.empty()))
                .world()
                .persistentState();
        assertThat(persisted.everInSwarm()).isEqualTo(wasInSwarm);
        assertThat(persisted.dataFolder()).isEqualTo("/data/docker");
    }

    @Test
    void keepsStateTimerAcrossShortGap() {
        assertThat(countsAsUnchanged(SwarmState.NO_LEADER, MAX_POLL_GAP.minusSeconds(1)))
                .isTrue();
    }

    @Test
    void restartsStateTimerAfterLongGap() {
        assertThat(countsAsUnchanged(SwarmState.NO_LEADER, MAX_POLL_GAP.plusSeconds(1)))
                .isFalse();
    }

    @Test
    void keepsStateTimerAcrossLongGapWhileDockerIsDown() {
        // Polls of a hanging daemon are far apart only because each one has to time out.
        assertThat(countsAsUnchanged(SwarmState.DOCKER_DOWN, MAX_POLL_GAP.multipliedBy(2)))
                .isTrue();
    }

    /** Polls the same state twice, and returns whether that state is taken to have held throughout the gap. */
    private static boolean countsAsUnchanged(SwarmState state, Duration gap) {
        World world = new WorldBuilder()
                .withDocker(state)
                .advanceClock(gap)
                .withDocker(state)
                .world();
        return world.docker().lastPoll().orElseThrow().wasUnchangedFor(gap);
    }

    @Test
    void ignoresResultOfEarlierRequest() {
        var query = new Query.ListLocalAddresses();
        Set<InetAddress> currentAddresses = Set.of(InetAddress.ofLiteral("10.0.0.1"));
        WorldBuilder builder = new WorldBuilder().stub(query, currentAddresses);

        deliverSlowResult(builder, query, Set.of());

        assertThat(builder.world().result(query)).contains(currentAddresses);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        # fast poll | slow poll
        HAS_LEADER  | NO_LEADER
        NO_LEADER   | HAS_LEADER
        """)
    void prefersPollWithLeaderWhenPollsOverlap(SwarmState fastPoll, SwarmState slowPoll) {
        WorldBuilder builder = new WorldBuilder().withDocker(fastPoll);

        deliverSlowResult(builder, new Query.PollDocker(), pollResult(slowPoll, "m1", Optional.empty()));
        // Any sign of a leader must prevent forcing a new cluster, even if it comes from the older request.
        assertThat(builder.world().docker().state()).contains(SwarmState.HAS_LEADER);
    }

    /** Delivers the result of a request that was sent a second ago, and that a later request has overtaken. */
    private static <T> void deliverSlowResult(WorldBuilder builder, Query<T> query, T result) {
        Timestamp now = builder.world().now();
        Timestamp requestedAt = now.minus(Duration.ofSeconds(1));
        builder.apply(new Observation.QueryCompleted<>(query, result, requestedAt, now));
    }
}
