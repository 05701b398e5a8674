package dev.holdfast.swarm.core.force;

import static dev.holdfast.swarm.core.cluster.SwarmState.BROKEN;
import static dev.holdfast.swarm.core.cluster.SwarmState.DOCKER_DOWN;
import static dev.holdfast.swarm.core.cluster.SwarmState.ELECTING;
import static dev.holdfast.swarm.core.cluster.SwarmState.HAS_LEADER;
import static dev.holdfast.swarm.core.cluster.SwarmState.INACTIVE;
import static dev.holdfast.swarm.core.cluster.SwarmState.NO_LEADER;
import static dev.holdfast.swarm.core.cluster.SwarmState.WORKER;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Reach;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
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
 * that is able to and has the newest Raft state. In the {@link Site}, host 1 is VRRP MASTER, and the cluster's
 * assertions check its plan. Most tests lose three of five managers, so that hosts 1 and 2 survive.
 */
class HealersTest {

    @ClusterTest(managers = 5)
    void countsManagerThatOnlyAnotherAgentReaches(Site cluster) {
        cluster.lose(3, 4, 5);
        cluster.b.reach.put(3, Reach.ANSWERS);
        cluster.assertRefusesAfter(ofSeconds(60), Reason.QUORUM_STILL_POSSIBLE);
        assertThat(cluster.a.plan.detail()).contains("host3 (10.0.0.3:2377) as a2 says");
    }

    @ClusterTest(managers = 5)
    void refusesIfAnotherAgentReportsLeader(Site cluster) {
        cluster.lose(3, 4, 5);
        cluster.b.state = HAS_LEADER;
        for (HealMode mode : HealMode.values()) {
            cluster.a.policy(mode);
            cluster.assertRefusesAfter(ofSeconds(40), Reason.PEER_SEES_LEADER);
        }
        assertThat(cluster.forces()).isEmpty();
    }

    @ClusterTest(managers = 5)
    void refusesIfOtherSurvivorHasNoAgent(Site cluster) {
        cluster.lose(3, 4, 5);
        cluster.b.agent = false;
        cluster.assertRefusesAfter(ofSeconds(60), Reason.AGENT_NOT_ASKED);
    }

    @ClusterTest(managers = 5)
    void refusesIfSurvivorsAgentReportsDifferentAddress(Site cluster) {
        cluster.lose(3, 4, 5);
        cluster.b.address = "10.0.0.99";
        cluster.assertRefusesAfter(ofSeconds(60), Reason.AGENT_NOT_ASKED);
    }

    @ClusterTest(managers = 5)
    void prefersMasterWithSmallerNodeId(Site cluster) {
        cluster.b.master(true);
        cluster.a.witness(Witness.Outcome.SILENT);
        cluster.lose(3, 4, 5);
        cluster.pass(60);
        cluster.b.assertPlan(Plan.Refuse.class, Reason.OTHER_MASTER);
        cluster.a.witnesses.clear();
        cluster.a.assertForcesWithin(ofSeconds(200));
    }

    @ClusterTest(managers = 5)
    void prefersMasterWithNewerState(Site cluster) {
        cluster.b.master(true);
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.b.assertForcesWithin(ofSeconds(200));
    }

    @ClusterTest(managers = 5)
    void delegatesToSurvivorWithNewerState(Site cluster) {
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.assertWaitsAfter(ofSeconds(31), Reason.BETTER_CANDIDATE);
        cluster.b.assertForcesWithin(ofSeconds(100));
    }

    @ClusterTest(managers = 5)
    void endsDelegationWhenHostIsNoLongerMaster(Site cluster) {
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.pass(10);
        cluster.a.master(false);
        cluster.assertIdleAfter(ofSeconds(100), Reason.NOT_MASTER);
        cluster.b.assertPlan(Plan.Nothing.class, Reason.NOT_MASTER);
    }

