package dev.holdfast.swarm.core.world.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Tests when the outage of another agent (a peer) counts as planned, so that self-healing waits for the peer to return.
 * Each {@code with...} call is an event that this agent receives from the peer at the given time.
 */
class KnownPeersTest {

    /** For this long, a Docker daemon that is down is assumed to be restarting. */
    private static final Duration DOCKER_RESTART_TIME = Duration.ofMinutes(3);

    /** For this long, a shutdown or handover explains a subsequent loss of the leader. */
    private static final Duration MAX_SHUTDOWN_TIME = Duration.ofMinutes(5);

    private static final Timestamp START = new Timestamp(0, Instant.EPOCH);

    private static final KnownPeers.Peer HEALTHY_PEER = KnownPeers.Peer.of(report(SwarmState.HAS_LEADER), START);
    /** The report of an agent whose polls of Docker hang. */
    private static final Heartbeat DOCKER_HANGS_REPORT = report(/* state= */ null);

    private static Heartbeat report(SwarmState state) {
        int peerHost = 2;
        return WorldBuilder.report(peerHost, state);
    }

    /** Returns the peer's planned outage, assuming that the Swarm has just lost its leader. */
    private static Optional<String> plannedOutage(KnownPeers.Peer peer, Timestamp now) {
        return peer.describePlannedOutage(now, now);
    }

    @Test
    void seesNoPlannedOutageInHealthyPeer() {
        assertThat(plannedOutage(HEALTHY_PEER, START)).isEmpty();
    }

    @Test
    void treatsShutdownAsPlannedDespiteReportInTransit() {
        KnownPeers.Peer peer = HEALTHY_PEER
                .withReport(DOCKER_HANGS_REPORT, START)
                .withShutdown(START)
                .withReport(DOCKER_HANGS_REPORT, START);
        assertThat(plannedOutage(peer, START)).contains("was shut down");
    }

    @Test
    void forgetsShutdownWhenPeerReportsAgainLater() {
        Timestamp afterReboot = START.plus(Duration.ofMinutes(3));
        KnownPeers.Peer peer = HEALTHY_PEER.withShutdown(START).withReport(report(SwarmState.HAS_LEADER), afterReboot);
        assertThat(plannedOutage(peer, afterReboot)).isEmpty();
    }

    @Test
    void treatsHandoverAsPlannedUntilItExpiresOrIsUndone() {
        KnownPeers.Peer peer = HEALTHY_PEER.withHandover(START);
        Timestamp unrelatedLeaderLoss = START.plus(MAX_SHUTDOWN_TIME.plusMinutes(1));
        assertThat(plannedOutage(peer, START)).contains("has handed over its VIP");
        assertThat(peer.describePlannedOutage(unrelatedLeaderLoss, START)).isEmpty();
        assertThat(plannedOutage(peer.withoutHandover(), START)).isEmpty();
    }

    @Test
    void treatsDockerOutageAsRestartForThreeMinutes() {
        KnownPeers.Peer down = HEALTHY_PEER.withReport(report(SwarmState.DOCKER_DOWN), START);
        KnownPeers.Peer hanging = down.withReport(DOCKER_HANGS_REPORT, START);
        KnownPeers.Peer restarted = down.withReport(report(SwarmState.NO_LEADER), START);
        Timestamp restartOverdue = START.plus(DOCKER_RESTART_TIME);
        KnownPeers.Peer stillDown = down.withReport(report(SwarmState.DOCKER_DOWN), restartOverdue);

        assertThat(plannedOutage(down, START).orElseThrow()).startsWith("is restarting Docker");
        assertThat(plannedOutage(hanging, START).orElseThrow()).startsWith("is restarting Docker");
        assertThat(plannedOutage(restarted, START)).isEmpty();
        assertThat(plannedOutage(stillDown, restartOverdue)).isEmpty();
    }
}
