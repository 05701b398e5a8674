package dev.holdfast.swarm.core.world.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.time.Timestamp;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests when the outage of another agent (a peer) counts as planned, so that self-healing waits for the peer to return,
 * and which peer belongs to a node.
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

    @Test
    void doesNotLetALaterReportFromElsewhereStandInForASilentNode() {
        Heartbeat real = HEALTHY_PEER.report();
        Heartbeat posing =
                new Heartbeat("worker", false, real.swarm(), real.containers(), real.healing(), real.serving());
        KnownPeers peers = new KnownPeers(
                /* channelDisabled= */ false,
                /* memberCount= */ 3,
                List.of(HEALTHY_PEER, KnownPeers.Peer.of(posing, START.plus(Duration.ofMinutes(1)))),
                Set.of(real.agent(), "worker"),
                Map.of(InetAddress.ofLiteral("192.0.2.2"), real.agent()));

        HostIdentity node =
                HostIdentity.ofNode(real.nodeId().orElseThrow(), Optional.empty(), Optional.of("192.0.2.2"));
        HostIdentity namesake = HostIdentity.ofNode("other", Optional.of(real.agent()), Optional.of("192.0.2.9"));

        assertThat(peers.findByNode(node, List.of())).contains(HEALTHY_PEER);
        assertThat(peers.findByNode(namesake, List.of())).isEmpty();
    }

    @Test
    void prefersRenamedAgentToItsFormerName() {
        Heartbeat former = HEALTHY_PEER.report();
        KnownPeers.Peer renamed = KnownPeers.Peer.of(
                new Heartbeat(
                        "renamed", false, former.swarm(), former.containers(), former.healing(), former.serving()),
                START.plus(Duration.ofMinutes(1)));
        KnownPeers peers = new KnownPeers(
                /* channelDisabled= */ false,
                /* memberCount= */ 3,
                List.of(HEALTHY_PEER, renamed),
                Set.of(former.agent(), renamed.name()),
                Map.of());
        HostIdentity node = HostIdentity.ofNode(
                former.nodeId().orElseThrow(), Optional.of(former.agent()), Optional.of("100.64.0.2"));

        assertThat(peers.findByNode(node, List.of())).contains(renamed);
    }
}
