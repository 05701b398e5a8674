package dev.holdfast.swarm.core.force;

import static dev.holdfast.swarm.core.cluster.SwarmState.DOCKER_DOWN;
import static dev.holdfast.swarm.core.cluster.SwarmState.ELECTING;
import static dev.holdfast.swarm.core.cluster.SwarmState.HAS_LEADER;
import static dev.holdfast.swarm.core.cluster.SwarmState.INACTIVE;
import static dev.holdfast.swarm.core.cluster.SwarmState.NO_LEADER;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.Scene;
import dev.holdfast.swarm.core.SnapshotBuilder;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.EngineFault;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Reach;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.LocalFacts;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Order;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Sightings;
import dev.holdfast.swarm.core.world.SuspectedLoss;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the preconditions of a force ({@code docker swarm init --force-new-cluster}). Each test takes a {@link Site}
 * in which host 1 is VRRP MASTER and would force after losing the quorum, and changes one circumstance. The
 * cluster's assertions check the plan of host 1.
 *
 * <p>The times follow from the default settings: the quorum must be lost for 30 s (the hold), for 300 s after a boot
 * (the boot grace), and for 600 s while all services still run (the patience). The witness, whose reply shows that a
 * host is not isolated, is the gateway. "Heal now" is the operator's command {@code holdfast heal now}.
 */
class ConditionsTest {
    private static final LocalFacts.AddressChange ADDRESS_CHANGE =
            new LocalFacts.AddressChange(Site.ip(1), Site.ip(99), "eth0");

    @ClusterTest(managers = 2)
    void forcesExactlyWhenHoldElapses(Site cluster) {
        cluster.lose(2);
        cluster.assertWaitsAfter(ofSeconds(30), Reason.HOLD);
        assertThat(((Plan.Wait) cluster.a.plan).until())
                .isEqualTo(cluster.a.world().now().plus(ofSeconds(1)));
        cluster.a.assertForcesWithin(ofSeconds(1));
        cluster.assertIdleAfter(ofSeconds(100), Reason.HAS_LEADER);
        assertThat(cluster.a.forces.getFirst().request()).isEqualTo(new ForceRequest(Site.ip(1), 2377, Scene.CLUSTER));
        assertThat(cluster.a.forces.getFirst().lostNodes()).containsExactly("m2");
    }

    @ClusterTest(managers = 3)
    void countsHoldBeforeDockerNoticesLoss(Site cluster) {
        cluster.lose(2, 3);
        cluster.a.state = HAS_LEADER;
        cluster.pass(12);
        assertThat(SuspectedLoss.deferRequestsUntil(cluster.a.world()))
                .contains(cluster.a.world().now().plus(ofSeconds(21)));
        cluster.a.state = ELECTING;
        cluster.assertRefusesAfter(ofSeconds(20), Reason.ELECTION_RUNNING);
        cluster.a.state = NO_LEADER;
        cluster.a.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 3)
    void doesNotShortenHoldIfAgentsDiedLongBeforeManagers(Site cluster) {
        cluster.b.agent = false;
        cluster.node(3).agent = false;
        cluster.pass(10);
        assertThat(SuspectedLoss.deferRequestsUntil(cluster.a.world())).isEmpty();
        cluster.pass(100);
        cluster.lose(2, 3);
        cluster.assertWaitsAfter(ofSeconds(30), Reason.HOLD);
    }

    @ClusterTest(managers = 5)
    void doesNotShortenHoldUntilOtherSurvivorNoticesLoss(Site cluster) {
        cluster.lose(3, 4, 5);
        cluster.a.state = ELECTING;
        cluster.b.state = ELECTING;
        cluster.pass(32);
        cluster.a.state = NO_LEADER;
        cluster.assertWaitsAfter(ofSeconds(10), Reason.HOLD);
        cluster.b.state = NO_LEADER;
        cluster.a.assertForcesWithin(ofSeconds(2));
    }

