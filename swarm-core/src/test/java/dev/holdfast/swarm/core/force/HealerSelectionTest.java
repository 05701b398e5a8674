package dev.holdfast.swarm.core.force;

import static dev.holdfast.swarm.core.cluster.SwarmState.BROKEN;
import static dev.holdfast.swarm.core.cluster.SwarmState.DOCKER_DOWN;
import static dev.holdfast.swarm.core.cluster.SwarmState.ELECTING;
import static dev.holdfast.swarm.core.cluster.SwarmState.HAS_LEADER;
import static dev.holdfast.swarm.core.cluster.SwarmState.INACTIVE;
import static dev.holdfast.swarm.core.cluster.SwarmState.NO_LEADER;
import static dev.holdfast.swarm.core.cluster.SwarmState.WORKER;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ProbeOutcome;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.KnownPeers;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.World;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that exactly one host runs {@code docker swarm init --force-new-cluster} (a force), and that it is a host
 * that is able to and has the newest Raft state. In the {@link FakeCluster}, host 1 is VRRP MASTER, and the cluster's
 * assertions check its plan. Most tests lose three of five managers, so that hosts 1 and 2 survive.
 */
class HealerSelectionTest {

    @ClusterTest(managers = 5)
    void countsManagerThatOnlyAnotherAgentReaches(FakeCluster cluster) {
        cluster.loseHosts(3, 4, 5);
        cluster.host2.probeOverrides.put(3, ProbeOutcome.ANSWERS);
        cluster.assertRefusesAfter(ofSeconds(60), Reason.QUORUM_STILL_POSSIBLE);
        assertThat(cluster.host1.plan.detail()).contains("host3 (10.0.0.3:2377) as a2 says");
    }

    @ClusterTest(managers = 5)
    void refusesIfAnotherAgentReportsLeader(FakeCluster cluster) {
        cluster.loseHosts(3, 4, 5);
        cluster.host2.state = HAS_LEADER;
        for (HealMode mode : HealMode.values()) {
            cluster.host1.setHealMode(mode);
            cluster.assertRefusesAfter(ofSeconds(40), Reason.PEER_SEES_LEADER);
        }
        assertThat(cluster.hostsThatForced()).isEmpty();
    }

    @ClusterTest(managers = 5)
    void refusesIfOtherSurvivorHasNoAgent(FakeCluster cluster) {
        cluster.loseHosts(3, 4, 5);
        cluster.host2.agentRunning = false;
        cluster.assertRefusesAfter(ofSeconds(60), Reason.AGENT_NOT_ASKED);
    }

    @ClusterTest(managers = 5)
    void refusesIfSurvivorsAgentReportsDifferentAddress(FakeCluster cluster) {
        cluster.loseHosts(3, 4, 5);
        cluster.host2.address = "10.0.0.99";
        cluster.assertRefusesAfter(ofSeconds(60), Reason.AGENT_NOT_ASKED);
    }

    @ClusterTest(managers = 5)
    void prefersMasterWithSmallerNodeId(FakeCluster cluster) {
        cluster.host2.setMaster(true);
        cluster.host1.setGatewayOutcome(Witness.Outcome.SILENT);
        cluster.loseHosts(3, 4, 5);
        cluster.runSeconds(60);
        cluster.host2.assertPlan(Plan.Refuse.class, Reason.OTHER_MASTER);
        cluster.host1.witnessOutcomes.clear();
        cluster.host1.assertForcesWithin(ofSeconds(200));
    }

    @ClusterTest(managers = 5)
    void prefersMasterWithNewerState(FakeCluster cluster) {
        cluster.host2.setMaster(true);
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.host2.assertForcesWithin(ofSeconds(200));
    }

    @ClusterTest(managers = 5)
    void delegatesToSurvivorWithNewerState(FakeCluster cluster) {
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.assertWaitsAfter(ofSeconds(31), Reason.BETTER_CANDIDATE);
        cluster.host2.assertForcesWithin(ofSeconds(100));
    }

    @ClusterTest(managers = 5)
    void endsDelegationWhenHostIsNoLongerMaster(FakeCluster cluster) {
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.runSeconds(10);
        cluster.host1.setMaster(false);
        cluster.assertIdleAfter(ofSeconds(100), Reason.NOT_MASTER);
        cluster.host2.assertPlan(Plan.Nothing.class, Reason.NOT_MASTER);
    }

