package dev.holdfast.swarm.core.services;

import static dev.holdfast.swarm.core.NodeBuilder.downWorker;
import static dev.holdfast.swarm.core.NodeBuilder.leader;
import static dev.holdfast.swarm.core.NodeBuilder.manager;
import static dev.holdfast.swarm.core.NodeBuilder.worker;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.SnapshotBuilder;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Gossip;
import dev.holdfast.swarm.core.cluster.Overlay;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests on which node {@link NetworkCheck} recommends restarting Docker when nodes are missing from the overlay
 * network's gossip peers. The check runs on manager m1; m2 is a manager, m3 a worker, and m4 is down.
 */
class NetworkCheckTest {
    private static final String M1 = "10.0.0.1";
    private static final String M2 = "10.0.0.2";
    private static final String M3 = "10.0.0.3";
    private static final String UNKNOWN = "10.0.0.77";

    /** The nodes whose gossip port accepts connections. */
    private Set<String> reachableNodes = Set.of("m2", "m3");

    private List<String> faultyNodesWithPeers(String... peerAddresses) {
        SwarmSnapshot snapshot = SnapshotBuilder.withLeader(leader(1), manager(2), worker(3), downWorker(4))
                .build();
        List<CheckResult> faults = NetworkCheck.checkGossipPeers(
                snapshot,
                new Overlay(Set.of(peerAddresses), Set.of()),
                Gossip.of(Set.of(peerAddresses), snapshot, Map.of(), /* localAddresses= */ Set.of()),
                reachableNodes);
        assertThat(faults).allMatch(fault -> fault.kind() == CheckResult.Kind.OVERLAY);
        return faults.stream().map(fault -> fault.nodeId().orElseThrow()).toList();
    }

    @Test
    void reportsNothingIfAllReadyNodesGossip() {
        assertThat(faultyNodesWithPeers(M1, M2, M3)).isEmpty();
    }

    /** A restart of any one manager reunites all managers. */
    @Test
    void blamesThisNodeIfManagerIsMissing() {
        assertThat(faultyNodesWithPeers(M1, M3)).containsExactly("m1");
    }

    @Test
    void blamesOnlyThisNodeIfAllOthersAreMissing() {
        assertThat(faultyNodesWithPeers(M1)).containsExactly("m1");
    }

    @Test
    void blamesThisNodeIfItHasDroppedItself() {
        assertThat(faultyNodesWithPeers(M2, M3)).containsExactly("m1");
    }

    @Test
    void blamesWorkerIfOnlyWorkerIsMissing() {
        assertThat(faultyNodesWithPeers(M1, M2)).containsExactly("m3");
    }

    @Test
    void ignoresMissingManagerWhoseGossipPortIsBlocked() {
        reachableNodes = Set.of("m3");
        assertThat(faultyNodesWithPeers(M1, M3)).isEmpty();
    }

    /** A worker may gossip from another address than the leader lists. A manager cannot. */
    @Test
    void assumesThatUnknownPeerIsMissingWorker() {
        assertThat(faultyNodesWithPeers(M1, M2, UNKNOWN)).isEmpty();
    }

    @Test
    void doesNotAssumeThatUnknownPeerIsMissingManager() {
        assertThat(faultyNodesWithPeers(M1, M3, UNKNOWN)).containsExactly("m1");
    }

    @Test
    void blamesThisNodeIfOnlyUnknownPeerRemains() {
        assertThat(faultyNodesWithPeers(M1, UNKNOWN)).containsExactly("m1");
    }

    /** Docker lists no peers if the Swarm has no ingress network. */
    @Test
    void reportsNothingForEmptyPeerList() {
        assertThat(faultyNodesWithPeers()).isEmpty();
    }
}
