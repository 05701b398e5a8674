package dev.holdfast.swarm.core.force;

import static dev.holdfast.swarm.core.cluster.SwarmState.BROKEN;
import static dev.holdfast.swarm.core.cluster.SwarmState.DOCKER_DOWN;
import static dev.holdfast.swarm.core.cluster.SwarmState.ELECTING;
import static dev.holdfast.swarm.core.cluster.SwarmState.HAS_LEADER;
import static dev.holdfast.swarm.core.cluster.SwarmState.NO_LEADER;
import static dev.holdfast.swarm.core.cluster.SwarmState.WORKER;
import static dev.holdfast.swarm.core.force.FakeCluster.LONGER_THAN_DELAY;
import static dev.holdfast.swarm.core.force.FakeCluster.LONGER_THAN_PATIENCE;
import static dev.holdfast.swarm.core.force.FakeCluster.PATIENCE;
import static dev.holdfast.swarm.core.force.FakeCluster.RECOVERY_DELAY;
import static dev.holdfast.swarm.core.force.FakeCluster.ROUND;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that a forced recovery does not discard a newer Raft state on another host. While the agent of that host
 * reports, host 1 defers to it (BETTER_CANDIDATE). If a host with the result of a forced recovery is lost, host 1 waits
 * for it (NEWER_STATE_UNREACHABLE) until the {@code PATIENCE} (10 min) ends.
 *
 * <p>In the {@link FakeCluster}, host 1 is VRRP MASTER, and the cluster's assertions let time pass and then check the
 * plan of host 1. {@code loseHosts} powers off the hosts with the given numbers and leaves the others without a leader.
 * Unless a test interferes, host 1 notices a lost quorum after one {@code ROUND} (1 s), and forces a new cluster when
 * the {@code RECOVERY_DELAY} (30 s) has passed. Times in plain seconds are generous bounds unless a comment explains
 * them.
 */
@Tag("slow")
class RaftStateIsNewestTest {
    /** A Raft index above 10, the index with which all hosts start. */
    private static final long NEWER_INDEX = 50;

    /** Long enough for the MASTER to delegate, and for the recovery delay of the delegate to pass. */
    private static final Duration SEVERAL_DELAYS = ofSeconds(100);

    @ClusterTest(managers = 5)
    void waitsForNewerSurvivorUntilItIsLost(FakeCluster cluster) {
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.host2.state = ELECTING;
        cluster.assertRefusesAfter(SEVERAL_DELAYS, Reason.BETTER_CANDIDATE);

        // Host 2 counts as lost one recovery delay after its last report.
        cluster.loseHosts(2);
        cluster.run(RECOVERY_DELAY.minusSeconds(5));
        cluster.host1.assertForcesWithin(ofSeconds(10));
    }

    /** Only a leader can turn a manager into a worker. So a newer state exists somewhere, probably on host 3. */
    @ClusterTest(managers = 3)
    void waitsIfUnknownLeaderTurnedManagerIntoWorker(FakeCluster cluster) {
        cluster.loseHosts(3);
        cluster.host2.state = WORKER;
        cluster.runSeconds(60);
        cluster.loseHosts(2);
        // The patience counts from the loss of the leader, 60 s ago.
        cluster.assertWaitsAfter(PATIENCE.minusSeconds(100), Reason.NEWER_STATE_UNREACHABLE);
        cluster.host1.assertForcesWithin(ofSeconds(60));
    }

    /** Host 1's agent misses the time as a worker, but host 2's report still shows that it has discarded its state. */
    @ClusterTest(managers = 3)
    void waitsIfManagerTurnedIntoWorkerAndThenBroke(FakeCluster cluster) {
        cluster.loseHosts(3);
        cluster.host2.state = WORKER;
        cluster.host1.agentRunning = false;
        cluster.runSeconds(5);
        cluster.host2.state = BROKEN;
        cluster.runSeconds(5);
        cluster.host1.agentRunning = true;
        cluster.assertWaitsAfter(PATIENCE.minusSeconds(100), Reason.NEWER_STATE_UNREACHABLE);
    }

    /** Host 2 was never a worker and still has its state, so nothing points to an unknown leader. */
    @ClusterTest(managers = 3)
    void doesNotWaitIfManagerOnlyBroke(FakeCluster cluster) {
        cluster.loseHosts(3);
        cluster.host2.state = BROKEN;
        cluster.host1.assertForcesWithin(RECOVERY_DELAY.plusSeconds(5));
    }

    @ClusterTest(managers = 5)
    void waitsIfHostThatForcedIsLost(FakeCluster cluster) {
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.host2.assertForcesWithin(ofSeconds(50));

        cluster.loseHosts(2);
        cluster.assertWaitsAfter(PATIENCE.minusMinutes(1), Reason.NEWER_STATE_UNREACHABLE);
        assertThat(cluster.host1.plan.detail().orElseThrow()).contains("a2 has since forced a new cluster");

        cluster.runSeconds(100);
        assertThat(cluster.hostsThatForced()).containsExactly(1, 2);
    }