    @ClusterTest(managers = 5)
    void ignoresRequestFromMasterInObserveMode(FakeCluster cluster) {
        cluster.host1.setHealMode(HealMode.OBSERVE);
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.assertWaitsAfter(ofSeconds(100), Reason.BETTER_CANDIDATE);
        cluster.host2.assertPlan(Plan.Nothing.class, Reason.NOT_MASTER);
    }

    @ClusterTest(managers = 5)
    void doesNotBypassNewerSurvivorInObserveMode(FakeCluster cluster) {
        cluster.host2.setHealMode(HealMode.OBSERVE);
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.assertWaitsAfter(ofSeconds(100), Reason.BETTER_CANDIDATE);
        cluster.host2.assertPlan(Plan.WouldAct.class, Reason.QUORUM_LOST);
    }

    @ClusterTest(managers = 5)
    void waitsForNewerSurvivorUntilItIsLost(FakeCluster cluster) {
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.host2.state = ELECTING;
        cluster.assertRefusesAfter(ofSeconds(100), Reason.BETTER_CANDIDATE);
        cluster.loseHosts(2);
        cluster.runSeconds(25);
        cluster.host1.assertForcesWithin(ofSeconds(10));
    }

    @ClusterTest(managers = 5)
    void doesNotDelegateWhileQuorumMayBeHidden(FakeCluster cluster) {
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.host1.routedOverVpn = true;
        cluster.assertRefusesAfter(ofSeconds(100), Reason.MANAGER_HIDDEN);
        cluster.host1.routedOverVpn = false;
        cluster.host2.assertForcesWithin(ofSeconds(100));
    }

    @ClusterTest(managers = 5)
    void ignoresHealRequestWhileAnotherMasterHeals(FakeCluster cluster) {
        cluster.host1.setMaster(false);
        cluster.host2.setMaster(true);
        cluster.loseHosts(3, 4, 5);
        for (int i = 0; i < 60; i++) {
            cluster.runSeconds(1);
            cluster.host1.builder.apply(new Observation.PeerRequested("a3", new PeerRequest.Heal()));
        }
        assertThat(cluster.hostsThatForced()).containsExactly(2);
    }

    @ClusterTest(managers = 3)
    void waitsIfUnknownLeaderTurnedManagerIntoWorker(FakeCluster cluster) {
        cluster.loseHosts(3);
        cluster.host2.state = WORKER;
        cluster.runSeconds(60);
        cluster.loseHosts(2);
        cluster.assertWaitsAfter(ofSeconds(500), Reason.NEWER_COPY_AWAY);
        cluster.host1.assertForcesWithin(ofSeconds(60));
    }

    @ClusterTest(managers = 3)
    void waitsIfManagerTurnedIntoWorkerAndThenBroke(FakeCluster cluster) {
        cluster.loseHosts(3);
        cluster.host2.state = WORKER;
        cluster.host1.agentRunning = false;
        cluster.runSeconds(5);
        cluster.host2.state = BROKEN;
        cluster.runSeconds(5);
        cluster.host1.agentRunning = true;
        cluster.assertWaitsAfter(ofSeconds(500), Reason.NEWER_COPY_AWAY);
    }

    @ClusterTest(managers = 3)
    void doesNotWaitIfManagerOnlyBroke(FakeCluster cluster) {
        cluster.loseHosts(3);
        cluster.host2.state = BROKEN;
        cluster.host1.assertForcesWithin(ofSeconds(35));
    }

    @ClusterTest(managers = 5)
    void waitsIfHostThatForcedIsLost(FakeCluster cluster) {
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.host2.assertForcesWithin(ofSeconds(50));
        cluster.loseHosts(2);
        cluster.assertWaitsAfter(ofMinutes(9), Reason.NEWER_COPY_AWAY);
        assertThat(cluster.host1.plan.detail()).contains("a2 has healed");
        cluster.runSeconds(100);
        assertThat(cluster.hostsThatForced()).containsExactly(1, 2);
    }

    @ClusterTest(managers = 5)
    void waitsForLostHostThatForcedEvenAfterSeeingOldLeader(FakeCluster cluster) {
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.host2.assertForcesWithin(ofSeconds(50));
        cluster.host1.state = HAS_LEADER;
        cluster.runSeconds(30);
        cluster.loseHosts(2);
        cluster.assertWaitsAfter(ofMinutes(9), Reason.NEWER_COPY_AWAY);
    }

    @ClusterTest(managers = 5)
    void refusesWhileDockerIsDownOnHostThatForced(FakeCluster cluster) {
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.host2.assertForcesWithin(ofSeconds(50));
        cluster.host2.state = DOCKER_DOWN;
        cluster.assertRefusesAfter(ofSeconds(700), Reason.BETTER_CANDIDATE);
    }

