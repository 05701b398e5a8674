package dev.holdfast.agent.findings.swarm;

import static dev.holdfast.swarm.core.cluster.SwarmState.HAS_LEADER;
import static dev.holdfast.swarm.core.cluster.SwarmState.NO_LEADER;
import static dev.holdfast.swarm.core.force.FakeCluster.RECOVERY_DELAY;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.force.ClusterTest;
import dev.holdfast.swarm.core.force.FakeCluster;
import dev.holdfast.swarm.core.reason.Reason;
import java.time.Duration;
import java.util.Optional;

/**
 * Tests the advance warning that a host could not force a new cluster, and the report of a manual forced recovery. In
 * the {@link FakeCluster}, host 1 is VRRP MASTER, and {@code becomeOnlyManager} simulates the manual forced recovery.
 * It is always reported, but raises the epoch only if the agent could have performed the same recovery; otherwise the
 * real Swarm may live on elsewhere and must not be outranked.
 */
class ForceFindingsTest {
    private static final long INDEX_AFTER_REJOIN = 70;

    /** The index that the agent sees before a test restores an older state. */
    private static final long INDEX_SEEN_BY_AGENT = 500;
    /** A shorter time without a leader may be the election after a demotion. */
    private static final Duration LONGEST_ELECTION = RECOVERY_DELAY;
    /** Long enough for the agent to notice a loss, but too short for it to force a new cluster by itself. */
    private static final Duration SHORTER_THAN_DELAY = RECOVERY_DELAY.minusSeconds(10);

    @ClusterTest(managers = 2)
    void warnsOfReadOnlyStateDirectory(FakeCluster cluster) {
        cluster.host1.makeStateDirReadOnly();
        assertWarnsOf(cluster, Reason.STATE_NOT_SAVED);
    }

    @ClusterTest(managers = 2)
    void warnsOfUnreachableWitness(FakeCluster cluster) {
        cluster.host1.setGatewayOutcome(Witness.Outcome.SILENT);
        assertWarnsOf(cluster, Reason.WITNESS_UNREACHABLE);
    }

    @ClusterTest(managers = 2)
    void warnsWithoutGateway(FakeCluster cluster) {
        cluster.host1.setGatewayOutcome(Witness.Outcome.ABSENT);
        assertWarnsOf(cluster, Reason.NO_WITNESS);
    }

    @ClusterTest(managers = 2)
    void warnsOfAutolock(FakeCluster cluster) {
        cluster.host1.enableAutolock();
        assertWarnsOf(cluster, Reason.AUTOLOCK);
    }

    @ClusterTest(managers = 2)
    void warnsIfAdvertiseAddressIsVip(FakeCluster cluster) {
        cluster.host1.setAdvertiseAddress(FakeCluster.VIP);
        assertWarnsOf(cluster, Reason.ADVERTISE_ADDRESS_IS_VIP);
    }

    @ClusterTest(managers = 2)
    void warnsOfLiveRestore(FakeCluster cluster) {
        cluster.host1.liveRestore = true;
        assertWarnsOf(cluster, Reason.LIVE_RESTORE);
    }

    @ClusterTest(managers = 2)
    void warnsOfFullDisk(FakeCluster cluster) {
        cluster.host1.freeBytes = 0;
        assertWarnsOf(cluster, Reason.DISK_FULL);
    }

    @ClusterTest(managers = 3)
    void warnsIfHostCannotQuarantine(FakeCluster cluster) {
        cluster.host1.blockingObstacle = Optional.of("Operation not permitted");
        cluster.host1.restartAgent();
        assertWarnsOf(cluster, Reason.CANNOT_QUARANTINE);
    }

    @ClusterTest(managers = 5)
    void doesNotReportOwnForceAsManual(FakeCluster cluster) {
        cluster.loseHosts(3, 4, 5);
        cluster.host1.assertForcesWithin(RECOVERY_DELAY.plusSeconds(5));

        rejoinHost2(cluster);
        assertThat(ForceFindings.of(cluster.host1.world(), "m1")).isEmpty();
    }

    /** The quorum is really lost and host 1 is not isolated, so this manual forced recovery raises the epoch. */
    @ClusterTest(managers = 3)
    void reportsManualForceOnAllHostsForOneDay(FakeCluster cluster) {
        cluster.loseHosts(2, 3);
        cluster.run(SHORTER_THAN_DELAY);
        cluster.host1.becomeOnlyManager();
        cluster.letAgentsObserve();
        assertReportsManualForce(cluster.host1, /* epoch= */ 1);

        cluster.host1.restartAgent();
        cluster.letAgentsObserve();
        assertReportsManualForce(cluster.host1, /* epoch= */ 1);

        cluster.host2.agentRunning = true;
        rejoinHost2(cluster);
        assertReportsManualForce(cluster.host2, /* epoch= */ 1);
        assertThat(ForceFindings.of(
                        cluster.host1.builder.advanceClock(Duration.ofDays(1)).world(), "m1"))
                .isEmpty();
    }

