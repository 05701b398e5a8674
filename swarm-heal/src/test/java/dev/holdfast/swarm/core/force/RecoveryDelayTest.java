package dev.holdfast.swarm.core.force;

import static dev.holdfast.swarm.core.cluster.SwarmState.ELECTING;
import static dev.holdfast.swarm.core.cluster.SwarmState.HAS_LEADER;
import static dev.holdfast.swarm.core.cluster.SwarmState.NO_LEADER;
import static dev.holdfast.swarm.core.force.FakeCluster.RECOVERY_DELAY;
import static dev.holdfast.swarm.core.force.FakeCluster.ROUND;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.leader.SuspectedQuorumLoss;
import java.time.Duration;
import java.util.Optional;

/**
 * Tests when the recovery delay starts and restarts. The recovery delay is the time for which the quorum must be lost
 * without interruption before a forced recovery. After a loss, a real Docker daemon passes through the states
 * HAS_LEADER, ELECTING and NO_LEADER.
 *
 * <p>In the {@link FakeCluster}, host 1 is VRRP MASTER, and the cluster's assertions let time pass and then check the
 * plan of host 1. {@code loseHosts} powers off the hosts with the given numbers and leaves the others without a leader.
 * Unless a test interferes, host 1 notices a lost quorum after one {@code ROUND} (1 s), and forces a new cluster when
 * the {@code RECOVERY_DELAY} (30 s) has passed.
 */
class RecoveryDelayTest {
    /** The longest time from the loss of the quorum until Docker reports "no leader". */
    private static final Duration DOCKER_DETECTION_TIME = ofSeconds(32);

    @ClusterTest(managers = 2)
    void forcesExactlyWhenDelayElapses(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.assertWaitsAfter(RECOVERY_DELAY, Reason.RECOVERY_DELAY);
        assertThat(((Plan.Wait) cluster.host1.plan).until())
                .isEqualTo(cluster.host1.world().now().plus(ROUND));
        cluster.host1.assertForcesWithin(ROUND);
        cluster.assertIdleAfter(ofSeconds(100), Reason.HAS_LEADER);
        assertThat(cluster.host1.forces.getFirst().request())
                .isEqualTo(new ForceRequest(FakeCluster.ip(1), /* port= */ 2377, Optional.of(WorldBuilder.CLUSTER)));
        assertThat(cluster.host1.forces.getFirst().lostNodes()).containsExactly("m2");
    }

    /**
     * The probes of the lost managers fail long before Docker reports the loss, and the recovery delay counts from
     * then.
     */
    @ClusterTest(managers = 3)
    void countsDelayBeforeDockerNoticesLoss(FakeCluster cluster) {
        cluster.loseHosts(2, 3);
        cluster.host1.state = HAS_LEADER;
        Duration timeSinceLoss = ofSeconds(12);
        cluster.run(timeSinceLoss);
        // Requests to Docker would block until it notices the loss, so the agent defers them. It dates the loss by the
        // last reports of the lost agents, which arrived in the first round.
        Duration ageOfLastReports = timeSinceLoss.minus(ROUND);
        assertThat(SuspectedQuorumLoss.deferRequestsUntil(cluster.host1.world()))
                .contains(cluster.host1.world().now().plus(DOCKER_DETECTION_TIME.minus(ageOfLastReports)));

        cluster.host1.state = ELECTING;
        cluster.assertRefusesAfter(DOCKER_DETECTION_TIME.minus(timeSinceLoss), Reason.ELECTION_RUNNING);

        cluster.host1.state = NO_LEADER;
        cluster.host1.assertForcesWithin(ROUND);
    }

    @ClusterTest(managers = 3)
    void doesNotShortenDelayIfAgentsDiedLongBeforeManagers(FakeCluster cluster) {
        cluster.host2.agentRunning = false;
        cluster.host(3).agentRunning = false;
        cluster.runSeconds(10);
        // The managers still answer probes, so the missing reports are not taken for a lost quorum.
        assertThat(SuspectedQuorumLoss.deferRequestsUntil(cluster.host1.world()))
                .isEmpty();

        cluster.runSeconds(100);
        cluster.loseHosts(2, 3);
        cluster.assertWaitsAfter(RECOVERY_DELAY, Reason.RECOVERY_DELAY);
    }

    /** Failed probes count toward the recovery delay only once every survivor reports "no leader". */
    @ClusterTest(managers = 5)
    void doesNotShortenDelayUntilOtherSurvivorNoticesLoss(FakeCluster cluster) {
        cluster.loseHosts(3, 4, 5);
        cluster.host1.state = ELECTING;
        cluster.host2.state = ELECTING;
        cluster.run(DOCKER_DETECTION_TIME);
        cluster.host1.state = NO_LEADER;
        cluster.assertWaitsAfter(ofSeconds(10), Reason.RECOVERY_DELAY);

        cluster.host2.state = NO_LEADER;
        cluster.host1.assertForcesWithin(ofSeconds(2));
    }

    @ClusterTest(managers = 2)
    void restartsDelayOnBecomingMaster(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.run(RECOVERY_DELAY.minusSeconds(5));
        cluster.host1.setMaster(false);
        cluster.assertIdleAfter(ofSeconds(60), Reason.NOT_MASTER);

        cluster.host1.setMaster(true);
        cluster.assertWaitsAfter(RECOVERY_DELAY.minus(ROUND), Reason.RECOVERY_DELAY);
        cluster.host1.assertForcesWithin(ROUND);
    }

    @ClusterTest(managers = 2)
    void countsDelayOnlyUpToLatestPoll(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.run(RECOVERY_DELAY.minusSeconds(5));
        // The clock passes the end of the recovery delay, but Docker is not polled again.
        cluster.host1.builder.advanceClock(ofSeconds(10));
        assertThat(ForceConditions.decide(ForceConditions.ALL, cluster.host1.world())
                        .reason())
                .isEqualTo(Reason.RECOVERY_DELAY);
    }

    @ClusterTest(managers = 2)
    void forcesOnlyOnExplicitNoLeaderResponse(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.run(RECOVERY_DELAY.minusSeconds(2));
        cluster.host1.state = ELECTING;
        cluster.assertRefusesAfter(ofSeconds(2), Reason.ELECTION_RUNNING);

        cluster.host1.state = NO_LEADER;
        cluster.host1.assertForcesWithin(ROUND);
    }

    @ClusterTest(managers = 2)
    void restartsDelayAfterGapInPolling(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.run(RECOVERY_DELAY.minusSeconds(2));
        cluster.host1.builder.advanceClock(ofMinutes(5));
        cluster.assertWaitsAfter(RECOVERY_DELAY, Reason.RECOVERY_DELAY);
        cluster.host1.assertForcesWithin(ROUND);
    }

    /**
     * The gateway is the witness that this host is not isolated. Only an outage of 5 s or more restarts the recovery
     * delay.
     */
    @ClusterTest(managers = 2)
    void doesNotRestartDelayAfterBriefWitnessOutage(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.run(RECOVERY_DELAY.minusSeconds(10));
        cluster.host1.setGatewayOutcome(Witness.Outcome.SILENT);
        cluster.runSeconds(2);
        cluster.host1.setGatewayOutcome(Witness.Outcome.ANSWERED);
        cluster.host1.assertForcesWithin(ofSeconds(10));
    }
}
