package dev.holdfast.swarm.core.force;

import static dev.holdfast.swarm.core.cluster.SwarmState.DOCKER_DOWN;
import static dev.holdfast.swarm.core.cluster.SwarmState.HAS_LEADER;
import static dev.holdfast.swarm.core.cluster.SwarmState.INACTIVE;
import static dev.holdfast.swarm.core.force.FakeCluster.RECOVERY_DELAY;
import static dev.holdfast.swarm.core.force.FakeCluster.ROUND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.reason.Reason;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how an agent tracks the {@link StateVersion} of its node's Raft state. The version consists of a Raft index and
 * an epoch, which counts the forced recoveries and starts at 0.
 *
 * <p>The agent reads two indexes. {@code indexInApi} is what Docker reports while it has a leader, and becomes the
 * index of the version. {@code indexOnDisk} is the end of the Raft log, unknown unless a test sets it. A log that ends
 * more than 20 entries before what the agent has seen was restored from a backup.
 *
 * <p>In the {@link FakeCluster}, host 1 is VRRP MASTER, and the cluster's assertions let time pass and then check the
 * plan of host 1. {@code loseHosts} powers off the hosts with the given numbers and leaves the others without a leader.
 * Unless a test interferes, host 1 notices a lost quorum after one {@code ROUND} (1 s), and forces a new cluster when
 * the {@code RECOVERY_DELAY} (30 s) has passed.
 */
class RaftStateVersionTest {
    /** The index that all hosts report at the start. */
    private static final long INITIAL_INDEX = 10;

    private static final long INDEX_AFTER_REJOIN = 70;

    /** The index that the agent sees before a test restores an older state. */
    private static final long INDEX_SEEN_BY_AGENT = 500;

    /** How long Docker must report INACTIVE without interruption before the node counts as having left. */
    private static final Duration INACTIVE_DEBOUNCE = Duration.ofMinutes(1);

    @ClusterTest(managers = 5)
    void raisesEpochOnForceAndSpreadsItToRejoiningManagers(FakeCluster cluster) {
        cluster.loseHosts(3, 4, 5);
        cluster.host1.assertForcesWithin(RECOVERY_DELAY.plusSeconds(5));
        assertThat(cluster.host1.version().epoch()).isOne();
        assertThat(cluster.host2.version().epoch()).isZero();

        rejoinHost2(cluster);
        assertThat(cluster.host2.version()).isEqualTo(new StateVersion(/* epoch= */ 1, INDEX_AFTER_REJOIN));
    }

    @ClusterTest(managers = 5)
    void ignoresEpochFromAgentThatIsNotAtLeadersAddress(FakeCluster cluster) {
        cluster.loseHosts(3, 4, 5);
        cluster.host1.assertForcesWithin(RECOVERY_DELAY.plusSeconds(5));

        // The node list has the leader at 10.0.0.1, but its agent now reports another address.
        cluster.host1.address = "10.0.0.99";
        rejoinHost2(cluster);
        assertThat(cluster.host2.version().epoch()).isZero();
    }

    /** A stopping daemon briefly reports INACTIVE too, just like a node that has left the Swarm. */
    @ClusterTest(managers = 2)
    void keepsVersionWhenDockerStopsButNotWhenNodeLeaves(FakeCluster cluster) {
        cluster.host1.state = INACTIVE;
        cluster.run(INACTIVE_DEBOUNCE.minusSeconds(10));
        cluster.host1.state = DOCKER_DOWN;
        cluster.run(INACTIVE_DEBOUNCE.minusSeconds(10));
        cluster.host1.state = INACTIVE;
        cluster.run(INACTIVE_DEBOUNCE.minusSeconds(10));
        assertThat(cluster.host1.version().index()).isEqualTo(INITIAL_INDEX);

        // The second period of INACTIVE now outlasts the debounce.
        cluster.runSeconds(20);
        assertThat(cluster.host1.version()).isEqualTo(StateVersion.INITIAL);
    }

    @ClusterTest(managers = 2)
    void lowersIndexWhenOnlyManagerIsRestoredFromBackup(FakeCluster cluster) {
        cluster.host1.listedManagers = FakeCluster.managers(/* count= */ 1, /* leader= */ 1);
        cluster.host1.indexInApi = 900;
        cluster.letAgentsObserve();
        // A lower index in the API alone does not lower the version.
        cluster.host1.indexInApi = 30;
        cluster.letAgentsObserve();
        assertThat(cluster.host1.version().index()).isEqualTo(900);

        // The short log proves the restore, and caps the version.
        cluster.host1.indexOnDisk = 40;
        cluster.letAgentsObserve();
        assertThat(cluster.host1.version().index()).isEqualTo(40);
    }

    /** The log lacks 300 entries that the lost host 2 may have. Only the operator may discard them. */
    @ClusterTest(managers = 2)
    void refusesTruncatedLogAfterAgentRestartUntilHealNow(FakeCluster cluster) {
        cluster.host1.indexOnDisk = 900;
        cluster.letAgentsObserve();
        cluster.host1.restartAgent();
        cluster.host1.indexOnDisk = 600;
        cluster.loseHosts(2);
        cluster.assertRefusesAfter(RECOVERY_DELAY.multipliedBy(2), Reason.RAFT_STATE_FROM_BACKUP);

        cluster.host1.requestHealNow();
        cluster.host1.assertForcesWithin(ROUND);
    }

    /** Here the log shrinks too, but the agent then sees it under a leader, which makes it the new baseline. */
    @ClusterTest(managers = 2)
    void acceptsRestoredBackupThatHasHadLeaderSince(FakeCluster cluster) {
        cluster.host1.indexInApi = INDEX_SEEN_BY_AGENT;
        cluster.letAgentsObserve();
        cluster.host1.indexInApi = 290;
        cluster.host1.indexOnDisk = 300;
        cluster.letAgentsObserve();
        cluster.loseHosts(2);
        cluster.host1.assertForcesWithin(RECOVERY_DELAY.plus(ROUND));
    }

    /** The agent has seen index 500. Up to 20 missing entries are tolerated, because a crash can lose them. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # last index on disk (0 = unknown), expected forces
            300, 0
            495, 1
            700, 1
            0,   1
            """)
    void refusesForceOnlyIfLogLacksManyEntries(long lastIndex, int forces) {
        FakeCluster cluster = FakeCluster.withManagers(2);
        cluster.host1.indexInApi = INDEX_SEEN_BY_AGENT;
        cluster.letAgentsObserve();
        cluster.loseHosts(2);
        cluster.host1.indexOnDisk = lastIndex;
        cluster.run(RECOVERY_DELAY.multipliedBy(2));
        assertThat(cluster.hostsThatForced()).hasSize(forces);
    }

    private static void rejoinHost2(FakeCluster cluster) {
        cluster.host2.state = HAS_LEADER;
        cluster.host2.listedManagers = FakeCluster.managers(/* count= */ 2, /* leader= */ 1);
        cluster.host2.indexInApi = INDEX_AFTER_REJOIN;
        cluster.runSeconds(3);
    }
}
