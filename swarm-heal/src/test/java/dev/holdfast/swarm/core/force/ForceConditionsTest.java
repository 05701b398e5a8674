package dev.holdfast.swarm.core.force;

import static dev.holdfast.swarm.core.cluster.SwarmState.DOCKER_DOWN;
import static dev.holdfast.swarm.core.force.FakeCluster.LONGER_THAN_DELAY;
import static dev.holdfast.swarm.core.force.FakeCluster.LONGER_THAN_PATIENCE;
import static dev.holdfast.swarm.core.force.FakeCluster.RECOVERY_DELAY;
import static dev.holdfast.swarm.core.force.FakeCluster.ROUND;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.DockerFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.quarantine.Baseline;
import dev.holdfast.swarm.core.quarantine.Decision;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.QuarantineTracking;
import dev.holdfast.swarm.core.world.queries.LocalFacts;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the preconditions of a forced recovery that concern the host itself: Docker's state and settings, its address,
 * its data, and its witnesses (devices outside the Swarm whose replies show that it is not isolated).
 *
 * <p>In the {@link FakeCluster}, host 1 is VRRP MASTER, and the cluster's assertions let time pass and then check the
 * plan of host 1. {@code loseHosts} powers off the hosts with the given numbers and leaves the others without a leader.
 * Unless a test interferes, host 1 notices a lost quorum after one {@code ROUND} (1 s), and forces a new cluster when
 * the {@code RECOVERY_DELAY} (30 s) has passed.
 */
class ForceConditionsTest {
    private static final LocalFacts.AddressChange ADDRESS_CHANGE =
            new LocalFacts.AddressChange(FakeCluster.ip(1), FakeCluster.ip(99), "eth0");

    @ClusterTest(managers = 2)
    void waitsForFirstPoll(FakeCluster cluster) {
        cluster.host1.restartAgent();
        assertThat(ForceConditions.decide(ForceConditions.ALL, cluster.host1.world())
                        .reason())
                .isEqualTo(Reason.AWAITING_FIRST_POLL);
    }

    @ClusterTest(managers = 3)
    void refusesIfHostCannotQuarantine(FakeCluster cluster) {
        cluster.host1.blockingObstacle = Optional.of("Operation not permitted");
        cluster.host1.restartAgent();
        cluster.letAgentsObserve();

        cluster.loseHosts(2, 3);
        cluster.assertRefusesAfter(LONGER_THAN_DELAY, Reason.CANNOT_QUARANTINE);
    }

    @ClusterTest(managers = 2)
    void doesNotForceOnSideThatIsYielding(FakeCluster cluster) {
        Decision decision =
                new Decision("m2", 0, Set.of("m7"), Set.of("m1", "m2"), Optional.of(7L), Set.of(), /* forces= */ false);
        Quarantine yielding = new Quarantine(Optional.of("m1"), 2377, List.of(), Optional.of(decision), Set.of());
        cluster.host1.builder.apply(
                new Observation.QuarantineChanged(QuarantineTracking.restore(yielding, Baseline.UNKNOWN)));
        cluster.loseHosts(2);
        cluster.assertWaitsAfter(LONGER_THAN_DELAY, Reason.YIELDING);
    }

    @ClusterTest(managers = 2)
    void doesNotDecideOnStaleData(FakeCluster cluster) {
        // The observe policy keeps the host from forcing a new cluster when the recovery delay ends.
        cluster.host1.setPolicy(RecoveryPolicy.OBSERVE);
        cluster.loseHosts(2);
        cluster.run(LONGER_THAN_DELAY);
        cluster.host1.builder.advanceClock(SwarmSnapshot.MAX_AGE.plusSeconds(1));
        assertThat(Gate.ALL.decide(Rules.FORCE, cluster.host1.world()).reason()).isEqualTo(Reason.STALE_EVIDENCE);
    }

    @ClusterTest(managers = 2)
    void refusesIfDockerSocketIsNotPermitted(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.host1.state = DOCKER_DOWN;
        cluster.host1.connectionFault = ConnectionFault.PERMISSION_DENIED;
        cluster.assertRefusesAfter(LONGER_THAN_DELAY, Reason.SOCKET_NOT_PERMITTED);
    }

