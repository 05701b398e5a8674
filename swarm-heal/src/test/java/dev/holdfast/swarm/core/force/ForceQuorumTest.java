package dev.holdfast.swarm.core.force;

import static dev.holdfast.swarm.core.force.FakeCluster.LONGER_THAN_DELAY;
import static dev.holdfast.swarm.core.force.FakeCluster.LONGER_THAN_PATIENCE;
import static dev.holdfast.swarm.core.force.FakeCluster.RECOVERY_DELAY;
import static dev.holdfast.swarm.core.force.FakeCluster.ROUND;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.ProbeOutcome;
import dev.holdfast.swarm.core.reason.Reason;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Tests that a forced recovery is refused while a quorum of managers is or may be alive. The agent probes the Raft port
 * of each manager that the last leader or the local Docker daemon lists. A manager is "hidden" if the network, and not
 * a failure, may be the reason for a failed probe.
 *
 * <p>In the {@link FakeCluster}, host 1 is VRRP MASTER, and the cluster's assertions let time pass and then check the
 * plan of host 1. {@code loseHosts} powers off the hosts with the given numbers and leaves the others without a leader.
 * Unless a test interferes, host 1 notices a lost quorum after one {@code ROUND} (1 s), and forces a new cluster when
 * the {@code RECOVERY_DELAY} (30 s) has passed.
 */
class ForceQuorumTest {
    /** How long a manager counts as hidden after the last sign of a network problem. */
    private static final Duration HIDDEN_TTL = ofSeconds(30);
    /** How long a restarted agent remembers a one-way partition that it saw before the restart. */
    private static final Duration PARTITION_RETENTION = ofMinutes(10);

    @ClusterTest(managers = 3)
    void forcesAfterLosingTwoOfThreeManagers(FakeCluster cluster) {
        cluster.loseHosts(2, 3);
        cluster.host1.assertForcesWithin(RECOVERY_DELAY.plus(ROUND));
    }

    @ClusterTest(managers = 5)
    void forcesAfterLosingThreeOfFiveManagers(FakeCluster cluster) {
        cluster.loseHosts(3, 4, 5);
        cluster.host1.assertForcesWithin(RECOVERY_DELAY.plus(ROUND));
    }

    @ClusterTest(managers = 2)
    void waitsWhileProbesHang(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.host1.probesHang = true;
        cluster.assertWaitsAfter(ofSeconds(60), Reason.STALE_EVIDENCE);
    }

    @ClusterTest(managers = 3)
    void refusesWhileOtherManagersHaveQuorum(FakeCluster cluster) {
        cluster.loseLeader();
        cluster.assertRefusesAfter(LONGER_THAN_DELAY, Reason.OTHERS_MAY_HAVE_QUORUM);
    }

    @ClusterTest(managers = 2)
    void remembersManagersThatDockerNoLongerLists(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.runSeconds(20);
        cluster.host1.restartAgent();
        cluster.host1.listedManagers = FakeCluster.managers(/* count= */ 1);
        cluster.assertWaitsAfter(RECOVERY_DELAY, Reason.RECOVERY_DELAY);
        cluster.host1.assertForcesWithin(ROUND);
    }

    @ClusterTest(managers = 2)
    void refusesIfNoOtherManagerIsKnown(FakeCluster cluster) {
        cluster.host1.listedManagers = FakeCluster.managers(/* count= */ 1, /* leader= */ 1);
        cluster.run(ROUND);
        cluster.loseHosts(2);
        cluster.assertRefusesAfter(LONGER_THAN_DELAY, Reason.MANAGERS_UNKNOWN);
    }

    @ClusterTest(managers = 2)
    void refusesWhileManagerAddressIsUnknown(FakeCluster cluster) {
        cluster.host1.listedManagers =
                List.of(FakeCluster.leader(1), FakeCluster.managerAt("m2", Optional.empty(), /* isLeader= */ false));
        cluster.run(ROUND);
        cluster.loseHosts(2);
        cluster.assertRefusesAfter(LONGER_THAN_DELAY, Reason.MANAGER_NOT_PROBED);

        cluster.host1.listedManagers = FakeCluster.managers(/* count= */ 2);
        cluster.host1.assertForcesWithin(ROUND);
    }

