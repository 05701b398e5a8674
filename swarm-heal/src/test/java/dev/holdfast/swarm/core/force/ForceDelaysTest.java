package dev.holdfast.swarm.core.force;

import static dev.holdfast.swarm.core.cluster.SwarmState.DOCKER_DOWN;
import static dev.holdfast.swarm.core.cluster.SwarmState.ELECTING;
import static dev.holdfast.swarm.core.cluster.SwarmState.NO_LEADER;
import static dev.holdfast.swarm.core.force.FakeCluster.BOOT_GRACE;
import static dev.holdfast.swarm.core.force.FakeCluster.LONGER_THAN_PATIENCE;
import static dev.holdfast.swarm.core.force.FakeCluster.PATIENCE;
import static dev.holdfast.swarm.core.force.FakeCluster.RECOVERY_DELAY;
import static dev.holdfast.swarm.core.force.FakeCluster.ROUND;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the long delays before a forced recovery. The {@code BOOT_GRACE} (5 min) lets the other managers boot after a
 * power failure; Docker reports the local state PENDING from its start until it finds a leader. The {@code PATIENCE}
 * (10 min) applies while all services still run, because a forced recovery would interrupt them. No service is deployed
 * unless a test deploys one, so the patience does not apply by default.
 *
 * <p>In the {@link FakeCluster}, host 1 is VRRP MASTER, and the cluster's assertions let time pass and then check the
 * plan of host 1. {@code loseHosts} powers off the hosts with the given numbers and leaves the others without a leader.
 * Unless a test interferes, host 1 notices a lost quorum after one {@code ROUND} (1 s), and forces a new cluster when
 * the {@code RECOVERY_DELAY} (30 s) has passed.
 */
class ForceDelaysTest {
    /** How long a manager is expected back after its agent has reported that Docker stopped. */
    private static final Duration DOCKER_RESTART_TIME = ofMinutes(3);

    @ClusterTest(managers = 2)
    void waitsForPatienceWhileAllServicesRun(FakeCluster cluster) {
        cluster.deployOn(List.of(1), "web");
        cluster.loseHosts(2);
        cluster.assertWaitsAfter(PATIENCE.minus(ROUND), Reason.SERVICES_STILL_RUNNING);
        cluster.host1.assertForcesWithin(ROUND);
    }

    @ClusterTest(managers = 2)
    void forcesAfterDelayIfServiceHasStopped(FakeCluster cluster) {
        cluster.deployOn(List.of(1), "web");
        cluster.deployOn(List.of(2), "api");
        cluster.loseHosts(2);
        cluster.host1.assertForcesWithin(RECOVERY_DELAY.plus(ROUND));

        // The operation records the tasks that it stops, in this case the task of web on host 1.
        assertThat(cluster.host1.forces.getFirst().tasks()).containsExactly("web1");
    }

    /** Host 2's agent still runs, so its Docker daemon is probably just restarting. */
    @ClusterTest(managers = 2)
    void waitsForManagerWhoseDockerRestarts(FakeCluster cluster) {
        cluster.loseLeader();
        cluster.host2.state = DOCKER_DOWN;
        cluster.assertWaitsAfter(DOCKER_RESTART_TIME.minusSeconds(10), Reason.PLANNED_OUTAGE);
        cluster.host1.assertForcesWithin(ofSeconds(20));
    }

    /** The patience for a restarting manager counts from the moment at which this host becomes MASTER. */
    @ClusterTest(managers = 2)
    void waitsForRestartingManagerEvenLongAfterLoss(FakeCluster cluster) {
        cluster.host1.setMaster(false);
        cluster.loseLeader();
        cluster.run(LONGER_THAN_PATIENCE);
        cluster.host2.state = DOCKER_DOWN;
        cluster.host1.setMaster(true);
        cluster.assertWaitsAfter(ofSeconds(100), Reason.PLANNED_OUTAGE);
    }

    @ClusterTest(managers = 3)
    void waitsForBootGraceAfterColdBoot(FakeCluster cluster) {
        cluster.loseHosts(2, 3);
        cluster.host1.localState = SwarmSnapshot.LocalState.PENDING;
        cluster.assertWaitsAfter(BOOT_GRACE, Reason.BOOT_GRACE);
        cluster.host1.assertForcesWithin(ROUND);
    }

