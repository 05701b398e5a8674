package dev.holdfast.swarm.core.force;

import static dev.holdfast.swarm.core.cluster.SwarmState.ELECTING;
import static dev.holdfast.swarm.core.cluster.SwarmState.HAS_LEADER;
import static dev.holdfast.swarm.core.cluster.SwarmState.INACTIVE;
import static dev.holdfast.swarm.core.cluster.SwarmState.NO_LEADER;
import static dev.holdfast.swarm.core.force.FakeCluster.LONGER_THAN_DELAY;
import static dev.holdfast.swarm.core.force.FakeCluster.RECOVERY_DELAY;
import static dev.holdfast.swarm.core.force.FakeCluster.ROUND;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.ProbeOutcome;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.actions.OperatorRequest;
import dev.holdfast.swarm.core.world.queries.LocalFacts;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Tests the operator's command {@code holdfast heal now}, which requests a forced recovery. The request skips delays
 * and precautions, but not the conditions that prevent certain damage.
 *
 * <p>In the {@link FakeCluster}, host 1 is VRRP MASTER, and the cluster's assertions let time pass and then check the
 * plan of host 1. {@code loseHosts} powers off the hosts with the given numbers and leaves the others without a leader.
 * Unless a test interferes, host 1 notices a lost quorum after one {@code ROUND} (1 s), and forces a new cluster when
 * the {@code RECOVERY_DELAY} (30 s) has passed.
 */
class HealNowTest {
    private static final LocalFacts.AddressChange ADDRESS_CHANGE =
            new LocalFacts.AddressChange(FakeCluster.ip(1), FakeCluster.ip(99), "eth0");

    @ClusterTest(managers = 3)
    void ignoresListenerWithoutManagerCertificateOnlyForHealNow(FakeCluster cluster) {
        cluster.loseHosts(2, 3);
        // Something accepts connections on host 2's Raft port, but has no manager certificate.
        cluster.host1.probeOverrides.put(2, ProbeOutcome.ANSWERS);
        cluster.host1.builder.stub(new Query.VerifyManagerCertificate(new Endpoint("10.0.0.2", 2377)), false);
        cluster.assertRefusesAfter(RECOVERY_DELAY.multipliedBy(2), Reason.QUORUM_STILL_POSSIBLE);

        cluster.host1.requestHealNow();
        cluster.host1.assertForcesWithin(ROUND);
    }

    @ClusterTest(managers = 3)
    void ignoresLeaderReportedByNonManagerOnlyForHealNow(FakeCluster cluster) {
        cluster.loseHosts(2, 3);
        int nonManagerHost = 9;
        cluster.host1.builder.receiveReports(WorldBuilder.report(nonManagerHost, HAS_LEADER));
        cluster.assertRefusesAfter(RECOVERY_DELAY.multipliedBy(2), Reason.PEER_SEES_LEADER);

        cluster.host1.requestHealNow();
        assertThat(ForceConditions.findOverriddenObjections(cluster.host1.world()))
                .extracting(Plan::reason)
                .contains(Reason.PEER_SEES_LEADER);
        cluster.host1.assertForcesWithin(ROUND);
    }

    /** A host that is not MASTER lacks some of the evidence for a forced recovery until it polls after the request. */
    @ClusterTest(managers = 2)
    void delaysHealNowUntilManagersAreProbed(FakeCluster cluster) {
        cluster.host1.setMaster(false);
        cluster.loseHosts(2);
        cluster.run(LONGER_THAN_DELAY);
        cluster.host1.requestHealNow();
        assertThat(ForceConditions.decideOnOperatorRequest(ForceConditions.ALL, cluster.host1.world())
                        .reason())
                .isEqualTo(Reason.STALE_EVIDENCE);
    }