    @ClusterTest(managers = 3)
    void ignoresListenerWithoutManagerCertificateOnlyForHealNow(Site cluster) {
        cluster.lose(2, 3);
        cluster.a.reach.put(2, Reach.ANSWERS);
        cluster.a.scene.fact(new Question.IsManager(new Endpoint("10.0.0.2", 2377)), false);
        cluster.assertRefusesAfter(ofSeconds(60), Reason.QUORUM_STILL_POSSIBLE);
        cluster.a.order();
        cluster.a.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 3)
    void ignoresLeaderReportedByNonManagerOnlyForHealNow(Site cluster) {
        cluster.lose(2, 3);
        cluster.a.scene.hears(Scene.report(9, HAS_LEADER));
        cluster.assertRefusesAfter(ofSeconds(60), Reason.PEER_SEES_LEADER);
        cluster.a.order();
        assertThat(Conditions.overruled(cluster.a.world()))
                .extracting(Plan::reason)
                .contains(Reason.PEER_SEES_LEADER);
        cluster.a.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 3)
    void forcesAfterLosingTwoOfThreeManagers(Site cluster) {
        cluster.lose(2, 3);
        cluster.a.assertForcesWithin(ofSeconds(31));
    }

    @ClusterTest(managers = 5)
    void forcesAfterLosingThreeOfFiveManagers(Site cluster) {
        cluster.lose(3, 4, 5);
        cluster.a.assertForcesWithin(ofSeconds(31));
    }

