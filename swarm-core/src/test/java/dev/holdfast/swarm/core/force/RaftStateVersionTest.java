package dev.holdfast.swarm.core.force;

import static dev.holdfast.swarm.core.cluster.SwarmState.DOCKER_DOWN;
import static dev.holdfast.swarm.core.cluster.SwarmState.HAS_LEADER;
import static dev.holdfast.swarm.core.cluster.SwarmState.INACTIVE;
import static dev.holdfast.swarm.core.cluster.SwarmState.NO_LEADER;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.finding.ForceFindings;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.reason.Reason;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how an agent tracks the {@link StateVersion} of its node's Raft state, in a {@link FakeCluster}. The version
 * consists of an epoch and a Raft index. A force ({@code docker swarm init --force-new-cluster}) by the agent raises
 * the epoch. A manual force is reported, but raises the epoch only if the agent could have made the same force
 * itself.
 */
class RaftStateVersionTest {

    @ClusterTest(managers = 5)
    void raisesEpochOnForceAndSpreadsItToRejoiningManagers(FakeCluster cluster) {
        cluster.loseHosts(3, 4, 5);
        cluster.host1.assertForcesWithin(ofSeconds(35));
        assertThat(cluster.host1.version().epoch()).isOne();
        assertThat(cluster.host2.version().epoch()).isZero();
        rejoinHost2(cluster);
        assertThat(cluster.host2.version()).isEqualTo(new StateVersion(1, 70));
        assertThat(ForceFindings.of(cluster.host1.world())).isEmpty();
    }

    @ClusterTest(managers = 5)
    void ignoresEpochFromAgentThatIsNotAtLeadersAddress(FakeCluster cluster) {
        cluster.loseHosts(3, 4, 5);
        cluster.host1.assertForcesWithin(ofSeconds(35));
        cluster.host1.address = "10.0.0.99";
        rejoinHost2(cluster);
        assertThat(cluster.host2.version().epoch()).isZero();
    }

    @ClusterTest(managers = 2)
    void keepsVersionWhenDockerStopsButNotWhenNodeLeaves(FakeCluster cluster) {
        cluster.host1.state = INACTIVE;
        cluster.runSeconds(50);
        cluster.host1.state = DOCKER_DOWN;
        cluster.runSeconds(50);
        cluster.host1.state = INACTIVE;
        cluster.runSeconds(50);
        assertThat(cluster.host1.version().index()).isEqualTo(10);
        cluster.runSeconds(20);
        assertThat(cluster.host1.version()).isEqualTo(StateVersion.INITIAL);
    }

    @ClusterTest(managers = 2)
    void lowersIndexWhenOnlyManagerIsRestoredFromBackup(FakeCluster cluster) {
        cluster.host1.listedManagers = FakeCluster.managers(1, /* leader= */ 1);
        cluster.host1.stateIndex = 900;
        cluster.runSeconds(2);
        cluster.host1.stateIndex = 30;
        cluster.runSeconds(2);
        assertThat(cluster.host1.version().index()).isEqualTo(900);
        cluster.host1.lastLogIndex = 40;
        cluster.runSeconds(2);
        assertThat(cluster.host1.version().index()).isEqualTo(40);
    }

