package dev.holdfast.swarm.core.force;

import static dev.holdfast.swarm.core.cluster.SwarmState.DOCKER_DOWN;
import static dev.holdfast.swarm.core.cluster.SwarmState.ELECTING;
import static dev.holdfast.swarm.core.cluster.SwarmState.HAS_LEADER;
import static dev.holdfast.swarm.core.cluster.SwarmState.INACTIVE;
import static dev.holdfast.swarm.core.cluster.SwarmState.NO_LEADER;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.SnapshotBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.DockerFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.ProbeOutcome;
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
import dev.holdfast.swarm.core.world.OperatorRequest;
import dev.holdfast.swarm.core.world.ProbeHistory;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.SuspectedQuorumLoss;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the preconditions of a force ({@code docker swarm init --force-new-cluster}). Each test takes a
 * {@link FakeCluster} in which host 1 is VRRP MASTER and would force after losing the quorum, and changes one
 * circumstance. The cluster's assertions check the plan of host 1.
 *
 * <p>The times follow from the default settings: the quorum must be lost for 30 s (the hold), for 300 s after a boot
 * (the boot grace), and for 600 s while all services still run (the patience). The witness, whose reply shows that a
 * host is not isolated, is the gateway. "Heal now" is the operator's command {@code holdfast heal now}.
 */
class ForceConditionsTest {
    private static final LocalFacts.AddressChange ADDRESS_CHANGE =
            new LocalFacts.AddressChange(FakeCluster.ip(1), FakeCluster.ip(99), "eth0");

    @ClusterTest(managers = 2)
    void forcesExactlyWhenHoldElapses(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.assertWaitsAfter(ofSeconds(30), Reason.HOLD);
        assertThat(((Plan.Wait) cluster.host1.plan).until())
                .isEqualTo(cluster.host1.world().now().plus(ofSeconds(1)));
        cluster.host1.assertForcesWithin(ofSeconds(1));
        cluster.assertIdleAfter(ofSeconds(100), Reason.HAS_LEADER);
        assertThat(cluster.host1.forces.getFirst().request())
                .isEqualTo(new ForceRequest(FakeCluster.ip(1), 2377, Optional.of(WorldBuilder.CLUSTER)));
        assertThat(cluster.host1.forces.getFirst().lostNodes()).containsExactly("m2");
    }

    @ClusterTest(managers = 3)
    void countsHoldBeforeDockerNoticesLoss(FakeCluster cluster) {
        cluster.loseHosts(2, 3);
        cluster.host1.state = HAS_LEADER;
        cluster.runSeconds(12);
        assertThat(SuspectedQuorumLoss.deferRequestsUntil(cluster.host1.world()))
                .contains(cluster.host1.world().now().plus(ofSeconds(21)));
        cluster.host1.state = ELECTING;
        cluster.assertRefusesAfter(ofSeconds(20), Reason.ELECTION_RUNNING);
        cluster.host1.state = NO_LEADER;
        cluster.host1.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 3)
    void doesNotShortenHoldIfAgentsDiedLongBeforeManagers(FakeCluster cluster) {
        cluster.host2.agentRunning = false;
        cluster.host(3).agentRunning = false;
        cluster.runSeconds(10);
        assertThat(SuspectedQuorumLoss.deferRequestsUntil(cluster.host1.world()))
                .isEmpty();
        cluster.runSeconds(100);
        cluster.loseHosts(2, 3);
        cluster.assertWaitsAfter(ofSeconds(30), Reason.HOLD);
    }

    @ClusterTest(managers = 5)
    void doesNotShortenHoldUntilOtherSurvivorNoticesLoss(FakeCluster cluster) {
        cluster.loseHosts(3, 4, 5);
        cluster.host1.state = ELECTING;
        cluster.host2.state = ELECTING;
        cluster.runSeconds(32);
        cluster.host1.state = NO_LEADER;
        cluster.assertWaitsAfter(ofSeconds(10), Reason.HOLD);
        cluster.host2.state = NO_LEADER;
        cluster.host1.assertForcesWithin(ofSeconds(2));
    }