    @ClusterTest(managers = 5)
    void ignoresRequestFromMasterInObserveMode(Site cluster) {
        cluster.a.policy(HealMode.OBSERVE);
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.assertWaitsAfter(ofSeconds(100), Reason.BETTER_CANDIDATE);
        cluster.b.assertPlan(Plan.Nothing.class, Reason.NOT_MASTER);
    }

    @ClusterTest(managers = 5)
    void doesNotBypassNewerSurvivorInObserveMode(Site cluster) {
        cluster.b.policy(HealMode.OBSERVE);
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.assertWaitsAfter(ofSeconds(100), Reason.BETTER_CANDIDATE);
        cluster.b.assertPlan(Plan.Would.class, Reason.QUORUM_LOST);
    }

    @ClusterTest(managers = 5)
    void waitsForNewerSurvivorUntilItIsLost(Site cluster) {
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.b.state = ELECTING;
        cluster.assertRefusesAfter(ofSeconds(100), Reason.BETTER_CANDIDATE);
        cluster.lose(2);
        cluster.pass(25);
        cluster.a.assertForcesWithin(ofSeconds(10));
    }

    @ClusterTest(managers = 5)
    void doesNotDelegateWhileQuorumMayBeHidden(Site cluster) {
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.a.diverted = true;
        cluster.assertRefusesAfter(ofSeconds(100), Reason.MANAGER_HIDDEN);
        cluster.a.diverted = false;
        cluster.b.assertForcesWithin(ofSeconds(100));
    }

    @ClusterTest(managers = 5)
    void ignoresHealRequestWhileAnotherMasterHeals(Site cluster) {
        cluster.a.master(false);
        cluster.b.master(true);
        cluster.lose(3, 4, 5);
        for (int i = 0; i < 60; i++) {
            cluster.pass(1);
            cluster.a.scene.tell(new Observation.Requested("a3", new PeerRequest.Heal()));
        }
        assertThat(cluster.forces()).containsExactly(2);
    }

    @ClusterTest(managers = 3)
    void waitsIfUnknownLeaderTurnedManagerIntoWorker(Site cluster) {
        cluster.lose(3);
        cluster.b.state = WORKER;
        cluster.pass(60);
        cluster.lose(2);
        cluster.assertWaitsAfter(ofSeconds(500), Reason.NEWER_COPY_AWAY);
        cluster.a.assertForcesWithin(ofSeconds(60));
    }

    @ClusterTest(managers = 3)
    void waitsIfManagerTurnedIntoWorkerAndThenBroke(Site cluster) {
        cluster.lose(3);
        cluster.b.state = WORKER;
        cluster.a.agent = false;
        cluster.pass(5);
        cluster.b.state = BROKEN;
        cluster.pass(5);
        cluster.a.agent = true;
        cluster.assertWaitsAfter(ofSeconds(500), Reason.NEWER_COPY_AWAY);
    }

    @ClusterTest(managers = 3)
    void doesNotWaitIfManagerOnlyBroke(Site cluster) {
        cluster.lose(3);
        cluster.b.state = BROKEN;
        cluster.a.assertForcesWithin(ofSeconds(35));
    }

    @ClusterTest(managers = 5)
    void waitsIfHostThatForcedIsLost(Site cluster) {
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.b.assertForcesWithin(ofSeconds(50));
        cluster.lose(2);
        cluster.assertWaitsAfter(ofSeconds(540), Reason.NEWER_COPY_AWAY);
        assertThat(cluster.a.plan.detail()).contains("a2 has healed");
        cluster.pass(100);
        assertThat(cluster.forces()).containsExactly(1, 2);
    }

    @ClusterTest(managers = 5)
    void waitsForLostHostThatForcedEvenAfterSeeingOldLeader(Site cluster) {
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.b.assertForcesWithin(ofSeconds(50));
        cluster.a.state = HAS_LEADER;
        cluster.pass(30);
        cluster.lose(2);
        cluster.assertWaitsAfter(ofSeconds(540), Reason.NEWER_COPY_AWAY);
    }

