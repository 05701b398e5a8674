package dev.holdfast.swarm.core.world.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.NodeBuilder;
import dev.holdfast.swarm.core.SnapshotBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.StateVersion;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which host is the odd one out. This host is m1, and as a manager it leads the Swarm "cluster". */
class DifferentSwarmTest {
    private final WorldBuilder builder = new WorldBuilder();

    /** Each peer is the ID of a manager's Swarm, or "-" for a worker. Only the worker m4 is in this host's Swarm. */
    @ParameterizedTest
    @CsvSource({
        "cluster cluster,       false",
        "cluster other,         false",
        "other other,           true",
        "other -,               true",
        "other other -,         false",
        "other,                 false",
        "other third,           false",
        "- -,                   false",
    })
    void goesByTheMajorityOnAManager(String peers, boolean different) {
        builder.withLeader(NodeBuilder.leader(1), NodeBuilder.worker(4));
        receive(peers);
        assertThat(DifferentSwarm.detect(builder.world()).isPresent()).isEqualTo(different);
        assertThat(DifferentSwarm.shouldYieldVips(builder.world())).isEqualTo(different);
    }

    @ParameterizedTest
    @CsvSource({
        // number of this worker's manager, peers
        "2, cluster other,       false",
        "2, other cluster -,     false",
        "9, cluster cluster,     true",
        "9, - -,                 false",
    })
    void goesByItsManagersOnAWorker(int manager, String peers, boolean different) {
        becomeWorkerOf(manager);
        receive(peers);
        assertThat(DifferentSwarm.detect(builder.world()).isPresent()).isEqualTo(different);
    }

    @Test
    void doesNotDisownManagersWhoseDockerIsDown() {
        becomeWorkerOf(2);
        List.of(2, 3).forEach(host -> receive(host, SwarmState.DOCKER_DOWN, "cluster", 0));
        assertThat(DifferentSwarm.detect(builder.world())).isEmpty();
    }

    @Test
    void blamesTheHostThatHasLeftInATie() {
        builder.withLeader(NodeBuilder.leader(1), NodeBuilder.manager(2)).withLeader(NodeBuilder.leader(1));
        receive("other");
        assertThat(DifferentSwarm.detect(builder.world())).isPresent();
    }

    @ParameterizedTest
    @CsvSource({"20, true", "90, false"})
    void yieldsTheVipsDuringAnElectionButNotToABrokenSwarm(int secondsWithoutLeader, boolean yields) {
        builder.withLeader(NodeBuilder.leader(1));
        List.of(2, 3).forEach(host -> receive(host, SwarmState.NO_LEADER, "other", secondsWithoutLeader));
        assertThat(DifferentSwarm.detect(builder.world())).isPresent();
        assertThat(DifferentSwarm.shouldYieldVips(builder.world())).isEqualTo(yields);
    }

    @Test
    void acceptsANewSwarmOnceAllManagersOfTheOldOneAreLost() {
        builder.withLeader(NodeBuilder.leader(1));
        receive("other other");
        builder.stopReports("a2").advanceClock(Duration.ofMinutes(2));
        assertThat(DifferentSwarm.detect(builder.world())).isPresent();

        builder.stopReports("a3").advanceClock(Duration.ofMinutes(2));
        assertThat(DifferentSwarm.detect(builder.world())).isEmpty();
    }

    private void becomeWorkerOf(int manager) {
        builder.withDocker(new SnapshotBuilder(SwarmState.WORKER)
                .nodeId("m1")
                .managers(List.of(NodeBuilder.manager(manager).manager().orElseThrow()))
                .build());
    }

    private void receive(String peers) {
        int host = 2;
        for (String swarm : peers.split(" ", -1)) {
            receive(host++, swarm.equals("-") ? SwarmState.WORKER : SwarmState.HAS_LEADER, swarm, 0);
        }
    }

    private void receive(int host, SwarmState state, String swarm, int seconds) {
        boolean running = state != SwarmState.DOCKER_DOWN;
        Heartbeat.SwarmStatus status = new Heartbeat.SwarmStatus(
                Optional.of(state),
                seconds * 1_000L,
                Optional.of("m" + host).filter(_ -> running),
                Optional.of("10.0.0." + host).filter(_ -> running),
                Optional.of(swarm).filter(_ -> state != SwarmState.WORKER),
                /* leaderId= */ Optional.empty(),
                StateVersion.INITIAL,
                /* lastLogIndex= */ Optional.empty());
        builder.receiveReports(new Heartbeat(
                "a" + host,
                /* master= */ false,
                status,
                Heartbeat.Containers.EMPTY,
                Heartbeat.Healing.INITIAL,
                AddressReport.EMPTY));
    }
}