    @ClusterTest(managers = 3)
    void ignoresListenerWithoutManagerCertificateOnlyForHealNow(FakeCluster cluster) {
        cluster.loseHosts(2, 3);
        cluster.host1.probeOverrides.put(2, ProbeOutcome.ANSWERS);
        cluster.host1.builder.stub(new Query.VerifyManagerCertificate(new Endpoint("10.0.0.2", 2377)), false);
        cluster.assertRefusesAfter(ofSeconds(60), Reason.QUORUM_STILL_POSSIBLE);
        cluster.host1.requestHealNow();
        cluster.host1.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 3)
    void ignoresLeaderReportedByNonManagerOnlyForHealNow(FakeCluster cluster) {
        cluster.loseHosts(2, 3);
        cluster.host1.builder.receiveReports(WorldBuilder.report(9, HAS_LEADER));
        cluster.assertRefusesAfter(ofSeconds(60), Reason.PEER_SEES_LEADER);
        cluster.host1.requestHealNow();
        assertThat(ForceConditions.findOverriddenObjections(cluster.host1.world()))
                .extracting(Plan::reason)
                .contains(Reason.PEER_SEES_LEADER);
        cluster.host1.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 3)
    void forcesAfterLosingTwoOfThreeManagers(FakeCluster cluster) {
        cluster.loseHosts(2, 3);
        cluster.host1.assertForcesWithin(ofSeconds(31));
    }

    @ClusterTest(managers = 5)
    void forcesAfterLosingThreeOfFiveManagers(FakeCluster cluster) {
        cluster.loseHosts(3, 4, 5);
        cluster.host1.assertForcesWithin(ofSeconds(31));
    }