    /** Docker reports "error" instead of "pending" after its node has restarted itself. */
    @ClusterTest(managers = 2)
    void keepsBootGraceAfterDockerError(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.host1.localState = SwarmSnapshot.LocalState.PENDING;
        Duration timePending = ofSeconds(40);
        cluster.run(timePending);
        cluster.host1.localState = SwarmSnapshot.LocalState.ERROR;
        cluster.assertWaitsAfter(BOOT_GRACE.minus(timePending), Reason.BOOT_GRACE);
        cluster.host1.assertForcesWithin(ROUND);
    }

    /** After a power failure the DHCP server may boot last. Until then the other managers have no address either. */
    @ClusterTest(managers = 2)
    void startsBootGraceWhenHostGetsItsAddress(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.host1.localState = SwarmSnapshot.LocalState.PENDING;
        cluster.host1.addresses.clear();
        cluster.run(BOOT_GRACE.plusMinutes(1));
        cluster.host1.addresses.add(FakeCluster.ip(1));
        cluster.assertWaitsAfter(BOOT_GRACE.minusSeconds(10), Reason.BOOT_GRACE);
        cluster.host1.assertForcesWithin(ofSeconds(15));
    }

    @ClusterTest(managers = 3)
    void refusesIfOtherManagerBootsWithinGrace(FakeCluster cluster) {
        cluster.loseHosts(2, 3);
        cluster.host1.localState = SwarmSnapshot.LocalState.PENDING;
        cluster.runSeconds(60);
        cluster.host2.state = NO_LEADER;
        cluster.assertRefusesAfter(BOOT_GRACE, Reason.QUORUM_STILL_POSSIBLE);
    }

    @ClusterTest(managers = 2)
    void endsBootGraceOnceLeaderWasSeen(FakeCluster cluster) {
        cluster.host1.uptime = ofSeconds(20);
        cluster.host1.restartAgent();
        cluster.runSeconds(5);
        cluster.loseHosts(2);
        cluster.host1.assertForcesWithin(RECOVERY_DELAY.plus(ROUND));
    }

    @ClusterTest(managers = 2)
    void countsBootGraceFromHostBoot(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.host1.uptime = ofSeconds(100);
        cluster.host1.restartAgent();
        cluster.assertWaitsAfter(BOOT_GRACE.minus(cluster.host1.uptime).minus(ROUND), Reason.BOOT_GRACE);
        cluster.host1.assertForcesWithin(ROUND);
    }

    @ClusterTest(managers = 2)
    void skipsBootGraceIfOnlyAgentRestarted(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.host1.uptime = BOOT_GRACE;
        cluster.host1.restartAgent();
        cluster.host1.assertForcesWithin(RECOVERY_DELAY.plus(ROUND));
    }

    @ClusterTest(managers = 2)
    void restartsBootGraceWhenDockerRestarts(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.host1.localState = SwarmSnapshot.LocalState.PENDING;
        cluster.run(BOOT_GRACE.minusSeconds(20));
        cluster.host1.state = DOCKER_DOWN;
        cluster.runSeconds(60);
        cluster.host1.state = NO_LEADER;
        cluster.assertWaitsAfter(BOOT_GRACE, Reason.BOOT_GRACE);
    }

    @ClusterTest(managers = 2)
    void skipsBootGraceAfterOwnRestartOfDocker(FakeCluster cluster) {
        restartDockerByAgent(cluster);
        cluster.loseHosts(2);
        cluster.host1.state = DOCKER_DOWN;
        cluster.runSeconds(20);
        cluster.host1.state = NO_LEADER;
        cluster.host1.localState = SwarmSnapshot.LocalState.PENDING;
        cluster.host1.assertForcesWithin(RECOVERY_DELAY.plus(ROUND));
    }

    @ClusterTest(managers = 2)
    void waitsForBootGraceIfHostBootsAfterOwnRestartOfDocker(FakeCluster cluster) {
        restartDockerByAgent(cluster);
        cluster.loseHosts(2);
        cluster.host1.uptime = Duration.ZERO;
        cluster.host1.localState = SwarmSnapshot.LocalState.PENDING;
        cluster.host1.restartAgent();
        cluster.assertWaitsAfter(BOOT_GRACE.minus(ROUND), Reason.BOOT_GRACE);
    }

