package dev.holdfast.swarm.core.force;

import static dev.holdfast.swarm.core.cluster.SwarmState.DOCKER_DOWN;
import static dev.holdfast.swarm.core.cluster.SwarmState.HAS_LEADER;
import static dev.holdfast.swarm.core.cluster.SwarmState.INACTIVE;
import static dev.holdfast.swarm.core.cluster.SwarmState.NO_LEADER;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.finding.ForceFindings;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.reason.Reason;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests how an agent tracks the {@link StateVersion} of its node's Raft state, in a {@link Site}. The version
 * consists of an epoch and a Raft index. A force ({@code docker swarm init --force-new-cluster}) by the agent raises
 * the epoch. A manual force is reported, but raises the epoch only if the agent could have made the same force
 * itself.
 */
class CopyTest {

    @ClusterTest(managers = 5)
    void raisesEpochOnForceAndSpreadsItToRejoiningManagers(Site cluster) {
        cluster.lose(3, 4, 5);
        cluster.a.assertForcesWithin(ofSeconds(35));
        assertThat(cluster.a.version().epoch()).isOne();
        assertThat(cluster.b.version().epoch()).isZero();
        rejoinHost2(cluster);
        assertThat(cluster.b.version()).isEqualTo(new StateVersion(1, 70));
        assertThat(ForceFindings.of(cluster.a.world())).isEmpty();
    }

    @ClusterTest(managers = 5)
    void ignoresEpochFromAgentThatIsNotAtLeadersAddress(Site cluster) {
        cluster.lose(3, 4, 5);
        cluster.a.assertForcesWithin(ofSeconds(35));
        cluster.a.address = "10.0.0.99";
        rejoinHost2(cluster);
        assertThat(cluster.b.version().epoch()).isZero();
    }

    @ClusterTest(managers = 2)
    void keepsVersionWhenDockerStopsButNotWhenNodeLeaves(Site cluster) {
        cluster.a.state = INACTIVE;
        cluster.pass(50);
        cluster.a.state = DOCKER_DOWN;
        cluster.pass(50);
        cluster.a.state = INACTIVE;
        cluster.pass(50);
        assertThat(cluster.a.version().index()).isEqualTo(10);
        cluster.pass(20);
        assertThat(cluster.a.version()).isEqualTo(StateVersion.NONE);
    }

    @ClusterTest(managers = 2)
    void lowersIndexWhenOnlyManagerIsRestoredFromBackup(Site cluster) {
        cluster.a.listed = Site.managers(1, /* leader= */ 1);
        cluster.a.index = 900;
        cluster.pass(2);
        cluster.a.index = 30;
        cluster.pass(2);
        assertThat(cluster.a.version().index()).isEqualTo(900);
        cluster.a.lastIndex = 40;
        cluster.pass(2);
        assertThat(cluster.a.version().index()).isEqualTo(40);
    }

    @ClusterTest(managers = 2)
    void refusesTruncatedLogAfterAgentRestartUntilHealNow(Site cluster) {
        cluster.a.lastIndex = 900;
        cluster.pass(2);
        cluster.a.restart();
        cluster.a.lastIndex = 600;
        cluster.lose(2);
        cluster.assertRefusesAfter(ofSeconds(60), Reason.COPY_OLD);
        cluster.a.order();
        cluster.a.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void acceptsRestoredBackupThatHasHadLeaderSince(Site cluster) {
        cluster.a.index = 500;
        cluster.pass(2);
        cluster.a.index = 290;
        cluster.a.lastIndex = 300;
        cluster.pass(2);
        cluster.lose(2);
        cluster.a.assertForcesWithin(ofSeconds(31));
    }

    @ClusterTest(managers = 3)
    void reportsManualForceOnAllHostsForOneDay(Site cluster) {
        cluster.lose(2, 3);
        cluster.pass(20);
        cluster.a.leadAlone();
        cluster.pass(2);
        assertReportsManualForce(cluster.a, /* epoch= */ 1);
        cluster.a.restart();
        cluster.pass(2);
        assertReportsManualForce(cluster.a, /* epoch= */ 1);
        cluster.b.agent = true;
        rejoinHost2(cluster);
        assertReportsManualForce(cluster.b, /* epoch= */ 1);
        assertThat(ForceFindings.of(cluster.a.scene.tick(Duration.ofDays(1)).world()))
                .isEmpty();
    }

    @ClusterTest(managers = 2)
    void detectsManualForceEvenIfOthersAreDemotedAtOnce(Site cluster) {
        cluster.a.policy(HealMode.OBSERVE);
        cluster.lose(2);
        cluster.pass(40);
        cluster.a.leadAlone();
        cluster.a.othersRole = "worker";
        cluster.pass(2);
        assertReportsManualForce(cluster.a, /* epoch= */ 1);
    }

    @ClusterTest(managers = 3)
    void keepsEpochAfterManualForceBesideWorkingQuorum(Site cluster) {
        cluster.a.state = NO_LEADER;
        cluster.pass(20);
        cluster.a.leadAlone();
        cluster.pass(2);
        assertReportsManualForce(cluster.a, /* epoch= */ 0);
    }

    @ClusterTest(managers = 3)
    void keepsEpochAfterManualForceOnIsolatedHost(Site cluster) {
        cluster.lose(2, 3);
        cluster.a.witness(Witness.Outcome.SILENT);
        cluster.pass(20);
        cluster.a.leadAlone();
        cluster.pass(2);
        assertReportsManualForce(cluster.a, /* epoch= */ 0);
    }

    @ClusterTest(managers = 2)
    void keepsEpochAfterManualForceFromBackup(Site cluster) {
        cluster.a.index = 500;
        cluster.pass(2);
        cluster.lose(2);
        cluster.pass(20);
        cluster.a.index = 100;
        cluster.a.leadAlone();
        cluster.pass(2);
        assertReportsManualForce(cluster.a, /* epoch= */ 0);
    }

    @ClusterTest(managers = 2)
    void keepsEpochAfterManualForceWhileAgentWasStopped(Site cluster) {
        cluster.lose(2);
        cluster.a.leadAlone();
        cluster.a.restart();
        cluster.pass(2);
        assertReportsManualForce(cluster.a, /* epoch= */ 0);
    }

    @ClusterTest(managers = 2)
    void doesNotMistakeDemotionForManualForce(Site cluster) {
        cluster.lose(2);
        cluster.pass(3);
        cluster.a.leadAlone();
        cluster.a.othersRole = "worker";
        cluster.pass(2);
        assertThat(ForceFindings.of(cluster.a.world())).isEmpty();
    }

    private static void rejoinHost2(Site cluster) {
        cluster.b.state = HAS_LEADER;
        cluster.b.listed = Site.managers(2, /* leader= */ 1);
        cluster.b.index = 70;
        cluster.pass(3);
    }

    private static void assertReportsManualForce(Site.Node host, long epoch) {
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
        Site cluster = Site.of(2);
        cluster.a.index = 500;
        cluster.pass(2);
        cluster.lose(2);
        cluster.a.lastIndex = lastIndex;
        cluster.pass(60);
        assertThat(cluster.forces()).hasSize(forces);
    }
}