    @ClusterTest(managers = 2)
    void restartsHoldOnBecomingMaster(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.runSeconds(25);
        cluster.host1.setMaster(false);
        cluster.assertIdleAfter(ofSeconds(60), Reason.NOT_MASTER);
        cluster.host1.setMaster(true);
        cluster.assertWaitsAfter(ofSeconds(29), Reason.HOLD);
        cluster.host1.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void waitsForFirstPoll(FakeCluster cluster) {
        cluster.host1.restartAgent();
        assertThat(ForceConditions.decide(ForceConditions.ALL, cluster.host1.world())
                        .reason())
                .isEqualTo(Reason.FIRST_LOOK);
    }

    @ClusterTest(managers = 2)
    void countsHoldOnlyUpToLatestPoll(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.runSeconds(25);
        cluster.host1.builder.advanceClock(ofSeconds(10));
        assertThat(ForceConditions.decide(ForceConditions.ALL, cluster.host1.world())
                        .reason())
                .isEqualTo(Reason.HOLD);
    }

    @ClusterTest(managers = 2)
    void doesNotDecideOnStaleData(FakeCluster cluster) {
        cluster.host1.setHealMode(HealMode.OBSERVE);
        cluster.loseHosts(2);
        cluster.runSeconds(40);
        cluster.host1.builder.advanceClock(ofSeconds(16));
        assertThat(Gate.ALL.decide(Rules.FORCE, cluster.host1.world()).reason()).isEqualTo(Reason.STALE_EVIDENCE);
    }

    @ClusterTest(managers = 2)
    void delaysHealNowUntilManagersAreProbed(FakeCluster cluster) {
        cluster.host1.setMaster(false);
        cluster.loseHosts(2);
        cluster.runSeconds(40);
        cluster.host1.requestHealNow();
        assertThat(ForceConditions.decideOnOperatorRequest(ForceConditions.ALL, cluster.host1.world())
                        .reason())
                .isEqualTo(Reason.STALE_EVIDENCE);
    }

    @ClusterTest(managers = 2)
    void waitsWhileProbesHang(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.host1.probesHang = true;
        cluster.assertWaitsAfter(ofSeconds(60), Reason.STALE_EVIDENCE);
    }

    @ClusterTest(managers = 3)
    void refusesWhileOtherManagersHaveQuorum(FakeCluster cluster) {
        cluster.loseLeader();
        cluster.assertRefusesAfter(ofSeconds(40), Reason.QUORUM_WITHOUT_US);
    }

    @ClusterTest(managers = 2)
    void forcesOnlyOnExplicitNoLeaderResponse(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.runSeconds(28);
        cluster.host1.state = ELECTING;
        cluster.assertRefusesAfter(ofSeconds(2), Reason.ELECTION_RUNNING);
        cluster.host1.state = NO_LEADER;
        cluster.host1.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void restartsHoldAfterGapInPolling(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.runSeconds(28);
        cluster.host1.builder.advanceClock(ofMinutes(5));
        cluster.assertWaitsAfter(ofSeconds(30), Reason.HOLD);
        cluster.host1.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void remembersManagersThatDockerNoLongerLists(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.runSeconds(20);
        cluster.host1.restartAgent();
        cluster.host1.listedManagers = FakeCluster.managers(1);
        cluster.assertWaitsAfter(ofSeconds(30), Reason.HOLD);
        cluster.host1.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void refusesIfDockerSocketIsNotPermitted(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.host1.state = DOCKER_DOWN;
        cluster.host1.connectionFault = ConnectionFault.PERMISSION_DENIED;
        cluster.assertRefusesAfter(ofSeconds(40), Reason.SOCKET_NOT_PERMITTED);
    }

    @ClusterTest(managers = 2)
    void onlyReportsForceInObserveMode(FakeCluster cluster) {
        cluster.host1.setHealMode(HealMode.OBSERVE);
        cluster.loseHosts(2);
        cluster.assertWouldForceAfter(ofSeconds(100), Reason.QUORUM_LOST);
        assertThat(cluster.host1.plan.explanation()).contains("10.0.0.1");
        cluster.host1.setHealMode(HealMode.GUARDED);
        cluster.host1.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void appliesSameConditionsInObserveMode(FakeCluster cluster) {
        cluster.host1.setHealMode(HealMode.OBSERVE);
        cluster.loseLeader();
        cluster.assertRefusesAfter(ofSeconds(40), Reason.QUORUM_STILL_POSSIBLE);
    }

    @ClusterTest(managers = 2)
    void remembersAutolockAcrossAgentRestart(FakeCluster cluster) {
        cluster.host1.enableAutolock();
        cluster.runSeconds(1);
        cluster.host1.restartAgent();
        cluster.loseHosts(2);
        cluster.assertRefusesAfter(ofSeconds(40), Reason.AUTOLOCK);
    }

    @ClusterTest(managers = 2)
    void refusesWhileLiveRestoreIsEnabled(FakeCluster cluster) {
        cluster.host1.liveRestore = true;
        cluster.loseHosts(2);
        cluster.assertRefusesAfter(ofSeconds(40), Reason.LIVE_RESTORE);
        cluster.host1.liveRestore = false;
        cluster.host1.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void refusesWhileDiskIsFull(FakeCluster cluster) {
        cluster.host1.freeBytes = 1 << 20;
        cluster.loseHosts(2);
        cluster.assertRefusesAfter(ofSeconds(40), Reason.DISK_FULL);
        cluster.host1.freeBytes = 1 << 30;
        cluster.host1.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void refusesWhileHostAddressIsChanged(FakeCluster cluster) {
        cluster.host1.addressChange = Optional.of(ADDRESS_CHANGE);
        cluster.loseHosts(2);
        cluster.assertRefusesAfter(ofSeconds(40), Reason.ADDRESS_CHANGED);
        assertThat(Diagnosis.find(cluster.host1.world()).orElseThrow().steps().getFirst())
                .startsWith("ip addr add 10.0.0.1/24 dev eth0");
        cluster.host1.addressChange = Optional.empty();
        cluster.host1.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void refusesIfNoOtherManagerIsKnown(FakeCluster cluster) {
        cluster.host1.listedManagers = FakeCluster.managers(1, /* leader= */ 1);
        cluster.runSeconds(1);
        cluster.loseHosts(2);
        cluster.assertRefusesAfter(ofSeconds(40), Reason.MANAGERS_UNKNOWN);
    }

    @ClusterTest(managers = 2)
    void refusesWhileManagerAddressIsUnknown(FakeCluster cluster) {
        cluster.host1.listedManagers =
                List.of(FakeCluster.manager(1, true), new Manager("m2", "", Optional.empty(), Optional.empty(), false));
        cluster.runSeconds(1);
        cluster.loseHosts(2);
        cluster.assertRefusesAfter(ofSeconds(40), Reason.MANAGER_NOT_PROBED);
        cluster.host1.listedManagers = FakeCluster.managers(2);
        cluster.host1.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void refusesIfManagerListsDisagreeOnAddress(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.host1.listedManagers =
                List.of(new Manager("m2", "", Optional.of(new Endpoint("10.0.0.9", 2377)), Optional.empty(), false));
        cluster.assertRefusesAfter(ofSeconds(40), Reason.QUORUM_STILL_POSSIBLE);
    }

    @ClusterTest(managers = 5)
    void refusesIfOnlyShorterManagerListHasQuorum(FakeCluster cluster) {
        cluster.loseHosts(3, 4, 5);
        cluster.host1.listedManagers = FakeCluster.managers(2);
        cluster.assertRefusesAfter(ofSeconds(40), Reason.QUORUM_STILL_POSSIBLE);
    }

    @ClusterTest(managers = 2)
    void keepsCustomRaftPort(FakeCluster cluster) {
        cluster.host1.listedManagers = List.of(
                new Manager("m1", "", Optional.of(new Endpoint("10.0.0.1", 4377)), Optional.empty(), true),
                FakeCluster.manager(2, false));
        cluster.runSeconds(1);
        cluster.loseHosts(2);
        cluster.host1.assertForcesWithin(ofSeconds(31));
        assertThat(cluster.host1.forces.getFirst().request().port()).isEqualTo(4377);
    }

    @ClusterTest(managers = 3)
    void refusesIfSurvivingMajorityFailsToElect(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.assertRefusesAfter(ofSeconds(700), Reason.QUORUM_STILL_POSSIBLE);
        assertThat(cluster.host1.plan.detail()).contains("host3 (10.0.0.3:2377)", "quorum is 2 of 3");
    }

    @ClusterTest(managers = 2)
    void countsManagerAsAliveForHoldAfterSingleReply(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.runSeconds(20);
        cluster.host1.probeOverrides.put(2, ProbeOutcome.ANSWERS);
        cluster.runSeconds(1);
        cluster.host1.probeOverrides.clear();
        cluster.assertRefusesAfter(ofSeconds(29), Reason.QUORUM_STILL_POSSIBLE);
        cluster.host1.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void refusesWhileFirewallMayHideManager(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.host1.probeOverrides.put(2, ProbeOutcome.HIDDEN);
        cluster.runSeconds(60);
        cluster.host1.probeOverrides.clear();
        cluster.assertRefusesAfter(ofSeconds(29), Reason.MANAGER_HIDDEN);
        cluster.host1.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void refusesWhileManagerIsRoutedOverNewInterface(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.host1.routedOverVpn = true;
        cluster.assertRefusesAfter(ofSeconds(100), Reason.MANAGER_HIDDEN);
        cluster.host1.routedOverVpn = false;
        cluster.host1.assertForcesWithin(ofSeconds(30));
    }

    @ClusterTest(managers = 2)
    void trustsRouteOverOtherInterfaceThatWorkedBefore(FakeCluster cluster) {
        cluster.host1.routedOverVpn = true;
        cluster.runSeconds(2);
        cluster.loseHosts(2);
        cluster.host1.assertForcesWithin(ofSeconds(31));
    }

    @ClusterTest(managers = 2)
    void refusesDuringOneWayPartition(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.host1.oneWayRouters = List.of(FakeCluster.ip(2));
        cluster.assertRefusesAfter(ofSeconds(100), Reason.MANAGER_HIDDEN);
        cluster.host1.oneWayRouters = List.of();
        cluster.host1.assertForcesWithin(ofSeconds(30));
    }

    @ClusterTest(managers = 2)
    void remembersOneWayPartitionAcrossAgentRestart(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.host1.oneWayRouters = List.of(FakeCluster.ip(2));
        cluster.runSeconds(5);
        cluster.host1.oneWayRouters = List.of();
        cluster.host1.restartAgent();
        cluster.assertRefusesAfter(ofSeconds(590), Reason.MANAGER_HIDDEN);
        cluster.host1.assertForcesWithin(ofSeconds(45));
    }

    @ClusterTest(managers = 2)
    void doesNotRestartHoldAfterBriefWitnessOutage(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.runSeconds(20);
        cluster.host1.setGatewayOutcome(Witness.Outcome.SILENT);
        cluster.runSeconds(2);
        cluster.host1.setGatewayOutcome(Witness.Outcome.ANSWERED);
        cluster.host1.assertForcesWithin(ofSeconds(10));
    }

    @ClusterTest(managers = 2)
    void prefersConfiguredAdvertiseAddress(FakeCluster cluster) {
        cluster.host1.setAdvertiseAddress(FakeCluster.ip(1));
        cluster.host1.address = "10.0.0.99";
        cluster.loseHosts(2);
        cluster.host1.assertForcesWithin(ofSeconds(31));
    }

    @ClusterTest(managers = 2)
    void waitsForPatienceWhileAllServicesRun(FakeCluster cluster) {
        cluster.deployOn(List.of(1), "web");
        cluster.loseHosts(2);
        cluster.assertWaitsAfter(ofSeconds(599), Reason.SERVICES_RUN);
        cluster.host1.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void forcesAfterHoldIfServiceHasStopped(FakeCluster cluster) {
        cluster.deployOn(List.of(1), "web");
        cluster.deployOn(List.of(2), "api");
        cluster.loseHosts(2);
        cluster.host1.assertForcesWithin(ofSeconds(31));
        assertThat(cluster.host1.forces.getFirst().tasks()).containsExactly("web1");
    }

    @ClusterTest(managers = 2)
    void refusesIfReplicasWithLocalDataCouldMove(FakeCluster cluster) {
        cluster.deployWithLocalDataOn(List.of(1, 2), "db");
        cluster.loseHosts(2);
        cluster.assertRefusesAfter(ofSeconds(700), Reason.DATA_AT_RISK);
    }

    @ClusterTest(managers = 2)
    void waitsForManagerWhoseDockerRestarts(FakeCluster cluster) {
        cluster.loseLeader();
        cluster.host2.state = DOCKER_DOWN;
        cluster.assertWaitsAfter(ofSeconds(170), Reason.EXPECTED_BACK);
        cluster.host1.assertForcesWithin(ofSeconds(20));
    }

    @ClusterTest(managers = 2)
    void waitsForRestartingMasterEvenLongAfterLoss(FakeCluster cluster) {
        cluster.host1.setMaster(false);
        cluster.loseLeader();
        cluster.runSeconds(700);
        cluster.host2.state = DOCKER_DOWN;
        cluster.host1.setMaster(true);
        cluster.assertWaitsAfter(ofSeconds(100), Reason.EXPECTED_BACK);
    }

    @ClusterTest(managers = 3)
    void waitsForBootGraceAfterColdBoot(FakeCluster cluster) {
        cluster.loseHosts(2, 3);
        cluster.host1.localState = SwarmSnapshot.LocalState.PENDING;
        cluster.assertWaitsAfter(ofMinutes(5), Reason.BOOT_GRACE);
        cluster.host1.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void keepsBootGraceAfterDockerError(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.host1.localState = SwarmSnapshot.LocalState.PENDING;
        cluster.runSeconds(40);
        cluster.host1.localState = SwarmSnapshot.LocalState.ERROR;
        cluster.assertWaitsAfter(ofSeconds(260), Reason.BOOT_GRACE);
        cluster.host1.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void startsBootGraceWhenHostGetsItsAddress(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.host1.localState = SwarmSnapshot.LocalState.PENDING;
        cluster.host1.addresses.clear();
        cluster.runSeconds(360);
        cluster.host1.addresses.add(FakeCluster.ip(1));
        cluster.assertWaitsAfter(ofSeconds(290), Reason.BOOT_GRACE);
        cluster.host1.assertForcesWithin(ofSeconds(15));
    }

    @ClusterTest(managers = 3)
    void refusesIfOtherManagerBootsWithinGrace(FakeCluster cluster) {
        cluster.loseHosts(2, 3);
        cluster.host1.localState = SwarmSnapshot.LocalState.PENDING;
        cluster.runSeconds(60);
        cluster.host2.state = NO_LEADER;
        cluster.assertRefusesAfter(ofMinutes(5), Reason.QUORUM_STILL_POSSIBLE);
    }

    @ClusterTest(managers = 2)
    void endsBootGraceOnceLeaderWasSeen(FakeCluster cluster) {
        cluster.host1.uptime = ofSeconds(20);
        cluster.host1.restartAgent();
        cluster.runSeconds(5);
        cluster.loseHosts(2);
        cluster.host1.assertForcesWithin(ofSeconds(31));
    }

    @ClusterTest(managers = 2)
    void countsBootGraceFromHostBoot(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.host1.uptime = ofSeconds(100);
        cluster.host1.restartAgent();
        cluster.assertWaitsAfter(ofSeconds(199), Reason.BOOT_GRACE);
        cluster.host1.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void skipsBootGraceIfOnlyAgentRestarted(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.host1.uptime = ofMinutes(5);
        cluster.host1.restartAgent();
        cluster.host1.assertForcesWithin(ofSeconds(31));
    }

    @ClusterTest(managers = 2)
    void restartsBootGraceWhenDockerRestarts(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.host1.localState = SwarmSnapshot.LocalState.PENDING;
        cluster.runSeconds(280);
        cluster.host1.state = DOCKER_DOWN;
        cluster.runSeconds(60);
        cluster.host1.state = NO_LEADER;
        cluster.assertWaitsAfter(ofMinutes(5), Reason.BOOT_GRACE);
    }

    @ClusterTest(managers = 2)
    void skipsBootGraceIfDisabled(FakeCluster cluster) {
        cluster.host1.configureWithoutBootGrace();
        cluster.loseHosts(2);
        cluster.host1.localState = SwarmSnapshot.LocalState.PENDING;
        cluster.host1.assertForcesWithin(ofSeconds(31));
    }

    @ClusterTest(managers = 5)
    void waitsIfManagerReturnsDuringElection(FakeCluster cluster) {
        cluster.loseHosts(2, 3, 4, 5);
        cluster.host1.state = ELECTING;
        cluster.runSeconds(20);
        cluster.host1.state = NO_LEADER;
        cluster.host2.state = NO_LEADER;
        cluster.host2.agentRunning = true;
        cluster.assertWaitsAfter(ofMinutes(5), Reason.RETURN_GRACE);
        cluster.host1.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 5)
    void stopsWaitingIfReturnedManagerIsLostAgain(FakeCluster cluster) {
        cluster.loseHosts(2, 3, 4, 5);
        cluster.runSeconds(20);
        cluster.host2.state = NO_LEADER;
        cluster.assertWaitsAfter(ofSeconds(60), Reason.RETURN_GRACE);
        cluster.loseHosts(2);
        cluster.host1.assertForcesWithin(ofSeconds(30));
    }

    @ClusterTest(managers = 5)
    void waitsIfOneOfTwoOtherSurvivorsDisappears(FakeCluster cluster) {
        cluster.loseHosts(4, 5);
        cluster.runSeconds(20);
        cluster.loseHosts(3);
        cluster.assertWaitsAfter(ofSeconds(299), Reason.GONE_GRACE);
        cluster.host1.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void backsOffAndThenCoolsDownAfterFailedForces(FakeCluster cluster) {
        cluster.host1.configureWithoutBootGrace();
        cluster.host1.forceResult = Result.FAILURE;
        cluster.loseHosts(2);
        cluster.host1.assertForcesWithin(ofSeconds(31));
        cluster.assertWaitsAfter(ofSeconds(39), Reason.BACKOFF);
        cluster.runSeconds(85);
        cluster.host1.restartAgent();
        assertThat(ForceAttempts.countConsecutive(cluster.host1.world())).isEqualTo(3);
        cluster.assertWaitsAfter(ofMinutes(9), Reason.COOLDOWN);
        cluster.runSeconds(30);
        assertThat(ForceAttempts.countConsecutive(cluster.host1.world())).isOne();
    }

    @ClusterTest(managers = 2)
    void restartsHoldAfterFailedForce(FakeCluster cluster) {
        cluster.host1.forceResult = Result.FAILURE;
        cluster.loseHosts(2);
        cluster.host1.assertForcesWithin(ofSeconds(31));
        cluster.assertWaitsAfter(ofSeconds(29), Reason.HOLD);
    }

    @ClusterTest(managers = 2)
    void usesMaximumBackoffAfterCrashDuringForce(FakeCluster cluster) {
        cluster.host1.forceResult = Result.UNKNOWN;
        cluster.loseHosts(2);
        cluster.host1.assertForcesWithin(ofSeconds(31));
        cluster.host1.restartAgent();
        cluster.assertWaitsAfter(ofSeconds(59), Reason.BACKOFF);
        cluster.runSeconds(1);
        assertThat(cluster.hostsThatForced()).hasSize(2);
    }

    @ClusterTest(managers = 2)
    void coolsDownAfterRepeatedSuccessfulForces(FakeCluster cluster) {
        for (int i = 0; i < 4; i++) {
            cluster.host1.listedManagers = FakeCluster.managers(2, /* leader= */ 1);
            cluster.runSeconds(1);
            cluster.loseHosts(2);
            cluster.runSeconds(35);
        }
        cluster.assertWaitsAfter(ofSeconds(1), Reason.COOLDOWN);
        assertThat(cluster.hostsThatForced()).hasSize(3);
    }

    @ClusterTest(managers = 2)
    void reportsStuckDockerIfFailedForceLeavesNodeInactive(FakeCluster cluster) {
        cluster.host1.forceResult = Result.FAILURE;
        cluster.loseHosts(2);
        cluster.host1.assertForcesWithin(ofSeconds(31));
        cluster.host1.state = INACTIVE;
        cluster.assertRefusesAfter(ofSeconds(2), Reason.NOT_IN_SWARM);
        cluster.host1.lastLogIndex = 500;
        cluster.assertRefusesAfter(ofSeconds(2), Reason.ENGINE_STUCK);
    }

    @ClusterTest(managers = 2)
    void overridesPrecautionsForHealNow(FakeCluster cluster) {
        cluster.host1.setHealMode(HealMode.OBSERVE);
        cluster.host1.setMaster(false);
        cluster.host1.setGatewayOutcome(Witness.Outcome.SILENT);
        cluster.host1.localState = SwarmSnapshot.LocalState.PENDING;
        cluster.loseHosts(2);
        cluster.runSeconds(20);
        cluster.host1.builder.apply(new Observation.OperatorRequested(OperatorRequest.GATHER_EVIDENCE));
        cluster.assertIdleAfter(ofSeconds(1), Reason.NOT_MASTER);
        assertThat(ForceConditions.findOverriddenObjections(cluster.host1.world()))
                .extracting(Plan::reasonLabel)
                .containsExactly("not-master", "hold", "boot-grace", "witness-silent");
        cluster.host1.requestHealNow();
        cluster.host1.assertForcesWithin(ofSeconds(1));
    }

    @ClusterTest(managers = 2)
    void overridesCooldownOnlyOnceForHealNow(FakeCluster cluster) {
        cluster.host1.forceResult = Result.FAILURE;
        cluster.loseHosts(2);
        cluster.runSeconds(200);
        cluster.host1.requestHealNow();
        cluster.runSeconds(60);
        assertThat(cluster.hostsThatForced()).hasSize(4);
    }

    @ClusterTest(managers = 2)
    void cancelsHealNowWhenHealModeChanges(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.runSeconds(20);
        cluster.host1.requestHealNow();
        cluster.host1.setHealMode(HealMode.OBSERVE);
        cluster.assertWouldForceAfter(ofSeconds(60), Reason.QUORUM_LOST);
    }

    @ClusterTest(managers = 3)
    void refusesHealNowThatWouldCauseDamage(FakeCluster cluster) {
        cluster.host1.requestHealNow();
        cluster.assertIdleAfter(ofSeconds(1), Reason.HAS_LEADER);
        cluster.host1.state = ELECTING;
        cluster.assertRefusesAfter(ofSeconds(1), Reason.ELECTION_RUNNING);
        cluster.host1.state = INACTIVE;
        cluster.assertRefusesAfter(ofSeconds(1), Reason.NOT_IN_SWARM);
        cluster.host1.state = NO_LEADER;
        cluster.assertRefusesAfter(ofSeconds(1), Reason.PEER_SEES_LEADER);
        cluster.loseLeader();
        cluster.assertRefusesAfter(ofSeconds(2), Reason.QUORUM_WITHOUT_US);
        cluster.loseHosts(3);
        cluster.assertRefusesAfter(ofSeconds(40), Reason.QUORUM_STILL_POSSIBLE);
        cluster.host1.addressChange = Optional.of(ADDRESS_CHANGE);
        cluster.loseHosts(2);
        cluster.assertRefusesAfter(ofSeconds(40), Reason.ADDRESS_CHANGED);
        cluster.host1.addressChange = Optional.empty();
        cluster.host1.makeStateDirReadOnly();
        cluster.assertRefusesAfter(ofSeconds(1), Reason.STATE_NOT_SAVED);
    }

    @ParameterizedTest
    @CsvSource({
        "DOCKER_DOWN, , ENGINE_DOWN",
        "INACTIVE, , NOT_IN_SWARM",
        "LOCKED, , SWARM_LOCKED",
        "WORKER, , NOT_A_MANAGER",
        "STARTING, , MANAGER_STARTING",
        "BROKEN, , NODE_BROKEN",
        "BROKEN, CERTIFICATE_EXPIRED, CERTIFICATE_EXPIRED",
        "BROKEN, CLOCK_WRONG, CLOCK_WRONG",
        "BROKEN, NODE_LOST, ENGINE_STUCK",
        "BROKEN, COPY_DAMAGED, COPY_DAMAGED"
    })
    void refusesInEveryStateExceptNoLeader(SwarmState state, DockerFault fault, Reason reason) {
        FakeCluster cluster = FakeCluster.withManagers(2);
        cluster.loseHosts(2);
        cluster.host1.state = state;
        cluster.host1.fault = fault;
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
        Witness[] witnesses = {
            new Witness.Gateway(), new Witness.Host(FakeCluster.ip(250)), new Witness.Host(FakeCluster.ip(251))
        };
        FakeCluster cluster = FakeCluster.withManagers(2);
        cluster.host1.configureWithoutBootGrace(witnesses);
        cluster.host1.witnessOutcomes.put(witnesses[failingIndex], outcome);
        cluster.loseHosts(2);
        cluster.assertRefusesAfter(ofSeconds(60), reason);
        cluster.host1.witnessOutcomes.clear();
        cluster.assertWaitsAfter(ofSeconds(30), Reason.HOLD);
        cluster.host1.assertForcesWithin(ofSeconds(1));
    }

    @ParameterizedTest
    @CsvSource({"true, NO_LEADER", "true, ELECTING", "false, NO_LEADER"})
    void restartsPatienceAfterIsolation(boolean master, SwarmState stateAtEndOfIsolation) {
        FakeCluster cluster = FakeCluster.withManagers(2);
        cluster.deployOn(List.of(1), "web");
        cluster.loseHosts(2);
        cluster.host1.setMaster(master);
        cluster.host1.setGatewayOutcome(Witness.Outcome.SILENT);
        cluster.runSeconds(700);
        cluster.host1.state = stateAtEndOfIsolation;
        cluster.runSeconds(3);
        cluster.host1.state = NO_LEADER;
        cluster.host1.witnessOutcomes.clear();
        cluster.host1.setMaster(true);
        cluster.assertWaitsAfter(ofSeconds(590), Reason.SERVICES_RUN);
        cluster.host1.assertForcesWithin(ofSeconds(20));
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
        FakeCluster cluster = FakeCluster.withManagers(2);
        cluster.loseHosts(2);
        if (configured != null) {
            cluster.host1.setAdvertiseAddress(InetAddress.ofLiteral(configured));
        }
        cluster.host1.address = swarmAddress;
        cluster.assertRefusesAfter(ofSeconds(40), reason);
    }

    @Test
    void requiresHealNowIfAgentNeverSawLeader() {
        FakeCluster cluster = new FakeCluster(/* managers= */ 2, /* workers= */ 0);
        cluster.loseHosts(2);
        cluster.host1.keyEncrypted = true;
        cluster.assertRefusesAfter(ofSeconds(40), Reason.AUTOLOCK);
        cluster.host1.keyEncrypted = false;
        cluster.assertRefusesAfter(ofSeconds(1), Reason.DATA_UNKNOWN);
        cluster.host1.requestHealNow();
        cluster.host1.assertForcesWithin(ofSeconds(1));
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4, 5, 6, 7, 8, 9})
    void objectsExactlyIfQuorumExistsOrCanForm(int count) {
        // Each bit of the mask stands for one of the other managers.
        for (int aliveMask = 0; aliveMask < 1 << (count - 1); aliveMask++) {
            int alive = Integer.bitCount(aliveMask);
            Optional<Reason> objection = quorumObjection(FakeCluster.managers(count), List.of(), aliveMask);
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
                .mapToObj(n -> FakeCluster.manager(n, false))
                .toList();
    }

    private static Optional<Reason> quorumObjection(List<Manager> byLeader, List<Manager> byDocker, int alive) {
        WorldBuilder builder = new WorldBuilder()
                .withDocker(new SnapshotBuilder(HAS_LEADER)
                        .nodeId("m1")
                        .managers(byLeader)
                        .build())
                .withDocker(new SnapshotBuilder(NO_LEADER)
                        .nodeId("m1")
                        .managers(byDocker)
                        .build());
        List<Manager> aliveManagers = managersIn(alive);
        for (Manager manager : FakeCluster.managers(9)) {
            builder.stub(
                    new Query.ProbeManager(manager.endpoint().orElseThrow()),
                    new ProbeHistory.ProbeResult(
                            aliveManagers.contains(manager) ? ProbeOutcome.ANSWERS : ProbeOutcome.SILENT,
                            List.of(),
                            Optional.empty()));
        }
        return new NoQuorumAlive().findObjection(builder.world()).map(Plan::reason);
    }
}