    @ClusterTest(managers = 2)
    void onlyReportsForceUnderObservePolicy(FakeCluster cluster) {
        cluster.host1.setPolicy(RecoveryPolicy.OBSERVE);
        cluster.loseHosts(2);
        cluster.assertWouldForceAfter(ofSeconds(100), Reason.QUORUM_LOST);
        assertThat(cluster.host1.plan.explanation()).contains("10.0.0.1");

        cluster.host1.setPolicy(RecoveryPolicy.GUARDED);
        cluster.host1.assertForcesWithin(ROUND);
    }

    @ClusterTest(managers = 2)
    void doesNotWarnOfMissingWitnessUnderManualPolicy(FakeCluster cluster) {
        cluster.host1.setGatewayOutcome(Witness.Outcome.ABSENT);
        cluster.loseHosts(2);
        cluster.run(LONGER_THAN_DELAY);
        assertThat(HealBlockers.findForRunningManager(cluster.host1.world()))
                .extracting(Plan::reason)
                .containsExactly(Reason.NO_WITNESS);

        cluster.host1.setPolicy(RecoveryPolicy.MANUAL);
        assertThat(HealBlockers.findForRunningManager(cluster.host1.world())).isEmpty();
    }

    @ClusterTest(managers = 2)
    void appliesSameConditionsUnderObservePolicy(FakeCluster cluster) {
        cluster.host1.setPolicy(RecoveryPolicy.OBSERVE);
        cluster.loseLeader();
        cluster.assertRefusesAfter(LONGER_THAN_DELAY, Reason.QUORUM_STILL_POSSIBLE);
    }

    @ClusterTest(managers = 2)
    void remembersAutolockAcrossAgentRestart(FakeCluster cluster) {
        cluster.host1.enableAutolock();
        cluster.run(ROUND);
        cluster.host1.restartAgent();
        cluster.loseHosts(2);
        cluster.assertRefusesAfter(LONGER_THAN_DELAY, Reason.AUTOLOCK);
    }

    @ClusterTest(managers = 2)
    void refusesWhileLiveRestoreIsEnabled(FakeCluster cluster) {
        cluster.host1.liveRestore = true;
        cluster.loseHosts(2);
        cluster.assertRefusesAfter(LONGER_THAN_DELAY, Reason.LIVE_RESTORE);

        cluster.host1.liveRestore = false;
        cluster.host1.assertForcesWithin(ROUND);
    }

    @ClusterTest(managers = 2)
    void refusesWhileDiskIsFull(FakeCluster cluster) {
        cluster.host1.freeBytes = 1 << 20; // 1 MiB; a new Raft log file needs 64 MB.
        cluster.loseHosts(2);
        cluster.assertRefusesAfter(LONGER_THAN_DELAY, Reason.DISK_FULL);

        cluster.host1.freeBytes = 1 << 30; // 1 GiB
        cluster.host1.assertForcesWithin(ROUND);
    }

    @ClusterTest(managers = 2)
    void refusesWhileHostAddressIsChanged(FakeCluster cluster) {
        cluster.host1.addressChange = Optional.of(ADDRESS_CHANGE);
        cluster.loseHosts(2);
        cluster.assertRefusesAfter(LONGER_THAN_DELAY, Reason.ADDRESS_CHANGED);
        assertThat(ManualRepair.find(cluster.host1.world())
                        .orElseThrow()
                        .steps()
                        .getFirst())
                .startsWith("sudo ip addr add 10.0.0.1/24 dev eth0");

        cluster.host1.addressChange = Optional.empty();
        cluster.host1.assertForcesWithin(ROUND);
    }

