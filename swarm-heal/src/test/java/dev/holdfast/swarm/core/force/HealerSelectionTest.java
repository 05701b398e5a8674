package dev.holdfast.swarm.core.force;

import static dev.holdfast.swarm.core.cluster.SwarmState.DOCKER_DOWN;
import static dev.holdfast.swarm.core.cluster.SwarmState.HAS_LEADER;
import static dev.holdfast.swarm.core.cluster.SwarmState.NO_LEADER;
import static dev.holdfast.swarm.core.force.FakeCluster.LONGER_THAN_DELAY;
import static dev.holdfast.swarm.core.force.FakeCluster.LONGER_THAN_PATIENCE;
import static dev.holdfast.swarm.core.force.FakeCluster.PATIENCE;
import static dev.holdfast.swarm.core.force.FakeCluster.RECOVERY_DELAY;
import static dev.holdfast.swarm.core.force.FakeCluster.ROUND;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ProbeOutcome;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that exactly one host forces a new cluster. The VRRP MASTER does so itself, or delegates the recovery if it is
 * unable to (RECOVERY_DELEGATED) or another survivor has a newer Raft state (BETTER_CANDIDATE). Most tests lose three
 * of five managers, so that hosts 1 and 2 survive.
 *
 * <p>In the {@link FakeCluster}, host 1 is VRRP MASTER, and the cluster's assertions let time pass and then check the
 * plan of host 1. {@code loseHosts} powers off the hosts with the given numbers and leaves the others without a leader.
 * Unless a test interferes, host 1 notices a lost quorum after one {@code ROUND} (1 s), and forces a new cluster when
 * the {@code RECOVERY_DELAY} (30 s) has passed. Times in plain seconds are generous bounds unless a comment explains
 * them.
 */
@Tag("slow")
class HealerSelectionTest {
    /** A Raft index above 10, the index with which all hosts start. */
    private static final long NEWER_INDEX = 50;

    /** Long enough for the MASTER to delegate, and for the recovery delay of the delegate to pass. */
    private static final Duration SEVERAL_DELAYS = ofSeconds(100);

    @ClusterTest(managers = 5)
    void countsManagerThatOnlyAnotherAgentReaches(FakeCluster cluster) {
        cluster.loseHosts(3, 4, 5);
        cluster.host2.probeOverrides.put(/* host number */ 3, ProbeOutcome.ANSWERS);
        cluster.assertRefusesAfter(RECOVERY_DELAY.multipliedBy(2), Reason.QUORUM_STILL_POSSIBLE);
        assertThat(cluster.host1.plan.detail().orElseThrow()).contains("host3 (10.0.0.3:2377) according to a2");
    }

    @ClusterTest(managers = 5)
    void refusesIfAnotherAgentReportsLeader(FakeCluster cluster) {
        cluster.loseHosts(3, 4, 5);
        cluster.host2.state = HAS_LEADER;
        for (RecoveryPolicy policy : RecoveryPolicy.values()) {
            cluster.host1.setPolicy(policy);
            cluster.assertRefusesAfter(LONGER_THAN_DELAY, Reason.PEER_SEES_LEADER);
        }
        assertThat(cluster.hostsThatForced()).isEmpty();
    }

    /** Host 2's manager is alive. Its agent may only be unreachable, and about to force a new cluster too. */
    @ClusterTest(managers = 5)
    void refusesIfOtherSurvivorHasNoAgent(FakeCluster cluster) {
        cluster.loseHosts(3, 4, 5);
        cluster.host2.agentRunning = false;
        cluster.assertRefusesAfter(RECOVERY_DELAY.multipliedBy(2), Reason.AGENT_NOT_REPORTING);
    }

    /** An agent at another address does not count as the agent of host 2's manager. */
    @ClusterTest(managers = 5)
    void refusesIfSurvivorsAgentReportsDifferentAddress(FakeCluster cluster) {
        cluster.loseHosts(3, 4, 5);
        cluster.host2.address = "10.0.0.99";
        cluster.assertRefusesAfter(RECOVERY_DELAY.multipliedBy(2), Reason.AGENT_NOT_REPORTING);
    }

