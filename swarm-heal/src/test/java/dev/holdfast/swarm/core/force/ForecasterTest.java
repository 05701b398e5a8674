package dev.holdfast.swarm.core.force;

import static dev.holdfast.swarm.core.force.FakeCluster.PATIENCE;
import static dev.holdfast.swarm.core.force.FakeCluster.RECOVERY_DELAY;
import static dev.holdfast.swarm.core.force.FakeCluster.ROUND;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.peer.HypotheticalLoss;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.whatif.Forecaster;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests the predictions of {@code holdfast whatif}: whether host 1 of a healthy {@link FakeCluster} would force a new
 * cluster if host 2 were lost. Most tests then really lose host 2 and check that the prediction comes true. The
 * witness, whose reply shows that a host is not isolated, is the gateway.
 *
 * <p>Host N has the node ID mN and the agent name aN. A forced recovery follows after the {@code RECOVERY_DELAY} (30 s)
 * if a service has stopped, and after the {@code PATIENCE} (10 min) if all services still run.
 */
class ForecasterTest {
    @ClusterTest(managers = 2)
    void predictsRefusalForReadOnlyStateDirectory(FakeCluster cluster) {
        cluster.host1.makeStateDirReadOnly();
        assertRefusalPredicted(cluster, Reason.STATE_NOT_SAVED);
    }

    @ClusterTest(managers = 2)
    void predictsRefusalForUnreachableWitness(FakeCluster cluster) {
        cluster.host1.setGatewayOutcome(Witness.Outcome.SILENT);
        assertRefusalPredicted(cluster, Reason.WITNESS_UNREACHABLE);
    }

    @ClusterTest(managers = 2)
    void predictsRefusalWithoutGateway(FakeCluster cluster) {
        cluster.host1.setGatewayOutcome(Witness.Outcome.ABSENT);
        assertRefusalPredicted(cluster, Reason.NO_WITNESS);
    }

    @ClusterTest(managers = 2)
    void predictsRefusalForAutolock(FakeCluster cluster) {
        cluster.host1.enableAutolock();
        assertRefusalPredicted(cluster, Reason.AUTOLOCK);
    }

    @ClusterTest(managers = 2)
    void predictsRefusalIfAdvertiseAddressIsVip(FakeCluster cluster) {
        cluster.host1.setAdvertiseAddress(FakeCluster.VIP);
        assertRefusalPredicted(cluster, Reason.ADVERTISE_ADDRESS_IS_VIP);
    }

    @ClusterTest(managers = 2)
    void predictsRefusalForLiveRestore(FakeCluster cluster) {
        cluster.host1.liveRestore = true;
        assertRefusalPredicted(cluster, Reason.LIVE_RESTORE);
    }

    @ClusterTest(managers = 2)
    void predictsRefusalForFullDisk(FakeCluster cluster) {
        cluster.host1.freeBytes = 0;
        assertRefusalPredicted(cluster, Reason.DISK_FULL);
    }

    @ClusterTest(managers = 2)
    void predictsEarlyForceIfServiceWouldStop(FakeCluster cluster) {
        cluster.deployOn(List.of(1), "web");
        cluster.deployOn(List.of(2), "api");
        assertForcePredictedAfter(cluster, RECOVERY_DELAY);
    }

    @ClusterTest(managers = 2)
    void predictsLateForceIfAllServicesKeepRunning(FakeCluster cluster) {
        cluster.deployOn(List.of(1, 2), "web");
        assertForcePredictedAfter(cluster, PATIENCE);
    }

    @ClusterTest(managers = 2)
    void predictsRefusalIfDataIsAtRisk(FakeCluster cluster) {
        cluster.deployWithLocalDataOn(List.of(1, 2), "db");
        assertThat(forecastLossOfHost2(cluster).reason()).isEqualTo(Reason.DATA_AT_RISK);
    }

    @ClusterTest(managers = 2)
    void predictsWaitForOperatorUnderManualPolicy(FakeCluster cluster) {
        cluster.host1.setPolicy(RecoveryPolicy.MANUAL);
        PeerReply.Forecast forecast = forecastLossOfHost2(cluster);

        assertThat(forecast.verdict()).isEqualTo(PeerReply.Forecast.Verdict.REFUSE);
        assertThat(forecast.reason()).isEqualTo(Reason.POLICY_MANUAL);
    }