    @ClusterTest(managers = 5)
    void refusesWhileDockerIsDownOnHostThatForced(Site cluster) {
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.b.assertForcesWithin(ofSeconds(50));
        cluster.b.state = DOCKER_DOWN;
        cluster.assertRefusesAfter(ofSeconds(700), Reason.BETTER_CANDIDATE);
    }

    @ClusterTest(managers = 5)
    void forcesIfStoppedManagerHasSameStateVersion(Site cluster) {
        loseQuorumWithNewerStateOnHost2(cluster);
        cluster.b.assertForcesWithin(ofSeconds(50));
        cluster.a.state = HAS_LEADER;
        cluster.a.listed = Site.managers(2, /* leader= */ 2);
        cluster.a.index = cluster.b.index;
        cluster.pass(40);
        cluster.loseLeader();
        cluster.b.state = DOCKER_DOWN;
        cluster.pass(200);
        assertThat(cluster.forces()).containsExactly(1, 2);
    }

    @ClusterTest(managers = 5)
    void leavesHealingOnlyToLeaderOrCapableMaster(Site cluster) {
        cluster.a.state = NO_LEADER;
        cluster.pass(2);
        assertThat(leavesHealingToOthers(cluster.a, /* observeOnly= */ false)).isTrue();
        cluster.loseLeader();
        cluster.pass(2);
        assertThat(leavesHealingToOthers(cluster.a, /* observeOnly= */ false)).isFalse();
        assertThat(leavesHealingToOthers(cluster.b, /* observeOnly= */ false)).isTrue();
        cluster.a.policy(HealMode.OBSERVE);
        cluster.pass(2);
        assertThat(leavesHealingToOthers(cluster.b, /* observeOnly= */ false)).isFalse();
        assertThat(leavesHealingToOthers(cluster.b, /* observeOnly= */ true)).isTrue();
        cluster.b.master(true);
        cluster.pass(2);
        assertThat(leavesHealingToOthers(cluster.a, /* observeOnly= */ true)
                        || leavesHealingToOthers(cluster.b, /* observeOnly= */ true))
                .isFalse();
    }

    @ClusterTest(managers = 5)
    void doesNotPreemptIfMasterHasLeaderOrThisHostIsCutOff(Site cluster) {
        cluster.b.state = NO_LEADER;
        cluster.pass(2);
        assertThat(Healers.isInDoubt(cluster.b.world())).isTrue();
        cluster.b.master(true);
        assertThat(Healers.isInDoubt(cluster.b.world())).isFalse();
        cluster.b.master(false);
        cluster.a.state = NO_LEADER;
        cluster.pass(2);
        assertThat(Healers.isInDoubt(cluster.b.world())).isFalse();
        cluster.b.witness(Witness.Outcome.SILENT);
        cluster.pass(2);
        assertThat(Healers.isInDoubt(cluster.b.world())).isTrue();
    }

    @ClusterTest(managers = 5)
    void delegatesIfStateDirectoryIsReadOnly(Site cluster) {
        cluster.a.readOnly();
        cluster.lose(3, 4, 5);
        cluster.assertWaitsAfter(ofSeconds(20), Reason.OTHER_HOST_HEALS);
        cluster.b.assertForcesWithin(ofSeconds(100));
    }

    @ClusterTest(managers = 5)
    void delegatesIfBlockedMastersStateOnlySeemsNewer(Site cluster) {
        cluster.a.readOnly();
        cluster.a.index = 11;
        cluster.pass(1);
        cluster.lose(3, 4, 5);
        cluster.b.assertForcesWithin(ofSeconds(100));
    }

    @ClusterTest(managers = 5)
    void refusesIfBlockedMasterHasNewerState(Site cluster) {
        cluster.a.readOnly();
        cluster.a.index = 50;
        cluster.b.state = NO_LEADER;
        cluster.pass(100);
        cluster.lose(3, 4, 5);
        cluster.assertWaitsAfter(ofSeconds(100), Reason.OTHER_HOST_HEALS);
        cluster.b.assertPlan(Plan.Refuse.class, Reason.BETTER_CANDIDATE);
    }