    @ClusterTest(managers = 5)
    void prefersMasterWithSmallerNodeId(FakeCluster cluster) {
        cluster.host2.setMaster(true);
        // An unreachable gateway blocks host 1, so that host 2 has the chance to force a new cluster first.
        cluster.host1.setGatewayOutcome(Witness.Outcome.SILENT);
        cluster.loseHosts(3, 4, 5);
        cluster.runSeconds(60);
        cluster.host2.assertPlan(Plan.Refuse.class, Reason.OTHER_MASTER);

        cluster.host1.witnessOutcomes.clear();
        cluster.host1.assertForcesWithin(SEVERAL_DELAYS.multipliedBy(2));
    }

    @ClusterTest(managers = 5)
    void prefersMasterWithNewerState(FakeCluster cluster) {
        cluster.host2.setMaster(true);
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.host2.assertForcesWithin(SEVERAL_DELAYS.multipliedBy(2));
    }

    @ClusterTest(managers = 5)
    void delegatesToSurvivorWithNewerState(FakeCluster cluster) {
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.assertWaitsAfter(RECOVERY_DELAY.plus(ROUND), Reason.BETTER_CANDIDATE);
        cluster.host2.assertForcesWithin(SEVERAL_DELAYS);
    }

    @ClusterTest(managers = 5)
    void endsDelegationWhenHostIsNoLongerMaster(FakeCluster cluster) {
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.runSeconds(10);
        cluster.host1.setMaster(false);
        cluster.assertIdleAfter(SEVERAL_DELAYS, Reason.NOT_MASTER);
        cluster.host2.assertPlan(Plan.Nothing.class, Reason.NOT_MASTER);
    }

    @ClusterTest(managers = 5)
    void ignoresRequestFromMasterUnderObservePolicy(FakeCluster cluster) {
        cluster.host1.setPolicy(RecoveryPolicy.OBSERVE);
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.assertWaitsAfter(SEVERAL_DELAYS, Reason.BETTER_CANDIDATE);
        cluster.host2.assertPlan(Plan.Nothing.class, Reason.NOT_MASTER);
    }

    @ClusterTest(managers = 5)
    void doesNotBypassNewerSurvivorUnderObservePolicy(FakeCluster cluster) {
        cluster.host2.setPolicy(RecoveryPolicy.OBSERVE);
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.assertWaitsAfter(SEVERAL_DELAYS, Reason.BETTER_CANDIDATE);
        cluster.host2.assertPlan(Plan.WouldAct.class, Reason.QUORUM_LOST);
    }

    @ClusterTest(managers = 5)
    void doesNotDelegateWhileQuorumMayBeHidden(FakeCluster cluster) {
        loseQuorumWithNewerStateOnHost2(cluster);
        // Over a route that has never worked, failed probes do not prove that the managers are down.
        cluster.host1.routedOverVpn = true;
        cluster.assertRefusesAfter(SEVERAL_DELAYS, Reason.MANAGER_MAY_BE_BLOCKED);

        cluster.host1.routedOverVpn = false;
        cluster.host2.assertForcesWithin(SEVERAL_DELAYS);
    }

    @ClusterTest(managers = 5)
    void ignoresHealRequestWhileAnotherMasterHeals(FakeCluster cluster) {
        cluster.host1.setMaster(false);
        cluster.host2.setMaster(true);
        cluster.loseHosts(3, 4, 5);
        // A third agent keeps asking host 1 to recover the Swarm, for twice the recovery delay.
        for (int i = 0; i < 2 * RECOVERY_DELAY.toSeconds(); i++) {
            cluster.run(ROUND);
            cluster.host1.builder.apply(new Observation.PeerRequested("a3", new PeerRequest.Heal()));
        }
        assertThat(cluster.hostsThatForced()).containsExactly(2);
    }