    /**
     * The last leader listed m2 at 10.0.0.2. Only one of its two addresses is probed, so m2 may be alive at the other.
     */
    @ClusterTest(managers = 2)
    void refusesIfManagerListsDisagreeOnAddress(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.host1.listedManagers = List.of(
                FakeCluster.managerAt("m2", Optional.of(new Endpoint("10.0.0.9", 2377)), /* isLeader= */ false));
        cluster.assertRefusesAfter(LONGER_THAN_DELAY, Reason.QUORUM_STILL_POSSIBLE);
    }

    /** Hosts 1 and 2 are a minority of the last leader's five managers, but all of the two that Docker now lists. */
    @ClusterTest(managers = 5)
    void refusesIfOnlyShorterManagerListHasQuorum(FakeCluster cluster) {
        cluster.loseHosts(3, 4, 5);
        cluster.host1.listedManagers = FakeCluster.managers(/* count= */ 2);
        cluster.assertRefusesAfter(LONGER_THAN_DELAY, Reason.QUORUM_STILL_POSSIBLE);
    }

    @ClusterTest(managers = 3)
    void refusesIfSurvivingMajorityFailsToElect(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.assertRefusesAfter(LONGER_THAN_PATIENCE, Reason.QUORUM_STILL_POSSIBLE);
        assertThat(cluster.host1.plan.detail().orElseThrow()).contains("host3 (10.0.0.3:2377)", "quorum is 2 of 3");
    }

    @ClusterTest(managers = 2)
    void countsManagerAsAliveForDelayAfterSingleReply(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.runSeconds(20);
        cluster.host1.probeOverrides.put(/* host number */ 2, ProbeOutcome.ANSWERS);
        cluster.run(ROUND);
        cluster.host1.probeOverrides.clear();
        cluster.assertRefusesAfter(RECOVERY_DELAY.minus(ROUND), Reason.QUORUM_STILL_POSSIBLE);
        cluster.host1.assertForcesWithin(ROUND);
    }

    @ClusterTest(managers = 2)
    void refusesWhileFirewallMayHideManager(FakeCluster cluster) {
        cluster.loseHosts(2);
        // Host 2 responds, but its Raft port is blocked.
        cluster.host1.probeOverrides.put(/* host number */ 2, ProbeOutcome.HIDDEN);
        cluster.runSeconds(60);
        cluster.host1.probeOverrides.clear();
        cluster.assertRefusesAfter(HIDDEN_TTL.minus(ROUND), Reason.MANAGER_MAY_BE_BLOCKED);
        cluster.host1.assertForcesWithin(ROUND);
    }

    /** A failed probe proves nothing if it took a route that has never worked. */
    @ClusterTest(managers = 2)
    void refusesWhileManagerIsRoutedOverNewInterface(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.host1.routedOverVpn = true;
        cluster.assertRefusesAfter(ofSeconds(100), Reason.MANAGER_MAY_BE_BLOCKED);

        cluster.host1.routedOverVpn = false;
        cluster.host1.assertForcesWithin(HIDDEN_TTL);
    }

    @ClusterTest(managers = 2)
    void trustsRouteOverOtherInterfaceThatWorkedBefore(FakeCluster cluster) {
        cluster.host1.routedOverVpn = true;
        cluster.letAgentsObserve();
        cluster.loseHosts(2);
        cluster.host1.assertForcesWithin(RECOVERY_DELAY.plus(ROUND));
    }

    /** Host 2's VRRP advertisements arrive although it answers no probes, so it is running. */
    @ClusterTest(managers = 2)
    void refusesDuringOneWayPartition(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.host1.oneWayRouters = List.of(FakeCluster.ip(2));
        cluster.assertRefusesAfter(ofSeconds(100), Reason.MANAGER_MAY_BE_BLOCKED);

        cluster.host1.oneWayRouters = List.of();
        cluster.host1.assertForcesWithin(HIDDEN_TTL);
    }

    @ClusterTest(managers = 2)
    void remembersOneWayPartitionAcrossAgentRestart(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.host1.oneWayRouters = List.of(FakeCluster.ip(2));
        cluster.runSeconds(5);
        cluster.host1.oneWayRouters = List.of();
        cluster.host1.restartAgent();
        cluster.assertRefusesAfter(PARTITION_RETENTION.minusSeconds(10), Reason.MANAGER_MAY_BE_BLOCKED);
        cluster.host1.assertForcesWithin(HIDDEN_TTL.plusSeconds(15));
    }
}