    @ClusterTest(managers = 5)
    void delegatesIfDiskIsFull(Site cluster) {
        cluster.a.freeBytes = 0;
        cluster.lose(3, 4, 5);
        cluster.b.assertForcesWithin(ofSeconds(100));
    }

    @ClusterTest(managers = 5)
    void delegatesIfLiveRestoreIsEnabled(Site cluster) {
        cluster.a.liveRestore = true;
        cluster.lose(3, 4, 5);
        cluster.b.assertForcesWithin(ofSeconds(100));
    }

    @ClusterTest(managers = 5)
    void delegatesIfMasterHasNoWitness(Site cluster) {
        cluster.a.witness(Witness.Outcome.ABSENT);
        cluster.lose(3, 4, 5);
        cluster.b.assertForcesWithin(ofSeconds(100));
    }

    @ClusterTest(managers = 5)
    void delegatesIfAdvertiseAddressIsUnusable(Site cluster) {
        cluster.a.setAdvertiseAddress(Site.VIP);
        cluster.lose(3, 4, 5);
        cluster.b.assertForcesWithin(ofSeconds(100));
    }

    @ClusterTest(managers = 5)
    void doesNotDelegateIfMasterIsCutOff(Site cluster) {
        cluster.a.witness(Witness.Outcome.SILENT);
        cluster.lose(3, 4, 5);
        cluster.assertRefusesAfter(ofSeconds(100), Reason.WITNESS_SILENT);
    }

    @ClusterTest(managers = 5)
    void doesNotDelegateWhileOwnForceMayStillSucceed(Site cluster) {
        cluster.a.result = Result.FAILURE;
        cluster.lose(3, 4, 5);
        cluster.a.assertForcesWithin(ofSeconds(31));
        cluster.a.state = DOCKER_DOWN;
        cluster.assertRefusesAfter(ofSeconds(500), Reason.ENGINE_DOWN);
    }

    @ClusterTest(managers = 5)
    void prefersMasterThatIsAbleToHeal(Site cluster) {
        cluster.a.readOnly();
        cluster.b.master(true);
        cluster.lose(3, 4, 5);
        cluster.b.assertForcesWithin(ofSeconds(100));
    }

    private static void loseQuorumWithNewerStateOnHost2(Site cluster) {
        cluster.b.index = 50;
        cluster.pass(2);
        cluster.lose(3, 4, 5);
    }

    private static boolean leavesHealingToOthers(Site.Node host, boolean observeOnly) {
        return Healers.canLeaveHealingToOthers(host.world(), observeOnly);
    }

    @ParameterizedTest
    @EnumSource(names = {"DOCKER_DOWN", "INACTIVE", "BROKEN", "LOCKED", "STARTING"})
    void delegatesIfMastersDockerIsUnusable(SwarmState state) {
        Site cluster = Site.of(2);
        cluster.loseLeader();
        cluster.a.state = state;
        cluster.b.assertForcesWithin(ofSeconds(250));
    }

    @ParameterizedTest
    @CsvSource({"GUARDED, 1", "OBSERVE, 0"})
    void delegatesFromWorkerUnlessInObserveMode(HealMode mode, int expectedForces) {
        Site cluster = new Site(/* managers= */ 2, /* workers= */ 1);
        cluster.a.master(false);
        cluster.node(3).master(true);
        cluster.node(3).policy(mode);
        cluster.pass(2);
        cluster.lose(2);
        cluster.pass(100);
        assertThat(cluster.forces()).hasSize(expectedForces);
    }

    @Test
    void selectsOneManagerIfTwoWorkersAreMasters() {
        Site cluster = new Site(/* managers= */ 5, /* workers= */ 2);
        cluster.a.master(false);
        cluster.node(6).master(true);
        cluster.node(7).master(true);
        cluster.pass(2);
        cluster.lose(3, 4, 5);
        cluster.b.assertForcesWithin(ofSeconds(200));
    }