    @ClusterTest(managers = 5)
    void delegatesIfStateDirectoryIsReadOnly(FakeCluster cluster) {
        cluster.host1.makeStateDirReadOnly();
        cluster.loseHosts(3, 4, 5);
        cluster.assertWaitsAfter(ofSeconds(20), Reason.RECOVERY_DELEGATED);
        cluster.host2.assertForcesWithin(SEVERAL_DELAYS);
    }

    @ClusterTest(managers = 5)
    void delegatesIfDiskIsFull(FakeCluster cluster) {
        cluster.host1.freeBytes = 0;
        cluster.loseHosts(3, 4, 5);
        cluster.host2.assertForcesWithin(SEVERAL_DELAYS);
    }

    @ClusterTest(managers = 5)
    void delegatesIfLiveRestoreIsEnabled(FakeCluster cluster) {
        cluster.host1.liveRestore = true;
        cluster.loseHosts(3, 4, 5);
        cluster.host2.assertForcesWithin(SEVERAL_DELAYS);
    }

    /** Without a gateway as its witness, host 1 cannot check whether it is isolated. Host 2 can. */
    @ClusterTest(managers = 5)
    void delegatesIfMasterHasNoWitness(FakeCluster cluster) {
        cluster.host1.setGatewayOutcome(Witness.Outcome.ABSENT);
        cluster.loseHosts(3, 4, 5);
        cluster.host2.assertForcesWithin(SEVERAL_DELAYS);
    }

    @ClusterTest(managers = 5)
    void delegatesIfAdvertiseAddressIsUnusable(FakeCluster cluster) {
        cluster.host1.setAdvertiseAddress(FakeCluster.VIP);
        cluster.loseHosts(3, 4, 5);
        cluster.host2.assertForcesWithin(SEVERAL_DELAYS);
    }

    /** If the gateway exists but is unreachable, every host that the MASTER still reaches may be isolated too. */
    @ClusterTest(managers = 5)
    void doesNotDelegateIfMasterIsIsolated(FakeCluster cluster) {
        cluster.host1.setGatewayOutcome(Witness.Outcome.SILENT);
        cluster.loseHosts(3, 4, 5);
        cluster.assertRefusesAfter(SEVERAL_DELAYS, Reason.WITNESS_UNREACHABLE);
    }

    /** A node can still come up as leader after a forced recovery that seemed to fail. */
    @ClusterTest(managers = 5)
    void doesNotDelegateWhileOwnForceMayStillSucceed(FakeCluster cluster) {
        cluster.host1.forceResult = Result.FAILURE;
        cluster.loseHosts(3, 4, 5);
        cluster.host1.assertForcesWithin(RECOVERY_DELAY.plus(ROUND));

        // Until the cooldown after its forced recovery ends, host 1 refuses instead of asking host 2.
        cluster.host1.state = DOCKER_DOWN;
        cluster.assertRefusesAfter(ForceAttempts.COOLDOWN.minusSeconds(100), Reason.DOCKER_UNAVAILABLE);
    }

    @ClusterTest(managers = 5)
    void prefersMasterThatIsAbleToRecover(FakeCluster cluster) {
        cluster.host1.makeStateDirReadOnly();
        cluster.host2.setMaster(true);
        cluster.loseHosts(3, 4, 5);
        cluster.host2.assertForcesWithin(SEVERAL_DELAYS);
    }