    @ClusterTest(managers = 2)
    void refusesTruncatedLogAfterAgentRestartUntilHealNow(FakeCluster cluster) {
        cluster.host1.lastLogIndex = 900;
        cluster.runSeconds(2);
        cluster.host1.restartAgent();
        cluster.host1.lastLogIndex = 600;
        cluster.loseHosts(2);
        cluster.assertRefusesAfter(ofSeconds(60), Reason.COPY_OLD);
        cluster.host1.requestHealNow();
        cluster.host1.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void acceptsRestoredBackupThatHasHadLeaderSince(FakeCluster cluster) {
        cluster.host1.stateIndex = 500;
        cluster.runSeconds(2);
        cluster.host1.stateIndex = 290;
        cluster.host1.lastLogIndex = 300;
        cluster.runSeconds(2);
        cluster.loseHosts(2);
        cluster.host1.assertForcesWithin(ofSeconds(31));
    }

    @ClusterTest(managers = 3)
    void reportsManualForceOnAllHostsForOneDay(FakeCluster cluster) {
        cluster.loseHosts(2, 3);
        cluster.runSeconds(20);
        cluster.host1.becomeOnlyManager();
        cluster.runSeconds(2);
        assertReportsManualForce(cluster.host1, /* epoch= */ 1);
        cluster.host1.restartAgent();
        cluster.runSeconds(2);
        assertReportsManualForce(cluster.host1, /* epoch= */ 1);
        cluster.host2.agentRunning = true;
        rejoinHost2(cluster);
        assertReportsManualForce(cluster.host2, /* epoch= */ 1);
        assertThat(ForceFindings.of(
                        cluster.host1.builder.advanceClock(Duration.ofDays(1)).world()))
                .isEmpty();
    }

    @ClusterTest(managers = 2)
    void detectsManualForceEvenIfOthersAreDemotedAtOnce(FakeCluster cluster) {
        cluster.host1.setHealMode(HealMode.OBSERVE);
        cluster.loseHosts(2);
        cluster.runSeconds(40);
        cluster.host1.becomeOnlyManager();
        cluster.host1.roleOfNonMembers = NodeRole.WORKER;
        cluster.runSeconds(2);
        assertReportsManualForce(cluster.host1, /* epoch= */ 1);
    }

    @ClusterTest(managers = 3)
    void keepsEpochAfterManualForceBesideWorkingQuorum(FakeCluster cluster) {
        cluster.host1.state = NO_LEADER;
        cluster.runSeconds(20);
        cluster.host1.becomeOnlyManager();
        cluster.runSeconds(2);
        assertReportsManualForce(cluster.host1, /* epoch= */ 0);
    }

    @ClusterTest(managers = 3)
    void keepsEpochAfterManualForceOnIsolatedHost(FakeCluster cluster) {
        cluster.loseHosts(2, 3);
        cluster.host1.setGatewayOutcome(Witness.Outcome.SILENT);
        cluster.runSeconds(20);
        cluster.host1.becomeOnlyManager();
        cluster.runSeconds(2);
        assertReportsManualForce(cluster.host1, /* epoch= */ 0);
    }

    @ClusterTest(managers = 2)
    void keepsEpochAfterManualForceFromBackup(FakeCluster cluster) {
        cluster.host1.stateIndex = 500;
        cluster.runSeconds(2);
        cluster.loseHosts(2);
        cluster.runSeconds(20);
        cluster.host1.stateIndex = 100;
        cluster.host1.becomeOnlyManager();
        cluster.runSeconds(2);
        assertReportsManualForce(cluster.host1, /* epoch= */ 0);
    }

    @ClusterTest(managers = 2)
    void keepsEpochAfterManualForceWhileAgentWasStopped(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.host1.becomeOnlyManager();
        cluster.host1.restartAgent();
        cluster.runSeconds(2);
        assertReportsManualForce(cluster.host1, /* epoch= */ 0);
    }

    @ClusterTest(managers = 2)
    void doesNotMistakeDemotionForManualForce(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.runSeconds(3);
        cluster.host1.becomeOnlyManager();
        cluster.host1.roleOfNonMembers = NodeRole.WORKER;
        cluster.runSeconds(2);
        assertThat(ForceFindings.of(cluster.host1.world())).isEmpty();
    }

    private static void rejoinHost2(FakeCluster cluster) {
        cluster.host2.state = HAS_LEADER;
        cluster.host2.listedManagers = FakeCluster.managers(2, /* leader= */ 1);
        cluster.host2.stateIndex = 70;
        cluster.runSeconds(3);
    }

    private static void assertReportsManualForce(FakeCluster.Host host, long epoch) {
        assertThat(ForceFindings.of(host.world()))
                .extracting(finding -> finding.code().label() + " " + finding.subject())
                .containsExactly("forced-by-others host1");
        assertThat(host.version().epoch()).isEqualTo(epoch);
    }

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
        cluster.host1.stateIndex = 500;
        cluster.runSeconds(2);
        cluster.loseHosts(2);
        cluster.host1.lastLogIndex = lastIndex;
        cluster.runSeconds(60);
        assertThat(cluster.hostsThatForced()).hasSize(forces);
    }
}