    @ClusterTest(managers = 2)
    void restartsHoldOnBecomingMaster(Site cluster) {
        cluster.lose(2);
        cluster.pass(25);
        cluster.a.master(false);
        cluster.assertIdleAfter(ofSeconds(60), Reason.NOT_MASTER);
        cluster.a.master(true);
        cluster.assertWaitsAfter(ofSeconds(29), Reason.HOLD);
        cluster.a.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void waitsForFirstPoll(Site cluster) {
        cluster.a.restart();
        assertThat(Conditions.decide(Conditions.ALL, cluster.a.world()).reason())
                .isEqualTo(Reason.FIRST_LOOK);
    }

    @ClusterTest(managers = 2)
    void countsHoldOnlyUpToLatestPoll(Site cluster) {
        cluster.lose(2);
        cluster.pass(25);
        cluster.a.scene.tick(ofSeconds(10));
        assertThat(Conditions.decide(Conditions.ALL, cluster.a.world()).reason())
                .isEqualTo(Reason.HOLD);
    }

    @ClusterTest(managers = 2)
    void doesNotDecideOnStaleData(Site cluster) {
        cluster.a.policy(HealMode.OBSERVE);
        cluster.lose(2);
        cluster.pass(40);
        cluster.a.scene.tick(ofSeconds(16));
        assertThat(Gate.ALL.decide(Rules.FORCE, cluster.a.world()).reason()).isEqualTo(Reason.STALE_EVIDENCE);
    }

    @ClusterTest(managers = 2)
    void delaysHealNowUntilManagersAreProbed(Site cluster) {
        cluster.a.master(false);
        cluster.lose(2);
        cluster.pass(40);
        cluster.a.order();
        assertThat(Conditions.order(Conditions.ALL, cluster.a.world()).reason()).isEqualTo(Reason.STALE_EVIDENCE);
    }

    @ClusterTest(managers = 2)
    void waitsWhileProbesHang(Site cluster) {
        cluster.lose(2);
        cluster.a.probesHang = true;
        cluster.assertWaitsAfter(ofSeconds(60), Reason.STALE_EVIDENCE);
    }

    @ClusterTest(managers = 3)
    void refusesWhileOtherManagersHaveQuorum(Site cluster) {
        cluster.loseLeader();
        cluster.assertRefusesAfter(ofSeconds(40), Reason.QUORUM_WITHOUT_US);
    }

    @ClusterTest(managers = 2)
    void forcesOnlyOnExplicitNoLeaderResponse(Site cluster) {
        cluster.lose(2);
        cluster.pass(28);
        cluster.a.state = ELECTING;
        cluster.assertRefusesAfter(ofSeconds(2), Reason.ELECTION_RUNNING);
        cluster.a.state = NO_LEADER;
        cluster.a.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void restartsHoldAfterGapInPolling(Site cluster) {
        cluster.lose(2);
        cluster.pass(28);
        cluster.a.scene.tick(Duration.ofMinutes(5));
        cluster.assertWaitsAfter(ofSeconds(30), Reason.HOLD);
        cluster.a.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void remembersManagersThatDockerNoLongerLists(Site cluster) {
        cluster.lose(2);
        cluster.pass(20);
        cluster.a.restart();
        cluster.a.listed = Site.managers(1);
        cluster.assertWaitsAfter(ofSeconds(30), Reason.HOLD);
        cluster.a.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void refusesIfDockerSocketIsNotPermitted(Site cluster) {
        cluster.lose(2);
        cluster.a.state = DOCKER_DOWN;
        cluster.a.connection = ConnectionFault.PERMISSION_DENIED;
        cluster.assertRefusesAfter(ofSeconds(40), Reason.SOCKET_NOT_PERMITTED);
    }

    @ClusterTest(managers = 2)
    void onlyReportsForceInObserveMode(Site cluster) {
        cluster.a.policy(HealMode.OBSERVE);
        cluster.lose(2);
        cluster.assertWouldForceAfter(ofSeconds(100), Reason.QUORUM_LOST);
        assertThat(cluster.a.plan.explanation()).contains("10.0.0.1");
        cluster.a.policy(HealMode.GUARDED);
        cluster.a.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void appliesSameConditionsInObserveMode(Site cluster) {
        cluster.a.policy(HealMode.OBSERVE);
        cluster.loseLeader();
        cluster.assertRefusesAfter(ofSeconds(40), Reason.QUORUM_STILL_POSSIBLE);
    }

    @ClusterTest(managers = 2)
    void remembersAutolockAcrossAgentRestart(Site cluster) {
        cluster.a.enableAutolock();
        cluster.pass(1);
        cluster.a.restart();
        cluster.lose(2);
        cluster.assertRefusesAfter(ofSeconds(40), Reason.AUTOLOCK);
    }

    @ClusterTest(managers = 2)
    void refusesWhileLiveRestoreIsEnabled(Site cluster) {
        cluster.a.liveRestore = true;
        cluster.lose(2);
        cluster.assertRefusesAfter(ofSeconds(40), Reason.LIVE_RESTORE);
        cluster.a.liveRestore = false;
        cluster.a.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void refusesWhileDiskIsFull(Site cluster) {
        cluster.a.freeBytes = 1 << 20;
        cluster.lose(2);
        cluster.assertRefusesAfter(ofSeconds(40), Reason.DISK_FULL);
        cluster.a.freeBytes = 1 << 30;
        cluster.a.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void refusesWhileHostAddressIsChanged(Site cluster) {
        cluster.a.moved = ADDRESS_CHANGE;
        cluster.lose(2);
        cluster.assertRefusesAfter(ofSeconds(40), Reason.ADDRESS_CHANGED);
        assertThat(Diagnosis.of(cluster.a.world()).steps().getFirst()).startsWith("ip addr add 10.0.0.1/24 dev eth0");
        cluster.a.moved = null;
        cluster.a.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void refusesIfNoOtherManagerIsKnown(Site cluster) {
        cluster.a.listed = Site.managers(1, /* leader= */ 1);
        cluster.pass(1);
        cluster.lose(2);
        cluster.assertRefusesAfter(ofSeconds(40), Reason.MANAGERS_UNKNOWN);
    }

    @ClusterTest(managers = 2)
    void refusesWhileManagerAddressIsUnknown(Site cluster) {
        cluster.a.listed = List.of(Site.manager(1, true), new Manager("m2", "", null, "", false));
        cluster.pass(1);
        cluster.lose(2);
        cluster.assertRefusesAfter(ofSeconds(40), Reason.MANAGER_NOT_PROBED);
        cluster.a.listed = Site.managers(2);
        cluster.a.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void refusesIfManagerListsDisagreeOnAddress(Site cluster) {
        cluster.lose(2);
        cluster.a.listed = List.of(new Manager("m2", "", new Endpoint("10.0.0.9", 2377), "", false));
        cluster.assertRefusesAfter(ofSeconds(40), Reason.QUORUM_STILL_POSSIBLE);
    }

    @ClusterTest(managers = 5)
    void refusesIfOnlyShorterManagerListHasQuorum(Site cluster) {
        cluster.lose(3, 4, 5);
        cluster.a.listed = Site.managers(2);
        cluster.assertRefusesAfter(ofSeconds(40), Reason.QUORUM_STILL_POSSIBLE);
    }

    @ClusterTest(managers = 2)
    void keepsCustomRaftPort(Site cluster) {
        cluster.a.listed =
                List.of(new Manager("m1", "", new Endpoint("10.0.0.1", 4377), "", true), Site.manager(2, false));
        cluster.pass(1);
        cluster.lose(2);
        cluster.a.assertForcesWithin(ofSeconds(31));
        assertThat(cluster.a.forces.getFirst().request().port()).isEqualTo(4377);
    }

    @ClusterTest(managers = 3)
    void refusesIfSurvivingMajorityFailsToElect(Site cluster) {
        cluster.lose(2);
        cluster.assertRefusesAfter(ofSeconds(700), Reason.QUORUM_STILL_POSSIBLE);
        assertThat(cluster.a.plan.detail()).contains("host3 (10.0.0.3:2377)", "quorum is 2 of 3");
    }

    @ClusterTest(managers = 2)
    void countsManagerAsAliveForHoldAfterSingleReply(Site cluster) {
        cluster.lose(2);
        cluster.pass(20);
        cluster.a.reach.put(2, Reach.ANSWERS);
        cluster.pass(1);
        cluster.a.reach.clear();
        cluster.assertRefusesAfter(ofSeconds(29), Reason.QUORUM_STILL_POSSIBLE);
        cluster.a.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void refusesWhileFirewallMayHideManager(Site cluster) {
        cluster.lose(2);
        cluster.a.reach.put(2, Reach.HIDDEN);
        cluster.pass(60);
        cluster.a.reach.clear();
        cluster.assertRefusesAfter(ofSeconds(29), Reason.MANAGER_HIDDEN);
        cluster.a.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void refusesWhileManagerIsRoutedOverNewInterface(Site cluster) {
        cluster.lose(2);
        cluster.a.diverted = true;
        cluster.assertRefusesAfter(ofSeconds(100), Reason.MANAGER_HIDDEN);
        cluster.a.diverted = false;
        cluster.a.assertForcesWithin(ofSeconds(30));
    }

    @ClusterTest(managers = 2)
    void trustsRouteOverOtherInterfaceThatWorkedBefore(Site cluster) {
        cluster.a.diverted = true;
        cluster.pass(2);
        cluster.lose(2);
        cluster.a.assertForcesWithin(ofSeconds(31));
    }

    @ClusterTest(managers = 2)
    void refusesDuringOneWayPartition(Site cluster) {
        cluster.lose(2);
        cluster.a.rivals = List.of(Site.ip(2));
        cluster.assertRefusesAfter(ofSeconds(100), Reason.MANAGER_HIDDEN);
        cluster.a.rivals = List.of();
        cluster.a.assertForcesWithin(ofSeconds(30));
    }

    @ClusterTest(managers = 2)
    void remembersOneWayPartitionAcrossAgentRestart(Site cluster) {
        cluster.lose(2);
        cluster.a.rivals = List.of(Site.ip(2));
        cluster.pass(5);
        cluster.a.rivals = List.of();
        cluster.a.restart();
        cluster.assertRefusesAfter(ofSeconds(590), Reason.MANAGER_HIDDEN);
        cluster.a.assertForcesWithin(ofSeconds(45));
    }

    @ClusterTest(managers = 2)
    void doesNotRestartHoldAfterBriefWitnessOutage(Site cluster) {
        cluster.lose(2);
        cluster.pass(20);
        cluster.a.witness(Witness.Outcome.SILENT);
        cluster.pass(2);
        cluster.a.witness(Witness.Outcome.ANSWERED);
        cluster.a.assertForcesWithin(ofSeconds(10));
    }

    @ClusterTest(managers = 2)
    void prefersConfiguredAdvertiseAddress(Site cluster) {
        cluster.a.setAdvertiseAddress(Site.ip(1));
        cluster.a.address = "10.0.0.99";
        cluster.lose(2);
        cluster.a.assertForcesWithin(ofSeconds(31));
    }

    @ClusterTest(managers = 2)
    void waitsForPatienceWhileAllServicesRun(Site cluster) {
        cluster.deployOn(List.of(1), "web");
        cluster.lose(2);
        cluster.assertWaitsAfter(ofSeconds(599), Reason.SERVICES_RUN);
        cluster.a.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void forcesAfterHoldIfServiceHasStopped(Site cluster) {
        cluster.deployOn(List.of(1), "web");
        cluster.deployOn(List.of(2), "api");
        cluster.lose(2);
        cluster.a.assertForcesWithin(ofSeconds(31));
        assertThat(cluster.a.forces.getFirst().tasks()).containsExactly("web1");
    }

    @ClusterTest(managers = 2)
    void refusesIfReplicasWithLocalDataCouldMove(Site cluster) {
        cluster.deployWithLocalDataOn(List.of(1, 2), "db");
        cluster.lose(2);
        cluster.assertRefusesAfter(ofSeconds(700), Reason.DATA_AT_RISK);
    }

    @ClusterTest(managers = 2)
    void waitsForManagerWhoseDockerRestarts(Site cluster) {
        cluster.loseLeader();
        cluster.b.state = DOCKER_DOWN;
        cluster.assertWaitsAfter(ofSeconds(170), Reason.EXPECTED_BACK);
        cluster.a.assertForcesWithin(ofSeconds(20));
    }

    @ClusterTest(managers = 2)
    void waitsForRestartingMasterEvenLongAfterLoss(Site cluster) {
        cluster.a.master(false);
        cluster.loseLeader();
        cluster.pass(700);
        cluster.b.state = DOCKER_DOWN;
        cluster.a.master(true);
        cluster.assertWaitsAfter(ofSeconds(100), Reason.EXPECTED_BACK);
    }

    @ClusterTest(managers = 3)
    void waitsForBootGraceAfterColdBoot(Site cluster) {
        cluster.lose(2, 3);
        cluster.a.local = SwarmSnapshot.LocalState.PENDING;
        cluster.assertWaitsAfter(ofSeconds(300), Reason.BOOT_GRACE);
        cluster.a.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void keepsBootGraceAfterDockerError(Site cluster) {
        cluster.lose(2);
        cluster.a.local = SwarmSnapshot.LocalState.PENDING;
        cluster.pass(40);
        cluster.a.local = SwarmSnapshot.LocalState.ERROR;
        cluster.assertWaitsAfter(ofSeconds(260), Reason.BOOT_GRACE);
        cluster.a.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void startsBootGraceWhenHostGetsItsAddress(Site cluster) {
        cluster.lose(2);
        cluster.a.local = SwarmSnapshot.LocalState.PENDING;
        cluster.a.addresses.clear();
        cluster.pass(360);
        cluster.a.addresses.add(Site.ip(1));
        cluster.assertWaitsAfter(ofSeconds(290), Reason.BOOT_GRACE);
        cluster.a.assertForcesWithin(ofSeconds(15));
    }

    @ClusterTest(managers = 3)
    void refusesIfOtherManagerBootsWithinGrace(Site cluster) {
        cluster.lose(2, 3);
        cluster.a.local = SwarmSnapshot.LocalState.PENDING;
        cluster.pass(60);
        cluster.b.state = NO_LEADER;
        cluster.assertRefusesAfter(ofSeconds(300), Reason.QUORUM_STILL_POSSIBLE);
    }

    @ClusterTest(managers = 2)
    void endsBootGraceOnceLeaderWasSeen(Site cluster) {
        cluster.a.uptime = ofSeconds(20);
        cluster.a.restart();
        cluster.pass(5);
        cluster.lose(2);
        cluster.a.assertForcesWithin(ofSeconds(31));
    }

    @ClusterTest(managers = 2)
    void countsBootGraceFromHostBoot(Site cluster) {
        cluster.lose(2);
        cluster.a.uptime = ofSeconds(100);
        cluster.a.restart();
        cluster.assertWaitsAfter(ofSeconds(199), Reason.BOOT_GRACE);
        cluster.a.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void skipsBootGraceIfOnlyAgentRestarted(Site cluster) {
        cluster.lose(2);
        cluster.a.uptime = Duration.ofMinutes(5);
        cluster.a.restart();
        cluster.a.assertForcesWithin(ofSeconds(31));
    }

    @ClusterTest(managers = 2)
    void restartsBootGraceWhenDockerRestarts(Site cluster) {
        cluster.lose(2);
        cluster.a.local = SwarmSnapshot.LocalState.PENDING;
        cluster.pass(280);
        cluster.a.state = DOCKER_DOWN;
        cluster.pass(60);
        cluster.a.state = NO_LEADER;
        cluster.assertWaitsAfter(ofSeconds(300), Reason.BOOT_GRACE);
    }

    @ClusterTest(managers = 2)
    void skipsBootGraceIfDisabled(Site cluster) {
        cluster.a.configureWithoutBootGrace();
        cluster.lose(2);
        cluster.a.local = SwarmSnapshot.LocalState.PENDING;
        cluster.a.assertForcesWithin(ofSeconds(31));
    }

    @ClusterTest(managers = 5)
    void waitsIfManagerReturnsDuringElection(Site cluster) {
        cluster.lose(2, 3, 4, 5);
        cluster.a.state = ELECTING;
        cluster.pass(20);
        cluster.a.state = NO_LEADER;
        cluster.b.state = NO_LEADER;
        cluster.b.agent = true;
        cluster.assertWaitsAfter(ofSeconds(300), Reason.RETURN_GRACE);
        cluster.a.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 5)
    void stopsWaitingIfReturnedManagerIsLostAgain(Site cluster) {
        cluster.lose(2, 3, 4, 5);
        cluster.pass(20);
        cluster.b.state = NO_LEADER;
        cluster.assertWaitsAfter(ofSeconds(60), Reason.RETURN_GRACE);
        cluster.lose(2);
        cluster.a.assertForcesWithin(ofSeconds(30));
    }

    @ClusterTest(managers = 5)
    void waitsIfOneOfTwoOtherSurvivorsDisappears(Site cluster) {
        cluster.lose(4, 5);
        cluster.pass(20);
        cluster.lose(3);
        cluster.assertWaitsAfter(ofSeconds(299), Reason.GONE_GRACE);
        cluster.a.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void backsOffAndThenCoolsDownAfterFailedForces(Site cluster) {
        cluster.a.configureWithoutBootGrace();
        cluster.a.result = Result.FAILURE;
        cluster.lose(2);
        cluster.a.assertForcesWithin(ofSeconds(31));
        cluster.assertWaitsAfter(ofSeconds(39), Reason.BACKOFF);
        cluster.pass(85);
        cluster.a.restart();
        assertThat(Attempts.inARow(cluster.a.world())).isEqualTo(3);
        cluster.assertWaitsAfter(ofSeconds(540), Reason.COOLDOWN);
        cluster.pass(30);
        assertThat(Attempts.inARow(cluster.a.world())).isOne();
    }

    @ClusterTest(managers = 2)
    void restartsHoldAfterFailedForce(Site cluster) {
        cluster.a.result = Result.FAILURE;
        cluster.lose(2);
        cluster.a.assertForcesWithin(ofSeconds(31));
        cluster.assertWaitsAfter(ofSeconds(29), Reason.HOLD);
    }

    @ClusterTest(managers = 2)
    void usesMaximumBackoffAfterCrashDuringForce(Site cluster) {
        cluster.a.result = Result.UNKNOWN;
        cluster.lose(2);
        cluster.a.assertForcesWithin(ofSeconds(31));
        cluster.a.restart();
        cluster.assertWaitsAfter(ofSeconds(59), Reason.BACKOFF);
        cluster.pass(1);
        assertThat(cluster.forces()).hasSize(2);
    }

    @ClusterTest(managers = 2)
    void coolsDownAfterRepeatedSuccessfulForces(Site cluster) {
        for (int i = 0; i < 4; i++) {
            cluster.a.listed = Site.managers(2, /* leader= */ 1);
            cluster.pass(1);
            cluster.lose(2);
            cluster.pass(35);
        }
        cluster.assertWaitsAfter(ofSeconds(1), Reason.COOLDOWN);
        assertThat(cluster.forces()).hasSize(3);
    }

    @ClusterTest(managers = 2)
    void reportsStuckDockerIfFailedForceLeavesNodeInactive(Site cluster) {
        cluster.a.result = Result.FAILURE;
        cluster.lose(2);
        cluster.a.assertForcesWithin(ofSeconds(31));
        cluster.a.state = INACTIVE;
        cluster.assertRefusesAfter(ofSeconds(2), Reason.NOT_IN_SWARM);
        cluster.a.lastIndex = 500;
        cluster.assertRefusesAfter(ofSeconds(2), Reason.ENGINE_STUCK);
    }

    @ClusterTest(managers = 2)
    void overridesPrecautionsForHealNow(Site cluster) {
        cluster.a.policy(HealMode.OBSERVE);
        cluster.a.master(false);
        cluster.a.witness(Witness.Outcome.SILENT);
        cluster.a.local = SwarmSnapshot.LocalState.PENDING;
        cluster.lose(2);
        cluster.pass(20);
        cluster.a.scene.tell(new Observation.Ordered(Order.LOOK));
        cluster.assertIdleAfter(ofSeconds(1), Reason.NOT_MASTER);
        assertThat(Conditions.overruled(cluster.a.world()))
                .extracting(Plan::reasonLabel)
                .containsExactly("not-master", "hold", "boot-grace", "witness-silent");
        cluster.a.order();
        cluster.a.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void overridesCooldownOnlyOnceForHealNow(Site cluster) {
        cluster.a.result = Result.FAILURE;
        cluster.lose(2);
        cluster.pass(200);
        cluster.a.order();
        cluster.pass(60);
        assertThat(cluster.forces()).hasSize(4);
    }

    @ClusterTest(managers = 2)
    void cancelsHealNowWhenHealModeChanges(Site cluster) {
        cluster.lose(2);
        cluster.pass(20);
        cluster.a.order();
        cluster.a.policy(HealMode.OBSERVE);
        cluster.assertWouldForceAfter(ofSeconds(60), Reason.QUORUM_LOST);
    }

    @ClusterTest(managers = 3)
    void refusesHealNowThatWouldCauseDamage(Site cluster) {
        cluster.a.order();
        cluster.assertIdleAfter(ofSeconds(1), Reason.HAS_LEADER);
        cluster.a.state = ELECTING;
        cluster.assertRefusesAfter(ofSeconds(1), Reason.ELECTION_RUNNING);
        cluster.a.state = INACTIVE;
        cluster.assertRefusesAfter(ofSeconds(1), Reason.NOT_IN_SWARM);
        cluster.a.state = NO_LEADER;
        cluster.assertRefusesAfter(ofSeconds(1), Reason.PEER_SEES_LEADER);
        cluster.loseLeader();
        cluster.assertRefusesAfter(ofSeconds(2), Reason.QUORUM_WITHOUT_US);
        cluster.lose(3);
        cluster.assertRefusesAfter(ofSeconds(40), Reason.QUORUM_STILL_POSSIBLE);
        cluster.a.moved = ADDRESS_CHANGE;
        cluster.lose(2);
        cluster.assertRefusesAfter(ofSeconds(40), Reason.ADDRESS_CHANGED);
        cluster.a.moved = null;
        cluster.a.readOnly();
        cluster.assertRefusesAfter(ofSeconds(1), Reason.STATE_NOT_SAVED);
    }

    @ParameterizedTest
    @CsvSource({
        "DOCKER_DOWN, NONE, ENGINE_DOWN",
        "INACTIVE, NONE, NOT_IN_SWARM",
        "LOCKED, NONE, SWARM_LOCKED",
        "WORKER, NONE, NOT_A_MANAGER",
        "STARTING, NONE, MANAGER_STARTING",
        "BROKEN, NONE, NODE_BROKEN",
        "BROKEN, CERTIFICATE_EXPIRED, CERTIFICATE_EXPIRED",
        "BROKEN, CLOCK_WRONG, CLOCK_WRONG",
        "BROKEN, NODE_LOST, ENGINE_STUCK",
        "BROKEN, COPY_DAMAGED, COPY_DAMAGED"
    })
    void refusesInEveryStateExceptNoLeader(SwarmState state, EngineFault fault, Reason reason) {
        Site cluster = Site.of(2);
        cluster.lose(2);
        cluster.a.state = state;
        cluster.a.fault = fault;
        cluster.assertRefusesAfter(ofSeconds(60), reason);
    }

    @ParameterizedTest
    @CsvSource({
        "0, SILENT, WITNESS_SILENT",
        "1, SILENT, WITNESS_SILENT",
        "2, SILENT, WITNESS_SILENT",
        "0, ABSENT, NO_WITNESS",
        "1, SELF, WITNESS_IS_SELF",
        "2, ELSEWHERE, WITNESS_ELSEWHERE"
    })
    void requiresEveryWitnessAndRestartsHoldAfterIsolation(int failingIndex, Witness.Outcome outcome, Reason reason) {
        Witness[] witnesses = {new Witness.Gateway(), new Witness.Host(Site.ip(250)), new Witness.Host(Site.ip(251))};
        Site cluster = Site.of(2);
        cluster.a.configureWithoutBootGrace(witnesses);
        cluster.a.witnesses.put(witnesses[failingIndex], outcome);
        cluster.lose(2);
        cluster.assertRefusesAfter(ofSeconds(60), reason);
        cluster.a.witnesses.clear();
        cluster.assertWaitsAfter(ofSeconds(30), Reason.HOLD);
        cluster.a.assertForcesWithin(ofSeconds(1));
    }

    @ParameterizedTest
    @CsvSource({"true, NO_LEADER", "true, ELECTING", "false, NO_LEADER"})
    void restartsPatienceAfterIsolation(boolean master, SwarmState stateAtEndOfIsolation) {
        Site cluster = Site.of(2);
        cluster.deployOn(List.of(1), "web");
        cluster.lose(2);
        cluster.a.master(master);
        cluster.a.witness(Witness.Outcome.SILENT);
        cluster.pass(700);
        cluster.a.state = stateAtEndOfIsolation;
        cluster.pass(3);
        cluster.a.state = NO_LEADER;
        cluster.a.witnesses.clear();
        cluster.a.master(true);
        cluster.assertWaitsAfter(ofSeconds(590), Reason.SERVICES_RUN);
        cluster.a.assertForcesWithin(ofSeconds(20));
    }

    @ParameterizedTest
    @CsvSource({
        ", '', ADVERTISE_ADDRESS_UNKNOWN",
        ", host1, ADVERTISE_ADDRESS_UNKNOWN",
        "10.0.0.70, 10.0.0.1, ADVERTISE_ADDRESS_IS_VIP",
        ", 10.0.0.70, ADVERTISE_ADDRESS_IS_VIP",
        "10.0.0.2, 10.0.0.1, ADVERTISE_ADDRESS_NOT_LOCAL",
        "127.0.0.1, 10.0.0.1, ADVERTISE_ADDRESS_UNUSABLE"
    })
    void refusesUnusableAdvertiseAddress(String configured, String swarmAddress, Reason reason) {
        Site cluster = Site.of(2);
        cluster.lose(2);
        if (configured != null) {
            cluster.a.setAdvertiseAddress(InetAddress.ofLiteral(configured));
        }
        cluster.a.address = swarmAddress;
        cluster.assertRefusesAfter(ofSeconds(40), reason);
    }

    @Test
    void requiresHealNowIfAgentNeverSawLeader() {
        Site cluster = new Site(/* managers= */ 2, /* workers= */ 0);
        cluster.lose(2);
        cluster.a.keyEncrypted = true;
        cluster.assertRefusesAfter(ofSeconds(40), Reason.AUTOLOCK);
        cluster.a.keyEncrypted = false;
        cluster.assertRefusesAfter(ofSeconds(1), Reason.DATA_UNKNOWN);
        cluster.a.order();
        cluster.a.assertForcesWithin(ofSeconds(1));
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4, 5, 6, 7, 8, 9})
    void objectsExactlyIfQuorumExistsOrCanForm(int count) {
        // Each bit of the mask stands for one of the other managers.
        for (int aliveMask = 0; aliveMask < 1 << (count - 1); aliveMask++) {
            int alive = Integer.bitCount(aliveMask);
            Optional<Reason> objection = quorumObjection(Site.managers(count), List.of(), aliveMask);
            if (isMajority(alive, count)) {
                assertThat(objection).contains(Reason.QUORUM_WITHOUT_US);
            } else if (isMajority(alive + 1, count)) {
                assertThat(objection).contains(Reason.QUORUM_STILL_POSSIBLE);
            } else {
                assertThat(objection).isEmpty();
            }
        }
    }

    @Test
    void objectsIfEitherManagerListAllowsQuorum() {
        Random random = new Random(1);
        for (int i = 0; i < 2000; i++) {
            int byLeader = random.nextInt(64);
            int byDocker = random.nextInt(64);
            int alive = random.nextInt(64);
            if (allowsQuorum(byLeader, alive) || allowsQuorum(byDocker, alive)) {
                assertThat(quorumObjection(managersIn(byLeader), managersIn(byDocker), alive))
                        .isPresent();
            }
        }
    }

    private static boolean isMajority(int votes, int members) {
        return 2 * votes > members;
    }

    /** Returns whether m1 and the live managers of a non-empty list form a majority. */
    private static boolean allowsQuorum(int listMask, int aliveMask) {
        return listMask != 0 && isMajority(Integer.bitCount(listMask & aliveMask) + 1, Integer.bitCount(listMask) + 1);
    }

    /** Returns m1 and the managers in the bit mask, whose lowest bit stands for m2. */
    private static List<Manager> managersIn(int mask) {
        return IntStream.rangeClosed(1, 9)
                .filter(n -> n == 1 || (mask >> (n - 2)) % 2 == 1)
                .mapToObj(n -> Site.manager(n, false))
                .toList();
    }

    private static Optional<Reason> quorumObjection(List<Manager> byLeader, List<Manager> byDocker, int alive) {
        Scene builder = new Scene()
                .engine(new SnapshotBuilder(HAS_LEADER)
                        .nodeId("m1")
                        .managers(byLeader)
                        .build())
                .engine(new SnapshotBuilder(NO_LEADER)
                        .nodeId("m1")
                        .managers(byDocker)
                        .build());
        List<Manager> aliveManagers = managersIn(alive);
        for (Manager manager : Site.managers(9)) {
            builder.fact(
                    new Question.Probe(manager.endpoint()),
                    new Sightings.Probe(
                            aliveManagers.contains(manager) ? Reach.ANSWERS : Reach.SILENT, List.of(), null));
        }
        return new NoQuorumAlive().objection(builder.world()).map(Plan::reason);
    }
}