    @ClusterTest(managers = 5)
    void forcesIfStoppedManagerHasSameStateVersion(FakeCluster cluster) {
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.host2.assertForcesWithin(ofSeconds(50));
        cluster.host1.state = HAS_LEADER;
        cluster.host1.listedManagers = FakeCluster.managers(2, /* leader= */ 2);
        cluster.host1.stateIndex = cluster.host2.stateIndex;
        cluster.runSeconds(40);
        cluster.loseLeader();
        cluster.host2.state = DOCKER_DOWN;
        cluster.runSeconds(200);
        assertThat(cluster.hostsThatForced()).containsExactly(1, 2);
    }

    @ClusterTest(managers = 5)
    void leavesHealingOnlyToLeaderOrCapableMaster(FakeCluster cluster) {
        cluster.host1.state = NO_LEADER;
        cluster.runSeconds(2);
        assertThat(leavesHealingToOthers(cluster.host1, /* observeOnly= */ false))
                .isTrue();
        cluster.loseLeader();
        cluster.runSeconds(2);
        assertThat(leavesHealingToOthers(cluster.host1, /* observeOnly= */ false))
                .isFalse();
        assertThat(leavesHealingToOthers(cluster.host2, /* observeOnly= */ false))
                .isTrue();
        cluster.host1.setHealMode(HealMode.OBSERVE);
        cluster.runSeconds(2);
        assertThat(leavesHealingToOthers(cluster.host2, /* observeOnly= */ false))
                .isFalse();
        assertThat(leavesHealingToOthers(cluster.host2, /* observeOnly= */ true))
                .isTrue();
        cluster.host2.setMaster(true);
        cluster.runSeconds(2);
        assertThat(leavesHealingToOthers(cluster.host1, /* observeOnly= */ true)
                        || leavesHealingToOthers(cluster.host2, /* observeOnly= */ true))
                .isFalse();
    }

    @ClusterTest(managers = 5)
    void doesNotPreemptIfMasterHasLeaderOrThisHostIsCutOff(FakeCluster cluster) {
        cluster.host2.state = NO_LEADER;
        cluster.runSeconds(2);
        assertThat(HealerSelection.shouldNotPreempt(cluster.host2.world())).isTrue();
        cluster.host2.setMaster(true);
        assertThat(HealerSelection.shouldNotPreempt(cluster.host2.world())).isFalse();
        cluster.host2.setMaster(false);
        cluster.host1.state = NO_LEADER;
        cluster.runSeconds(2);
        assertThat(HealerSelection.shouldNotPreempt(cluster.host2.world())).isFalse();
        cluster.host2.setGatewayOutcome(Witness.Outcome.SILENT);
        cluster.runSeconds(2);
        assertThat(HealerSelection.shouldNotPreempt(cluster.host2.world())).isTrue();
    }

    @ClusterTest(managers = 5)
    void delegatesIfStateDirectoryIsReadOnly(FakeCluster cluster) {
        cluster.host1.makeStateDirReadOnly();
        cluster.loseHosts(3, 4, 5);
        cluster.assertWaitsAfter(ofSeconds(20), Reason.OTHER_HOST_HEALS);
        cluster.host2.assertForcesWithin(ofSeconds(100));
    }

    @ClusterTest(managers = 5)
    void delegatesIfBlockedMastersStateOnlySeemsNewer(FakeCluster cluster) {
        cluster.host1.makeStateDirReadOnly();
        cluster.host1.stateIndex = 11;
        cluster.runSeconds(1);
        cluster.loseHosts(3, 4, 5);
        cluster.host2.assertForcesWithin(ofSeconds(100));
    }

    @ClusterTest(managers = 5)
    void refusesIfBlockedMasterHasNewerState(FakeCluster cluster) {
        cluster.host1.makeStateDirReadOnly();
        cluster.host1.stateIndex = 50;
        cluster.host2.state = NO_LEADER;
        cluster.runSeconds(100);
        cluster.loseHosts(3, 4, 5);
        cluster.assertWaitsAfter(ofSeconds(100), Reason.OTHER_HOST_HEALS);
        cluster.host2.assertPlan(Plan.Refuse.class, Reason.BETTER_CANDIDATE);
    }