    @ClusterTest(managers = 2)
    void keepsCustomRaftPort(FakeCluster cluster) {
        cluster.host1.listedManagers = List.of(
                FakeCluster.managerAt("m1", Optional.of(new Endpoint("10.0.0.1", 4377)), /* isLeader= */ true),
                FakeCluster.follower(2));
        cluster.run(ROUND);
        cluster.loseHosts(2);
        cluster.host1.assertForcesWithin(RECOVERY_DELAY.plus(ROUND));
        assertThat(cluster.host1.forces.getFirst().request().port()).isEqualTo(4377);
    }

    @ClusterTest(managers = 2)
    void prefersConfiguredAdvertiseAddress(FakeCluster cluster) {
        cluster.host1.setAdvertiseAddress(FakeCluster.ip(1));
        // The host does not have the address that Docker reports, so advertising that address would be refused.
        cluster.host1.address = "10.0.0.99";
        cluster.loseHosts(2);
        cluster.host1.assertForcesWithin(RECOVERY_DELAY.plus(ROUND));
    }

    @ClusterTest(managers = 2)
    void refusesIfReplicasWithLocalDataCouldMove(FakeCluster cluster) {
        cluster.deployWithLocalDataOn(List.of(1, 2), "db");
        cluster.loseHosts(2);
        cluster.assertRefusesAfter(LONGER_THAN_PATIENCE, Reason.DATA_AT_RISK);
    }

    @ParameterizedTest
    @CsvSource({
        // Docker's state, Docker's error (if any), expected reason
        "DOCKER_DOWN, , DOCKER_UNAVAILABLE",
        "INACTIVE, , NOT_IN_SWARM",
        "LOCKED, , SWARM_LOCKED",
        "WORKER, , NOT_A_MANAGER",
        "STARTING, , MANAGER_STARTING",
        "BROKEN, , NODE_BROKEN",
        "BROKEN, CERTIFICATE_EXPIRED, CERTIFICATE_EXPIRED",
        "BROKEN, CLOCK_WRONG, CLOCK_WRONG",
        "BROKEN, NODE_LOST, DOCKER_STUCK",
        "BROKEN, RAFT_STATE_DAMAGED, RAFT_STATE_DAMAGED"
    })
    void refusesInEveryStateExceptNoLeader(SwarmState state, DockerFault fault, Reason reason) {
        FakeCluster cluster = FakeCluster.withManagers(2);
        cluster.loseHosts(2);
        cluster.host1.state = state;
        cluster.host1.fault = fault;
        cluster.assertRefusesAfter(RECOVERY_DELAY.multipliedBy(2), reason);
    }

    @ParameterizedTest
    @CsvSource({
        // index of the failing witness, outcome of its probe, expected reason
        "0, SILENT, WITNESS_UNREACHABLE",
        "1, SILENT, WITNESS_UNREACHABLE",
        "2, SILENT, WITNESS_UNREACHABLE",
        "0, ABSENT, NO_WITNESS",
        "1, SELF, WITNESS_IS_SELF",
        "2, ELSEWHERE, WITNESS_ON_OTHER_NETWORK"
    })
    void requiresEveryWitnessAndRestartsDelayAfterIsolation(int failingIndex, Witness.Outcome outcome, Reason reason) {
        Witness[] witnesses = {
            new Witness.Gateway(), new Witness.Host(FakeCluster.ip(250)), new Witness.Host(FakeCluster.ip(251))
        };
        FakeCluster cluster = FakeCluster.withManagers(2);
        cluster.host1.configureWithoutBootGrace(witnesses);
        cluster.host1.witnessOutcomes.put(witnesses[failingIndex], outcome);
        cluster.loseHosts(2);
        cluster.assertRefusesAfter(RECOVERY_DELAY.multipliedBy(2), reason);

        cluster.host1.witnessOutcomes.clear();
        cluster.assertWaitsAfter(RECOVERY_DELAY, Reason.RECOVERY_DELAY);
        cluster.host1.assertForcesWithin(ROUND);
    }

    /** Host 1 has its own address, 10.0.0.1, and the VIP, 10.0.0.70. */
    @ParameterizedTest
    @CsvSource({
        // configured address (if any), address that Docker reports, expected reason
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
        cluster.assertRefusesAfter(LONGER_THAN_DELAY, reason);
    }
}