    /** The node list looks as after a demotion. But a demotion needs a leader, and there was none for too long. */
    @ClusterTest(managers = 2)
    void detectsManualForceEvenIfOthersAreDemotedAtOnce(FakeCluster cluster) {
        // The observe policy keeps the agent from forcing a new cluster first.
        cluster.host1.setPolicy(RecoveryPolicy.OBSERVE);
        cluster.loseHosts(2);
        cluster.run(LONGEST_ELECTION.plusSeconds(10));
        cluster.host1.becomeOnlyManager();
        cluster.host1.roleOfNonMembers = NodeRole.WORKER;
        cluster.letAgentsObserve();
        assertReportsManualForce(cluster.host1, /* epoch= */ 1);
    }

    /** The same node list as in the previous test, but the leader was missing only as briefly as after a demotion. */
    @ClusterTest(managers = 2)
    void doesNotMistakeDemotionForManualForce(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.run(LONGEST_ELECTION.dividedBy(10));
        cluster.host1.becomeOnlyManager();
        cluster.host1.roleOfNonMembers = NodeRole.WORKER;
        cluster.letAgentsObserve();
        assertThat(ForceFindings.of(cluster.host1.world(), "m1")).isEmpty();
    }

    /** The agent would not have forced a new cluster, because hosts 2 and 3 still report a leader. */
    @ClusterTest(managers = 3)
    void keepsEpochAfterManualForceWhileOthersHaveQuorum(FakeCluster cluster) {
        cluster.host1.state = NO_LEADER;
        cluster.run(SHORTER_THAN_DELAY);
        cluster.host1.becomeOnlyManager();
        cluster.letAgentsObserve();
        assertReportsManualForce(cluster.host1, /* epoch= */ 0);
    }

    /**
     * The agent would not have forced a new cluster, because an unreachable gateway suggests that only host 1 is
     * isolated.
     */
    @ClusterTest(managers = 3)
    void keepsEpochAfterManualForceOnIsolatedHost(FakeCluster cluster) {
        cluster.loseHosts(2, 3);
        cluster.host1.setGatewayOutcome(Witness.Outcome.SILENT);
        cluster.run(SHORTER_THAN_DELAY);
        cluster.host1.becomeOnlyManager();
        cluster.letAgentsObserve();
        assertReportsManualForce(cluster.host1, /* epoch= */ 0);
    }

    /** The agent would not have forced a new cluster, because the forced state is older than one that it has seen. */
    @ClusterTest(managers = 2)
    void keepsEpochAfterManualForceFromBackup(FakeCluster cluster) {
        cluster.host1.indexInApi = INDEX_SEEN_BY_AGENT;
        cluster.letAgentsObserve();
        cluster.loseHosts(2);
        cluster.run(SHORTER_THAN_DELAY);
        long indexOfBackup = 100;
        cluster.host1.indexInApi = indexOfBackup;
        cluster.host1.becomeOnlyManager();
        cluster.letAgentsObserve();
        assertReportsManualForce(cluster.host1, /* epoch= */ 0);
    }

    /** The agent would not have forced a new cluster, because it never saw that the leader was lost. */
    @ClusterTest(managers = 2)
    void keepsEpochAfterManualForceWhileAgentWasStopped(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.host1.becomeOnlyManager();
        cluster.host1.restartAgent();
        cluster.letAgentsObserve();
        assertReportsManualForce(cluster.host1, /* epoch= */ 0);
    }

    private static void assertWarnsOf(FakeCluster cluster, Reason reason) {
        cluster.letAgentsObserve();
        assertThat(ForceFindings.of(cluster.host1.world(), "m1"))
                .extracting(Finding::text)
                .singleElement()
                .asString()
                .contains(reason.text());
    }

    private static void rejoinHost2(FakeCluster cluster) {
        cluster.host2.state = HAS_LEADER;
        cluster.host2.listedManagers = FakeCluster.managers(/* count= */ 2, /* leader= */ 1);
        cluster.host2.indexInApi = INDEX_AFTER_REJOIN;
        cluster.runSeconds(3);
    }

    private static void assertReportsManualForce(FakeCluster.Host host, long epoch) {
        assertThat(ForceFindings.of(host.world(), "m1"))
                .extracting(finding -> finding.code().label() + " " + finding.subject())
                .containsExactly("forced-externally host1");
        assertThat(host.version().epoch()).isEqualTo(epoch);
    }
}
