package dev.holdfast.swarm.core.force;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.ForceFindings;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.peer.Loss;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.whatif.Forecasts;
import dev.holdfast.swarm.core.world.Question;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests the predictions of {@code holdfast whatif}: whether host 1 of a healthy {@link Site} would force a new
 * cluster if host 2 were lost. Most tests then really lose host 2 and check that the prediction comes true. The
 * witness, whose reply shows that a host is not isolated, is the gateway.
 */
class ForecastsTest {

    @ClusterTest(managers = 2)
    void predictsRefusalForReadOnlyStateDirectory(Site cluster) {
        cluster.a.readOnly();
        assertRefusalPredicted(cluster, Reason.STATE_NOT_SAVED);
    }

    @ClusterTest(managers = 2)
    void predictsRefusalForUnreachableWitness(Site cluster) {
        cluster.a.witness(Witness.Outcome.SILENT);
        assertRefusalPredicted(cluster, Reason.WITNESS_SILENT);
    }

    @ClusterTest(managers = 2)
    void predictsRefusalWithoutGateway(Site cluster) {
        cluster.a.witness(Witness.Outcome.ABSENT);
        assertRefusalPredicted(cluster, Reason.NO_WITNESS);
    }

    @ClusterTest(managers = 2)
    void predictsRefusalForAutolock(Site cluster) {
        cluster.a.enableAutolock();
        assertRefusalPredicted(cluster, Reason.AUTOLOCK);
    }

    @ClusterTest(managers = 2)
    void predictsRefusalIfAdvertiseAddressIsVip(Site cluster) {
        cluster.a.setAdvertiseAddress(Site.VIP);
        assertRefusalPredicted(cluster, Reason.ADVERTISE_ADDRESS_IS_VIP);
    }

    @ClusterTest(managers = 2)
    void predictsRefusalForLiveRestore(Site cluster) {
        cluster.a.liveRestore = true;
        assertRefusalPredicted(cluster, Reason.LIVE_RESTORE);
    }

    @ClusterTest(managers = 2)
    void predictsRefusalForFullDisk(Site cluster) {
        cluster.a.freeBytes = 0;
        assertRefusalPredicted(cluster, Reason.DISK_FULL);
    }

    @ClusterTest(managers = 2)
    void predictsEarlyForceIfServiceWouldStop(Site cluster) {
        cluster.deployOn(List.of(1), "web");
        cluster.deployOn(List.of(2), "api");
        assertForcePredictedAfter(cluster, 30);
    }

    @ClusterTest(managers = 2)
    void predictsLateForceIfAllServicesKeepRunning(Site cluster) {
        cluster.deployOn(List.of(1, 2), "web");
        assertForcePredictedAfter(cluster, 600);
    }

    @ClusterTest(managers = 2)
    void predictsRefusalIfDataIsAtRisk(Site cluster) {
        cluster.deployWithLocalDataOn(List.of(1, 2), "db");
        assertThat(forecastLossOfHost2(cluster).reason()).isEqualTo(Reason.DATA_AT_RISK);
    }

    @ClusterTest(managers = 2)
    void predictsNoRealForceInObserveMode(Site cluster) {
        cluster.a.policy(HealMode.OBSERVE);
        assertThat(forecastLossOfHost2(cluster).kind()).isEqualTo(PeerReply.Forecast.Verdict.WOULD_FORCE);
    }

    @ClusterTest(managers = 2)
    void predictsRefusalIfWitnessIsLostToo(Site cluster) {
        Set<String> lostWitnesses = Set.of("gateway");
        Loss loss = new Loss(Set.of("m2"), Set.of("a2"), lostWitnesses, Set.of(), Set.of("a1"));
        assertThat(forecastAsMaster(cluster.a, loss).reason()).isEqualTo(Reason.WITNESS_SILENT);
    }

    @ClusterTest(managers = 2)
    void predictsRefusalIfNetworkIsLost(Site cluster) {
        Set<String> isolatedNodes = Set.of("m1", "m2");
        Loss loss = new Loss(Set.of(), Set.of(), Set.of(), isolatedNodes, Set.of("a1"));
        assertThat(forecastAsMaster(cluster.a, loss).reason()).isEqualTo(Reason.WITNESS_SILENT);
    }

    @Test
    void predictsDelegationIfMasterIsWorker() {
        Site cluster = new Site(/* managers= */ 2, /* workers= */ 1);
        cluster.pass(2);
        assertThat(forecastAsMaster(cluster.node(3), lossOfHost2WithMaster("a3"))
                        .asks())
                .isEqualTo("a1");
        assertThat(forecastAsDelegate(cluster.a, lossOfHost2WithMaster("a3"), "a3")
                        .kind())
                .isEqualTo(PeerReply.Forecast.Verdict.FORCE);
    }

    private static Loss lossOfHost2WithMaster(String masterAgent) {
        return new Loss(Set.of("m2"), Set.of("a2"), Set.of(), Set.of(), Set.of(masterAgent));
    }

    private static PeerReply.Forecast forecastAsMaster(Site.Node host, Loss loss) {
        return Forecasts.of(host.world(), new PeerRequest.WhatIf(loss, true, null), Gate.ALL);
    }

    private static PeerReply.Forecast forecastAsDelegate(Site.Node host, Loss loss, String askedBy) {
        return Forecasts.of(host.world(), new PeerRequest.WhatIf(loss, false, askedBy), Gate.ALL);
    }

    private static PeerReply.Forecast forecastLossOfHost2(Site cluster) {
        return forecastAsMaster(cluster.a, lossOfHost2WithMaster("a1"));
    }

    /** Asserts that the problem is reported in advance, is predicted, and really prevents the force. */
    private static void assertRefusalPredicted(Site cluster, Reason reason) {
        cluster.pass(2);
        assertThat(ForceFindings.of(cluster.a.world()))
                .extracting(Finding::text)
                .singleElement()
                .asString()
                .contains(reason.text());
        assertThat(forecastLossOfHost2(cluster).reason()).isEqualTo(reason);
        cluster.lose(2);
        cluster.assertRefusesAfter(ofSeconds(60), reason);
    }

    private static void assertForcePredictedAfter(Site cluster, int seconds) {
        assertThat(forecastLossOfHost2(cluster))
                .returns(PeerReply.Forecast.Verdict.FORCE, PeerReply.Forecast::kind)
                .returns((long) seconds, PeerReply.Forecast::afterSeconds);
        cluster.lose(2);
        cluster.pass(seconds - 1);
        cluster.a.assertForcesWithin(ofSeconds(2));
    }

    @Test
    void predictsRefusalIfServicesCannotBeListed() {
        Site cluster = new Site(/* managers= */ 2, /* workers= */ 0);
        cluster.a.scene.fact(new Question.Services(), new ApiReply.NotAsked<>());
        cluster.pass(2);
        assertThat(forecastLossOfHost2(cluster).reason()).isEqualTo(Reason.DATA_UNKNOWN);
    }
}