    @Test
    void delegatesIfMasterDoesNotKnowServices() {
        Site cluster = new Site(/* managers= */ 5, /* workers= */ 0);
        cluster.a.scene.fact(new Question.Services(), new ApiReply.NotAsked<>());
        cluster.pass(2);
        cluster.lose(3, 4, 5);
        cluster.b.assertForcesWithin(ofSeconds(100));
    }

    @Test
    void leavesHealingToOthersIfHostWasNeverInSwarm() {
        Site cluster = new Site(/* managers= */ 2, /* workers= */ 1);
        cluster.node(3).state = INACTIVE;
        cluster.pass(2);
        assertThat(leavesHealingToOthers(cluster.node(3), /* observeOnly= */ false))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void restartsDelaysWhileAnotherAgentReportsLeader(boolean master) {
        Site cluster = Site.of(2);
        cluster.deployOn(List.of(1), "web");
        cluster.a.master(master);
        cluster.a.state = NO_LEADER;
        cluster.pass(700);
        cluster.lose(2);
        cluster.a.master(true);
        cluster.assertWaitsAfter(ofSeconds(25), Reason.HOLD);
        cluster.assertWaitsAfter(ofSeconds(500), Reason.SERVICES_RUN);
        cluster.a.assertForcesWithin(ofSeconds(100));
    }

    @ParameterizedTest
    @CsvSource({"120, DOCKER_DOWN, 0", "120, BROKEN, 0", "0, DOCKER_DOWN, 1", "0, BROKEN, 1"})
    void defersToNewerStoppedManagerUnlessBothLostLeaderTogether(
            int secondsBehind, SwarmState state, int expectedForces) {
        Site cluster = Site.of(3);
        cluster.b.index = 50;
        cluster.pass(2);
        cluster.a.state = NO_LEADER;
        cluster.pass(secondsBehind);
        cluster.lose(3);
        cluster.b.state = state;
        cluster.pass(700);
        assertThat(cluster.forces()).hasSize(expectedForces);
    }

    /** Docker's version 50 belongs to entry 51 of the Raft log. A last index of 0 means unknown. */
    @ParameterizedTest
    @CsvSource({"0, 0", "50, 0", "51, 1"})
    void defersToNewerStateAfterRestartUnlessLocalLogHasIt(long lastIndex, int expectedForces) {
        Site cluster = Site.of(3);
        cluster.b.index = 50;
        cluster.pass(2);
        cluster.lose(3);
        cluster.b.state = DOCKER_DOWN;
        cluster.a.restart();
        cluster.a.lastIndex = lastIndex;
        cluster.pass(700);
        assertThat(cluster.forces()).hasSize(expectedForces);
    }

    @Test
    void reportsHangingDiskAsBlocker() {
        Site cluster = Site.of(2);
        cluster.a.scene.tick(Duration.ofMinutes(2)).engine(NO_LEADER);
        assertThat(Obstacles.first(cluster.a.world())).isEqualTo(Reason.STATE_NOT_SAVED);
    }

    @Test
    void doesNotPreemptWhileWaitingForFirstReport() {
        World world = new Scene().engine(NO_LEADER).world();
        Hosts noReportsYet = new Hosts(false, 0, List.of(), Set.of(), Map.of());
        Moment later = world.now().plus(ofSeconds(61));
        assertThat(Healers.isInDoubt(world.after(new Observation.Tick(world.now(), noReportsYet))))
                .isTrue();
        assertThat(Healers.isInDoubt(world.after(new Observation.Tick(world.now(), Hosts.NONE))))
                .isFalse();
        assertThat(Healers.isInDoubt(world.after(new Observation.Tick(later, noReportsYet))))
                .isFalse();
    }

    @Test
    void doesNotRestartHoldWhenWorkerDelegatesToLastManager() {
        Site cluster = new Site(/* managers= */ 3, /* workers= */ 1);
        cluster.a.master(false);
        cluster.node(4).master(true);
        cluster.pass(2);
        cluster.lose(2, 3);
        cluster.a.state = SwarmState.ELECTING;
        cluster.pass(32);
        cluster.a.state = SwarmState.NO_LEADER;
        cluster.a.assertForcesWithin(ofSeconds(3));
    }
}