    @ClusterTest(managers = 2)
    void waitsForBootGraceIfDockerStartsLongAfterOwnRestart(FakeCluster cluster) {
        restartDockerByAgent(cluster);
        cluster.run(BOOT_GRACE);
        cluster.loseHosts(2);
        cluster.host1.localState = SwarmSnapshot.LocalState.PENDING;
        cluster.assertWaitsAfter(BOOT_GRACE, Reason.BOOT_GRACE);
    }

    private static void restartDockerByAgent(FakeCluster cluster) {
        Operation restart = new Operation.RestartDocker(Set.of(), List.of(), /* daemonRunId= */ Optional.empty());
        cluster.host1.builder.recordAction(
                new Plan.Act(restart, Reason.RECOVERING, RequiredPolicy.ANY), Result.SUCCESS);
    }

    @ClusterTest(managers = 2)
    void skipsBootGraceIfDisabled(FakeCluster cluster) {
        cluster.host1.configureWithoutBootGrace();
        cluster.loseHosts(2);
        cluster.host1.localState = SwarmSnapshot.LocalState.PENDING;
        cluster.host1.assertForcesWithin(RECOVERY_DELAY.plus(ROUND));
    }

    /** The returning manager may have joined a cluster that was forced elsewhere. The wait lasts one boot grace. */
    @ClusterTest(managers = 5)
    void waitsIfManagerReturnsDuringElection(FakeCluster cluster) {
        cluster.loseHosts(2, 3, 4, 5);
        cluster.host1.state = ELECTING;
        cluster.runSeconds(20);
        cluster.host1.state = NO_LEADER;
        cluster.host2.state = NO_LEADER;
        cluster.host2.agentRunning = true;
        cluster.assertWaitsAfter(BOOT_GRACE, Reason.RETURN_GRACE);
        cluster.host1.assertForcesWithin(ROUND);
    }

    @ClusterTest(managers = 5)
    void stopsWaitingIfReturnedManagerIsLostAgain(FakeCluster cluster) {
        cluster.loseHosts(2, 3, 4, 5);
        cluster.runSeconds(20);
        cluster.host2.state = NO_LEADER;
        cluster.assertWaitsAfter(ofSeconds(60), Reason.RETURN_GRACE);

        cluster.loseHosts(2);
        // A manager counts as alive for one recovery delay after its last reply.
        cluster.host1.assertForcesWithin(RECOVERY_DELAY);
    }

    /**
     * A manager also closes its port when it rejoins after a forced recovery elsewhere. The wait lasts one boot grace.
     */
    @ClusterTest(managers = 5)
    void waitsIfOneOfTwoOtherSurvivorsDisappears(FakeCluster cluster) {
        cluster.loseHosts(4, 5);
        cluster.runSeconds(20);
        cluster.loseHosts(3);
        cluster.assertWaitsAfter(BOOT_GRACE.minus(ROUND), Reason.MANAGER_RECENTLY_LOST);
        cluster.host1.assertForcesWithin(ROUND);
    }

    /**
     * While its gateway is unreachable, a host cannot know whether the others have a leader, so that time does not
     * count.
     */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # MASTER while isolated, Docker's state when the isolation ends
            true,                    NO_LEADER
            true,                    ELECTING
            false,                   NO_LEADER
            """)
    void restartsPatienceAfterIsolation(boolean master, SwarmState stateAtEndOfIsolation) {
        FakeCluster cluster = FakeCluster.withManagers(2);
        cluster.deployOn(List.of(1), "web");
        cluster.loseHosts(2);
        cluster.host1.setMaster(master);
        cluster.host1.setGatewayOutcome(Witness.Outcome.SILENT);
        cluster.run(LONGER_THAN_PATIENCE);
        cluster.host1.state = stateAtEndOfIsolation;
        cluster.runSeconds(3);
        // The isolation ends.
        cluster.host1.state = NO_LEADER;
        cluster.host1.witnessOutcomes.clear();
        cluster.host1.setMaster(true);
        cluster.assertWaitsAfter(PATIENCE.minusSeconds(10), Reason.SERVICES_STILL_RUNNING);
        cluster.host1.assertForcesWithin(ofSeconds(20));
    }
}