    @ClusterTest(managers = 5)
    void waitsForLostHostThatForcedEvenAfterSeeingOldLeader(FakeCluster cluster) {
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.host2.assertForcesWithin(ofSeconds(50));

        // Host 1 follows the leader from before the forced recovery, so it does not get the state of host 2.
        cluster.host1.state = HAS_LEADER;
        cluster.runSeconds(30);
        cluster.loseHosts(2);
        cluster.assertWaitsAfter(PATIENCE.minusMinutes(1), Reason.NEWER_STATE_UNREACHABLE);
    }

    /** Unlike a lost host, host 2 still reports its newer state, so the refusal has no timeout. */
    @ClusterTest(managers = 5)
    void refusesWhileDockerIsDownOnHostThatForced(FakeCluster cluster) {
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.host2.assertForcesWithin(ofSeconds(50));

        cluster.host2.state = DOCKER_DOWN;
        cluster.assertRefusesAfter(LONGER_THAN_PATIENCE, Reason.BETTER_CANDIDATE);
    }

    @ClusterTest(managers = 5)
    void forcesIfStoppedManagerHasSameStateVersion(FakeCluster cluster) {
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.host2.assertForcesWithin(ofSeconds(50));

        // Host 1 joins the cluster of host 2 and catches up.
        cluster.host1.state = HAS_LEADER;
        cluster.host1.listedManagers = FakeCluster.managers(/* count= */ 2, /* leader= */ 2);
        cluster.host1.indexInApi = cluster.host2.indexInApi;
        cluster.run(LONGER_THAN_DELAY);
        cluster.loseLeader();
        cluster.host2.state = DOCKER_DOWN;
        // Host 1 first waits three minutes, in case Docker on host 2 is only restarting.
        cluster.runSeconds(200);
        assertThat(cluster.hostsThatForced()).containsExactly(1, 2);
    }

    /** Both hosts lose the leader together, so the greater index only means that host 1 polled later. */
    @ClusterTest(managers = 5)
    void delegatesIfBlockedMastersStateOnlySeemsNewer(FakeCluster cluster) {
        cluster.host1.makeStateDirReadOnly();
        cluster.host1.indexInApi = cluster.host2.indexInApi + 1;
        cluster.run(ROUND);
        cluster.loseHosts(3, 4, 5);
        cluster.host2.assertForcesWithin(SEVERAL_DELAYS);
    }

    /** Host 1 keeps its leader 100 s longer than host 2, so it really has changes that host 2 lacks. */
    @ClusterTest(managers = 5)
    void refusesIfBlockedMasterHasNewerState(FakeCluster cluster) {
        cluster.host1.makeStateDirReadOnly();
        cluster.host1.indexInApi = NEWER_INDEX;
        cluster.host2.state = NO_LEADER;
        cluster.runSeconds(100);
        cluster.loseHosts(3, 4, 5);
        cluster.assertWaitsAfter(SEVERAL_DELAYS, Reason.RECOVERY_DELEGATED);
        cluster.host2.assertPlan(Plan.Refuse.class, Reason.BETTER_CANDIDATE);
    }

    /** If both hosts lose the leader within 30 s, a greater index only means that host 2 polled later. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # seconds for which host 2 keeps its leader longer, final state of host 2, expected forces
            120,                                                DOCKER_DOWN,           0
            120,                                                BROKEN,                0
            0,                                                  DOCKER_DOWN,           1
            0,                                                  BROKEN,                1
            """)
    void defersToNewerStoppedManagerUnlessBothLostLeaderTogether(
            int secondsBehind, SwarmState state, int expectedForces) {
        FakeCluster cluster = FakeCluster.withManagers(3);
        cluster.host2.indexInApi = NEWER_INDEX;
        cluster.letAgentsObserve();
        cluster.host1.state = NO_LEADER;
        cluster.runSeconds(secondsBehind);
        cluster.loseHosts(3);
        cluster.host2.state = state;
        cluster.run(LONGER_THAN_PATIENCE);
        assertThat(cluster.hostsThatForced()).hasSize(expectedForces);
    }

    /**
     * A restarted agent may have missed a change that its node has on disk. The change with index 50 in Docker's API
     * is entry 51 of the Raft log.
     */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # last index in host 1's log (0 = unknown), expected forces
            0,                                          0
            50,                                         0
            51,                                         1
            """)
    void defersToNewerStateAfterRestartUnlessLocalLogHasIt(long lastIndex, int expectedForces) {
        FakeCluster cluster = FakeCluster.withManagers(3);
        cluster.host2.indexInApi = NEWER_INDEX;
        cluster.letAgentsObserve();
        cluster.loseHosts(3);
        cluster.host2.state = DOCKER_DOWN;
        cluster.host1.restartAgent();
        cluster.host1.indexOnDisk = lastIndex;
        cluster.run(LONGER_THAN_PATIENCE);
        assertThat(cluster.hostsThatForced()).hasSize(expectedForces);
    }

    private static void loseQuorumWithNewerStateOnHost2(FakeCluster cluster) {
        cluster.host2.indexInApi = NEWER_INDEX;
        cluster.letAgentsObserve();
        cluster.loseHosts(3, 4, 5);
    }
}
