package dev.holdfast.swarm.core.force;

import static dev.holdfast.swarm.core.cluster.SwarmState.INACTIVE;
import static dev.holdfast.swarm.core.force.FakeCluster.RECOVERY_DELAY;
import static dev.holdfast.swarm.core.force.FakeCluster.ROUND;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import java.time.Duration;

/**
 * Tests what follows a forced recovery that did not help: a backoff after each failure, and a cooldown of ten minutes
 * after three consecutive forced recoveries.
 *
 * <p>In the {@link FakeCluster}, host 1 is VRRP MASTER, and the cluster's assertions let time pass and then check the
 * plan of host 1. {@code loseHosts} powers off the hosts with the given numbers and leaves the others without a leader.
 * Unless a test interferes, host 1 notices a lost quorum after one {@code ROUND} (1 s), and forces a new cluster when
 * the {@code RECOVERY_DELAY} (30 s) has passed.
 */
class ForceBackoffTest {
    /** The default of the longest backoff. */
    private static final Duration MAX_BACKOFF = ofSeconds(60);
    /** The shortest backoff after {@code configureWithoutBootGrace}. The default is 1 s. */
    private static final Duration RAISED_MIN_BACKOFF = ofSeconds(40);

    @ClusterTest(managers = 2)
    void backsOffAndThenCoolsDownAfterFailedForces(FakeCluster cluster) {
        // This also raises the minimum backoff to 40 s, so that the backoff outlasts the recovery delay.
        cluster.host1.configureWithoutBootGrace();
        cluster.host1.forceResult = Result.FAILURE;
        cluster.loseHosts(2);
        cluster.host1.assertForcesWithin(RECOVERY_DELAY.plus(ROUND));
        cluster.assertWaitsAfter(RAISED_MIN_BACKOFF.minus(ROUND), Reason.BACKOFF);

        // Two maximum backoffs have then passed since the first forced recovery, so two more forced recoveries have
        // failed.
        cluster.runSeconds(85);
        cluster.host1.restartAgent();
        assertThat(ForceAttempts.countConsecutive(cluster.host1.world())).isEqualTo(3);
        cluster.assertWaitsAfter(ForceAttempts.COOLDOWN.minusMinutes(1), Reason.COOLDOWN);

        // With the fixture's jitter, the third forced recovery was at least 30 s before the restart. So the cooldown
        // now ends, and the next forced recovery starts a new count.
        cluster.runSeconds(30);
        assertThat(ForceAttempts.countConsecutive(cluster.host1.world())).isOne();
    }

    @ClusterTest(managers = 2)
    void restartsDelayAfterFailedForce(FakeCluster cluster) {
        cluster.host1.forceResult = Result.FAILURE;
        cluster.loseHosts(2);
        cluster.host1.assertForcesWithin(RECOVERY_DELAY.plus(ROUND));
        cluster.assertWaitsAfter(RECOVERY_DELAY.minus(ROUND), Reason.RECOVERY_DELAY);
    }

    @ClusterTest(managers = 2)
    void usesMaximumBackoffAfterCrashDuringForce(FakeCluster cluster) {
        cluster.host1.forceResult = Result.UNKNOWN;
        cluster.loseHosts(2);
        cluster.host1.assertForcesWithin(RECOVERY_DELAY.plus(ROUND));

        cluster.host1.restartAgent();
        cluster.assertWaitsAfter(MAX_BACKOFF.minus(ROUND), Reason.BACKOFF);

        cluster.run(ROUND);
        assertThat(cluster.hostsThatForced()).hasSize(2);
    }

    @ClusterTest(managers = 2)
    void coolsDownAfterRepeatedSuccessfulForces(FakeCluster cluster) {
        for (int losses = 0; losses < 4; losses++) {
            // Host 2 is a manager again, and is then lost again.
            cluster.host1.listedManagers = FakeCluster.managers(/* count= */ 2, /* leader= */ 1);
            cluster.run(ROUND);
            cluster.loseHosts(2);
            cluster.run(RECOVERY_DELAY.plusSeconds(5));
        }
        cluster.assertWaitsAfter(ROUND, Reason.COOLDOWN);
        assertThat(cluster.hostsThatForced()).hasSize(3);
    }

    @ClusterTest(managers = 2)
    void reportsStuckDockerIfFailedForceLeavesNodeInactive(FakeCluster cluster) {
        cluster.host1.forceResult = Result.FAILURE;
        cluster.loseHosts(2);
        cluster.host1.assertForcesWithin(RECOVERY_DELAY.plus(ROUND));

        // Without a Raft log on disk, the node seems to have left the Swarm on purpose.
        cluster.host1.state = INACTIVE;
        cluster.assertRefusesAfter(ofSeconds(2), Reason.NOT_IN_SWARM);

        // With a Raft log, the failed forced recovery must have stopped the node.
        cluster.host1.indexOnDisk = 500;
        cluster.assertRefusesAfter(ofSeconds(2), Reason.DOCKER_STUCK);
    }
}