    @ClusterTest(managers = 5)
    void delegatesIfDiskIsFull(FakeCluster cluster) {
        cluster.host1.freeBytes = 0;
        cluster.loseHosts(3, 4, 5);
        cluster.host2.assertForcesWithin(ofSeconds(100));
    }

    @ClusterTest(managers = 5)
    void delegatesIfLiveRestoreIsEnabled(FakeCluster cluster) {
        cluster.host1.liveRestore = true;
        cluster.loseHosts(3, 4, 5);
        cluster.host2.assertForcesWithin(ofSeconds(100));
    }

    @ClusterTest(managers = 5)
    void delegatesIfMasterHasNoWitness(FakeCluster cluster) {
        cluster.host1.setGatewayOutcome(Witness.Outcome.ABSENT);
        cluster.loseHosts(3, 4, 5);
        cluster.host2.assertForcesWithin(ofSeconds(100));
    }

    @ClusterTest(managers = 5)
    void delegatesIfAdvertiseAddressIsUnusable(FakeCluster cluster) {
        cluster.host1.setAdvertiseAddress(FakeCluster.VIP);
        cluster.loseHosts(3, 4, 5);
        cluster.host2.assertForcesWithin(ofSeconds(100));
    }

    @ClusterTest(managers = 5)
    void doesNotDelegateIfMasterIsCutOff(FakeCluster cluster) {
        cluster.host1.setGatewayOutcome(Witness.Outcome.SILENT);
        cluster.loseHosts(3, 4, 5);
        cluster.assertRefusesAfter(ofSeconds(100), Reason.WITNESS_SILENT);
    }

    @ClusterTest(managers = 5)
    void doesNotDelegateWhileOwnForceMayStillSucceed(FakeCluster cluster) {
        cluster.host1.forceResult = Result.FAILURE;
        cluster.loseHosts(3, 4, 5);
        cluster.host1.assertForcesWithin(ofSeconds(31));
        cluster.host1.state = DOCKER_DOWN;
        cluster.assertRefusesAfter(ofSeconds(500), Reason.ENGINE_DOWN);
    }

    @ClusterTest(managers = 5)
    void prefersMasterThatIsAbleToHeal(FakeCluster cluster) {
        cluster.host1.makeStateDirReadOnly();
        cluster.host2.setMaster(true);
        cluster.loseHosts(3, 4, 5);
        cluster.host2.assertForcesWithin(ofSeconds(100));
    }

    private static void loseQuorumWithNewerStateOnHost2(FakeCluster cluster) {
        cluster.host2.stateIndex = 50;
        cluster.runSeconds(2);
        cluster.loseHosts(3, 4, 5);
    }

    private static boolean leavesHealingToOthers(FakeCluster.Host host, boolean observeOnly) {
        return HealerSelection.canLeaveHealingToOthers(host.world(), observeOnly);
    }

    @ParameterizedTest
    @EnumSource(names = {"DOCKER_DOWN", "INACTIVE", "BROKEN", "LOCKED", "STARTING"})
    void delegatesIfMastersDockerIsUnusable(SwarmState state) {
        FakeCluster cluster = FakeCluster.withManagers(2);
        cluster.loseLeader();
        cluster.host1.state = state;
        cluster.host2.assertForcesWithin(ofSeconds(250));
    }

    @ParameterizedTest
    @CsvSource({"GUARDED, 1", "OBSERVE, 0"})
    void delegatesFromWorkerUnlessInObserveMode(HealMode mode, int expectedForces) {
        FakeCluster cluster = new FakeCluster(/* managers= */ 2, /* workers= */ 1);
        cluster.host1.setMaster(false);
        cluster.host(3).setMaster(true);
        cluster.host(3).setHealMode(mode);
        cluster.runSeconds(2);
        cluster.loseHosts(2);
        cluster.runSeconds(100);
        assertThat(cluster.hostsThatForced()).hasSize(expectedForces);
    }

    @Test
    void selectsOneManagerIfTwoWorkersAreMasters() {
        FakeCluster cluster = new FakeCluster(/* managers= */ 5, /* workers= */ 2);
        cluster.host1.setMaster(false);
        cluster.host(6).setMaster(true);
        cluster.host(7).setMaster(true);
        cluster.runSeconds(2);
        cluster.loseHosts(3, 4, 5);
        cluster.host2.assertForcesWithin(ofSeconds(200));
    }

    @Test
    void delegatesIfMasterDoesNotKnowServices() {
        FakeCluster cluster = new FakeCluster(/* managers= */ 5, /* workers= */ 0);
        cluster.host1.builder.stub(new Query.ListServices(), new ApiReply.NotSent<>());
        cluster.runSeconds(2);
        cluster.loseHosts(3, 4, 5);
        cluster.host2.assertForcesWithin(ofSeconds(100));
    }