    @ParameterizedTest
    @EnumSource(names = {"DOCKER_DOWN", "INACTIVE", "BROKEN", "LOCKED", "STARTING"})
    void delegatesIfMastersDockerIsUnusable(SwarmState state) {
        FakeCluster cluster = FakeCluster.withManagers(2);
        cluster.loseLeader();
        cluster.host1.state = state;
        // The time covers the recovery delay and the longest wait, three minutes for a Docker daemon that may be
        // restarting.
        cluster.host2.assertForcesWithin(ofSeconds(250));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # policy of the worker, of the manager, expected forces
            GUARDED,                GUARDED,        1
            MANUAL,                 GUARDED,        0
            OBSERVE,                GUARDED,        0
            GUARDED,                MANUAL,         0
            """)
    void delegatesFromWorkerOnlyIfBothPoliciesAllowForcing(
            RecoveryPolicy workerPolicy, RecoveryPolicy managerPolicy, int expectedForces) {
        FakeCluster cluster = new FakeCluster(/* managers= */ 2, /* workers= */ 1);
        cluster.host1.setMaster(false);
        cluster.host(3).setMaster(true);
        cluster.host(3).setPolicy(workerPolicy);
        cluster.host1.setPolicy(managerPolicy);
        cluster.letAgentsObserve();
        cluster.loseHosts(2);
        cluster.runSeconds(100);
        assertThat(cluster.hostsThatForced()).hasSize(expectedForces);
    }

    /** The states of hosts 1 and 2 are equally new, so both workers choose the agent with the greater name. */
    @Test
    void selectsOneManagerIfTwoWorkersAreMasters() {
        FakeCluster cluster = new FakeCluster(/* managers= */ 5, /* workers= */ 2);
        cluster.host1.setMaster(false);
        cluster.host(6).setMaster(true);
        cluster.host(7).setMaster(true);
        cluster.letAgentsObserve();
        cluster.loseHosts(3, 4, 5);
        cluster.host2.assertForcesWithin(SEVERAL_DELAYS.multipliedBy(2));
    }

    @Test
    void delegatesIfMasterDoesNotKnowServices() {
        FakeCluster cluster = new FakeCluster(/* managers= */ 5, /* workers= */ 0);
        cluster.host1.builder.stub(new Query.ListServices(), new ApiReply.NotSent<>());
        cluster.letAgentsObserve();
        cluster.loseHosts(3, 4, 5);
        cluster.host2.assertForcesWithin(SEVERAL_DELAYS);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void restartsDelaysWhileAnotherAgentReportsLeader(boolean master) {
        FakeCluster cluster = FakeCluster.withManagers(2);
        cluster.deployOn(List.of(1), "web");
        cluster.host1.setMaster(master);
        // Host 2 still has a leader, so this time counts toward no delay.
        cluster.host1.state = NO_LEADER;
        cluster.run(LONGER_THAN_PATIENCE);
        cluster.loseHosts(2);
        cluster.host1.setMaster(true);
        cluster.assertWaitsAfter(RECOVERY_DELAY.minusSeconds(5), Reason.RECOVERY_DELAY);
        // Because web still runs, the forced recovery waits for the longer PATIENCE (10 min).
        Duration margin = ofSeconds(100);
        cluster.assertWaitsAfter(PATIENCE.minus(margin), Reason.SERVICES_STILL_RUNNING);
        cluster.host1.assertForcesWithin(margin);
    }

    @Test
    void reportsHangingDiskAsBlocker() {
        FakeCluster cluster = FakeCluster.withManagers(2);
        // Docker is polled, but no check of the disk has completed for two minutes.
        cluster.host1.builder.advanceClock(ofMinutes(2)).withDocker(NO_LEADER);
        assertThat(HealBlockers.findReasonToDelegate(cluster.host1.world())).contains(Reason.STATE_NOT_SAVED);
    }

    @Test
    void doesNotRestartDelayWhenWorkerDelegatesToLastManager() {
        FakeCluster cluster = new FakeCluster(/* managers= */ 3, /* workers= */ 1);
        cluster.host1.setMaster(false);
        cluster.host(4).setMaster(true);
        cluster.letAgentsObserve();
        cluster.loseHosts(2, 3);
        // The worker delegates only once host 1 reports "no leader". By then the recovery delay has passed.
        cluster.host1.state = SwarmState.ELECTING;
        cluster.run(RECOVERY_DELAY.plusSeconds(2));
        cluster.host1.state = SwarmState.NO_LEADER;
        cluster.host1.assertForcesWithin(ofSeconds(3));
    }

    private static void loseQuorumWithNewerStateOnHost2(FakeCluster cluster) {
        cluster.host2.indexInApi = NEWER_INDEX;
        cluster.letAgentsObserve();
        cluster.loseHosts(3, 4, 5);
    }
}