    @ClusterTest(managers = 2)
    void overridesPrecautionsForHealNow(FakeCluster cluster) {
        cluster.host1.setPolicy(RecoveryPolicy.OBSERVE);
        // Four precautions apply: the host is not MASTER, may be isolated, has just started Docker, and is in the
        // recovery delay.
        cluster.host1.setMaster(false);
        cluster.host1.setGatewayOutcome(Witness.Outcome.SILENT);
        cluster.host1.localState = SwarmSnapshot.LocalState.PENDING;
        cluster.loseHosts(2);
        cluster.runSeconds(20);
        // The first phase of the command only gathers evidence.
        cluster.host1.builder.apply(new Observation.OperatorRequested(OperatorRequest.GATHER_EVIDENCE));
        cluster.assertIdleAfter(ROUND, Reason.NOT_MASTER);
        assertThat(ForceConditions.findOverriddenObjections(cluster.host1.world()))
                .extracting(Plan::reasonLabel)
                .containsExactly("not-master", "recovery-delay", "boot-grace", "witness-unreachable");

        cluster.host1.requestHealNow();
        cluster.host1.assertForcesWithin(ROUND);
    }

    @ClusterTest(managers = 2)
    void overridesCooldownOnlyOnceForHealNow(FakeCluster cluster) {
        cluster.host1.forceResult = Result.FAILURE;
        cluster.loseHosts(2);
        // Three forced recoveries fail in this time, which starts the cooldown of ten minutes.
        cluster.runSeconds(200);
        cluster.host1.requestHealNow();
        cluster.runSeconds(60);
        assertThat(cluster.hostsThatForced()).hasSize(4);
    }

    @ClusterTest(managers = 2)
    void cancelsHealNowWhenPolicyChanges(FakeCluster cluster) {
        cluster.loseHosts(2);
        cluster.runSeconds(20);
        cluster.host1.requestHealNow();
        cluster.host1.setPolicy(RecoveryPolicy.OBSERVE);
        cluster.assertWouldForceAfter(ofSeconds(60), Reason.QUORUM_LOST);
    }

    /** One request stays pending while the cluster passes through states in which it must not be granted. */
    @ClusterTest(managers = 3)
    void refusesHealNowThatWouldCauseDamage(FakeCluster cluster) {
        cluster.host1.requestHealNow();
        cluster.assertIdleAfter(ROUND, Reason.HAS_LEADER);

        cluster.host1.state = ELECTING;
        cluster.assertRefusesAfter(ROUND, Reason.ELECTION_RUNNING);

        cluster.host1.state = INACTIVE;
        cluster.assertRefusesAfter(ROUND, Reason.NOT_IN_SWARM);

        // Only host 1 has lost the leader.
        cluster.host1.state = NO_LEADER;
        cluster.assertRefusesAfter(ROUND, Reason.PEER_SEES_LEADER);

        // Hosts 2 and 3 can elect a leader by themselves.
        cluster.loseLeader();
        cluster.assertRefusesAfter(ofSeconds(2), Reason.OTHERS_MAY_HAVE_QUORUM);

        // Hosts 1 and 2 can elect a leader together.
        cluster.loseHosts(3);
        cluster.assertRefusesAfter(LONGER_THAN_DELAY, Reason.QUORUM_STILL_POSSIBLE);

        // The quorum is really lost, but host 1 is in no state to force a new cluster.
        cluster.host1.addressChange = Optional.of(ADDRESS_CHANGE);
        cluster.loseHosts(2);
        cluster.assertRefusesAfter(LONGER_THAN_DELAY, Reason.ADDRESS_CHANGED);

        cluster.host1.addressChange = Optional.empty();
        cluster.host1.makeStateDirReadOnly();
        cluster.assertRefusesAfter(ROUND, Reason.STATE_NOT_SAVED);
    }

    /** Only a leader reports the autolock setting and where the services have their data. */
    @Test
    void requiresHealNowIfAgentNeverSawLeader() {
        FakeCluster cluster = new FakeCluster(/* managers= */ 2, /* workers= */ 0);
        cluster.loseHosts(2);
        // The agent infers autolock from an encrypted node key.
        cluster.host1.keyEncrypted = true;
        cluster.assertRefusesAfter(LONGER_THAN_DELAY, Reason.AUTOLOCK);

        cluster.host1.keyEncrypted = false;
        cluster.assertRefusesAfter(ROUND, Reason.DATA_UNKNOWN);

        cluster.host1.requestHealNow();
        cluster.host1.assertForcesWithin(ROUND);
    }
}