    @ClusterTest(managers = 2)
    void predictsNoRealForceUnderObservePolicy(FakeCluster cluster) {
        cluster.host1.setPolicy(RecoveryPolicy.OBSERVE);
        assertThat(forecastLossOfHost2(cluster).verdict()).isEqualTo(PeerReply.Forecast.Verdict.WOULD_FORCE);
    }

    @ClusterTest(managers = 2)
    void predictsRefusalIfWitnessIsLostToo(FakeCluster cluster) {
        HypotheticalLoss loss = new HypotheticalLoss(
                /* nodes= */ Set.of("m2"),
                /* agents= */ Set.of("a2"),
                /* witnesses= */ Set.of("gateway"),
                /* cutOff= */ Set.of(),
                /* masters= */ Set.of("a1"));
        assertThat(forecastAsMaster(cluster.host1, loss).reason()).isEqualTo(Reason.WITNESS_UNREACHABLE);
    }

    @ClusterTest(managers = 2)
    void predictsRefusalIfNetworkIsLost(FakeCluster cluster) {
        HypotheticalLoss loss = new HypotheticalLoss(
                /* nodes= */ Set.of(),
                /* agents= */ Set.of(),
                /* witnesses= */ Set.of(),
                /* cutOff= */ Set.of("m1", "m2"),
                /* masters= */ Set.of("a1"));
        assertThat(forecastAsMaster(cluster.host1, loss).reason()).isEqualTo(Reason.WITNESS_UNREACHABLE);
    }

    @Test
    void predictsDelegationIfMasterIsWorker() {
        FakeCluster cluster = new FakeCluster(/* managers= */ 2, /* workers= */ 1);
        cluster.letAgentsObserve();
        assertThat(forecastAsMaster(cluster.host(3), lossOfHost2WithMaster("a3"))
                        .delegate())
                .contains("a1");
        assertThat(forecastAsDelegate(cluster.host1, lossOfHost2WithMaster("a3"), "a3")
                        .verdict())
                .isEqualTo(PeerReply.Forecast.Verdict.FORCE);
    }

    @Test
    void predictsRefusalIfServicesCannotBeListed() {
        FakeCluster cluster = new FakeCluster(/* managers= */ 2, /* workers= */ 0);
        cluster.host1.builder.stub(new Query.ListServices(), new ApiReply.NotSent<>());
        cluster.letAgentsObserve();
        assertThat(forecastLossOfHost2(cluster).reason()).isEqualTo(Reason.DATA_UNKNOWN);
    }

    private static HypotheticalLoss lossOfHost2WithMaster(String masterAgent) {
        return new HypotheticalLoss(
                /* nodes= */ Set.of("m2"),
                /* agents= */ Set.of("a2"),
                /* witnesses= */ Set.of(),
                /* cutOff= */ Set.of(),
                /* masters= */ Set.of(masterAgent));
    }

    private static PeerReply.Forecast forecastAsMaster(FakeCluster.Host host, HypotheticalLoss loss) {
        return Forecaster.forecast(
                host.world(), new PeerRequest.WhatIf(loss, /* master= */ true, Optional.empty()), Gate.ALL);
    }

    private static PeerReply.Forecast forecastAsDelegate(FakeCluster.Host host, HypotheticalLoss loss, String askedBy) {
        return Forecaster.forecast(
                host.world(), new PeerRequest.WhatIf(loss, /* master= */ false, Optional.of(askedBy)), Gate.ALL);
    }

    private static PeerReply.Forecast forecastLossOfHost2(FakeCluster cluster) {
        return forecastAsMaster(cluster.host1, lossOfHost2WithMaster("a1"));
    }

    /** Asserts that the problem is predicted, and really prevents the forced recovery. */
    private static void assertRefusalPredicted(FakeCluster cluster, Reason reason) {
        cluster.letAgentsObserve();
        assertThat(forecastLossOfHost2(cluster).reason()).isEqualTo(reason);

        cluster.loseHosts(2);
        cluster.assertRefusesAfter(RECOVERY_DELAY.multipliedBy(2), reason);
    }

    private static void assertForcePredictedAfter(FakeCluster cluster, Duration delay) {
        assertThat(forecastLossOfHost2(cluster))
                .returns(PeerReply.Forecast.Verdict.FORCE, PeerReply.Forecast::verdict)
                .returns(delay.toSeconds(), PeerReply.Forecast::afterSeconds);

        cluster.loseHosts(2);
        cluster.run(delay.minus(ROUND));
        cluster.host1.assertForcesWithin(ofSeconds(2));
    }
}