    @Test
    void leavesHealingToOthersIfHostWasNeverInSwarm() {
        FakeCluster cluster = new FakeCluster(/* managers= */ 2, /* workers= */ 1);
        cluster.host(3).state = INACTIVE;
        cluster.runSeconds(2);
        assertThat(leavesHealingToOthers(cluster.host(3), /* observeOnly= */ false))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void restartsDelaysWhileAnotherAgentReportsLeader(boolean master) {
        FakeCluster cluster = FakeCluster.withManagers(2);
        cluster.deployOn(List.of(1), "web");
        cluster.host1.setMaster(master);
        cluster.host1.state = NO_LEADER;
        cluster.runSeconds(700);
        cluster.loseHosts(2);
        cluster.host1.setMaster(true);
        cluster.assertWaitsAfter(ofSeconds(25), Reason.HOLD);
        cluster.assertWaitsAfter(ofSeconds(500), Reason.SERVICES_RUN);
        cluster.host1.assertForcesWithin(ofSeconds(100));
    }

    @ParameterizedTest
    @CsvSource({"120, DOCKER_DOWN, 0", "120, BROKEN, 0", "0, DOCKER_DOWN, 1", "0, BROKEN, 1"})
    void defersToNewerStoppedManagerUnlessBothLostLeaderTogether(
            int secondsBehind, SwarmState state, int expectedForces) {
        FakeCluster cluster = FakeCluster.withManagers(3);
        cluster.host2.stateIndex = 50;
        cluster.runSeconds(2);
        cluster.host1.state = NO_LEADER;
        cluster.runSeconds(secondsBehind);
        cluster.loseHosts(3);
        cluster.host2.state = state;
        cluster.runSeconds(700);
        assertThat(cluster.hostsThatForced()).hasSize(expectedForces);
    }

    /** Docker's version 50 belongs to entry 51 of the Raft log. A last index of 0 means unknown. */
    @ParameterizedTest
    @CsvSource({"0, 0", "50, 0", "51, 1"})
    void defersToNewerStateAfterRestartUnlessLocalLogHasIt(long lastIndex, int expectedForces) {
        FakeCluster cluster = FakeCluster.withManagers(3);
        cluster.host2.stateIndex = 50;
        cluster.runSeconds(2);
        cluster.loseHosts(3);
        cluster.host2.state = DOCKER_DOWN;
        cluster.host1.restartAgent();
        cluster.host1.lastLogIndex = lastIndex;
        cluster.runSeconds(700);
        assertThat(cluster.hostsThatForced()).hasSize(expectedForces);
    }

    @Test
    void reportsHangingDiskAsBlocker() {
        FakeCluster cluster = FakeCluster.withManagers(2);
        cluster.host1.builder.advanceClock(ofMinutes(2)).withDocker(NO_LEADER);
        assertThat(HealBlockers.findReasonToDelegate(cluster.host1.world())).contains(Reason.STATE_NOT_SAVED);
    }

    @Test
    void doesNotPreemptWhileWaitingForFirstReport() {
        World world = new WorldBuilder().withDocker(NO_LEADER).world();
        KnownPeers noReportsYet = new KnownPeers(false, 0, List.of(), Set.of(), Map.of());
        Timestamp later = world.now().plus(ofSeconds(61));
        assertThat(HealerSelection.shouldNotPreempt(world.update(new Observation.Tick(world.now(), noReportsYet))))
                .isTrue();
        assertThat(HealerSelection.shouldNotPreempt(
                        world.update(new Observation.Tick(world.now(), KnownPeers.DISABLED))))
                .isFalse();
        assertThat(HealerSelection.shouldNotPreempt(world.update(new Observation.Tick(later, noReportsYet))))
                .isFalse();
    }

    @Test
    void doesNotRestartHoldWhenWorkerDelegatesToLastManager() {
        FakeCluster cluster = new FakeCluster(/* managers= */ 3, /* workers= */ 1);
        cluster.host1.setMaster(false);
        cluster.host(4).setMaster(true);
        cluster.runSeconds(2);
        cluster.loseHosts(2, 3);
        cluster.host1.state = SwarmState.ELECTING;
        cluster.runSeconds(32);
        cluster.host1.state = SwarmState.NO_LEADER;
        cluster.host1.assertForcesWithin(ofSeconds(3));
    }
}
