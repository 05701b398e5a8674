package dev.holdfast.swarm.core.force;

import static dev.holdfast.swarm.core.force.FakeCluster.RECOVERY_DELAY;
import static dev.holdfast.swarm.core.force.FakeCluster.ROUND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.peer.HypotheticalLoss;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.whatif.Forecaster;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/** Tests {@link LostManagersAreOff} on host 1 of a {@link FakeCluster}. */
class FenceCheckTest {
    private static final Duration AFTER_DELAY = RECOVERY_DELAY.plusSeconds(5);

    @ClusterTest(managers = 3)
    void forcesAfterOneCheckOfEachLostManager(FakeCluster cluster) {
        loseMajority(cluster);

        cluster.host1.assertForcesWithin(AFTER_DELAY);

        assertThat(cluster.host1.fenceChecks.values())
                .containsExactly(new Query.CheckFence(
                        List.of("/usr/local/bin/is-off"),
                        List.of(
                                new Query.CheckFence.LostManager("m2", "host2", "10.0.0.2"),
                                new Query.CheckFence.LostManager("m3", "host3", "10.0.0.3"))));
    }

    @ClusterTest(managers = 5)
    void doesNotCheckManagersThatRespond(FakeCluster cluster) {
        cluster.host1.configureFenceCheck();
        cluster.host1.poweredOn = Set.of("host2");
        cluster.deployOn(List.of(3), "web");
        cluster.loseHosts(3, 4, 5);

        cluster.host1.assertForcesWithin(AFTER_DELAY);
    }

    @ClusterTest(managers = 3)
    void refusesAndRetriesWithBackoffUntilEveryLostManagerIsOff(FakeCluster cluster) {
        cluster.host1.poweredOn = Set.of("host3");
        loseMajority(cluster);

        cluster.assertRefusesAfter(Duration.ofMinutes(4), Reason.FENCE_CHECK_FAILED);
        assertThat(cluster.host1.plan.explanation())
                .isEqualTo("the fence check did not confirm that the lost managers are powered off"
                        + " (host3: exit status 1)");
        List<Timestamp> runs = List.copyOf(cluster.host1.fenceChecks.keySet());
        assertThat(IntStream.range(1, runs.size())
                        .mapToLong(i -> runs.get(i).since(runs.get(i - 1)).toSeconds()))
                .containsExactly(2L, 4L, 8L, 16L, 32L, 60L, 60L);

        cluster.host1.poweredOn = Set.of();
        cluster.host1.assertForcesWithin(Duration.ofSeconds(62));
    }

    @ClusterTest(managers = 3)
    void waitsForTheResult(FakeCluster cluster) {
        cluster.host1.fenceCheckHangs = true;
        loseMajority(cluster);

        cluster.assertWaitsAfter(AFTER_DELAY, Reason.FENCE_CHECK_PENDING);
    }

    @ClusterTest(managers = 3)
    void checksAgainBeforeRetryingFailedRecovery(FakeCluster cluster) {
        cluster.host1.forceResult = Result.FAILURE;
        loseMajority(cluster);
        cluster.run(RECOVERY_DELAY);
        cluster.host1.assertForcesWithin(ROUND.multipliedBy(2));

        cluster.host1.poweredOn = Set.of("host2");

        cluster.assertRefusesAfter(RECOVERY_DELAY.multipliedBy(2), Reason.FENCE_CHECK_FAILED);
    }

    @ClusterTest(managers = 3)
    void doesNotRunWhileAnotherConditionObjects(FakeCluster cluster) {
        cluster.host1.setGatewayOutcome(Witness.Outcome.SILENT);
        loseMajority(cluster);

        cluster.assertRefusesAfter(AFTER_DELAY, Reason.WITNESS_UNREACHABLE);
        assertThat(cluster.host1.fenceChecks).isEmpty();
    }

    @ClusterTest(managers = 3)
    void doesNotRunUnlessThePolicyAllowsAutomaticRecovery(FakeCluster cluster) {
        loseMajority(cluster);
        for (RecoveryPolicy policy : List.of(RecoveryPolicy.MANUAL, RecoveryPolicy.OBSERVE)) {
            cluster.host1.setPolicy(policy);
            cluster.run(AFTER_DELAY);
        }

        assertThat(cluster.host1.fenceChecks).isEmpty();
        assertThat(cluster.hostsThatForced()).isEmpty();
    }

    @ClusterTest(managers = 3)
    void isBypassedByHealNow(FakeCluster cluster) {
        cluster.host1.poweredOn = Set.of("host2", "host3");
        loseMajority(cluster);
        cluster.assertRefusesAfter(AFTER_DELAY, Reason.FENCE_CHECK_FAILED);

        cluster.host1.requestHealNow();

        cluster.host1.assertForcesWithin(ROUND.multipliedBy(2));
    }

    @ClusterTest(managers = 2)
    void isAssumedToPassByWhatIfWithoutBeingRun(FakeCluster cluster) {
        cluster.host1.configureFenceCheck();
        cluster.deployOn(List.of(2), "web");
        HypotheticalLoss loss = new HypotheticalLoss(
                /* nodes= */ Set.of("m2"),
                /* agents= */ Set.of("a2"),
                /* witnesses= */ Set.of(),
                /* cutOff= */ Set.of(),
                /* masters= */ Set.of("a1"));

        PeerReply.Forecast forecast = Forecaster.forecast(
                cluster.host1.world(), new PeerRequest.WhatIf(loss, /* master= */ true, Optional.empty()), Gate.ALL);

        assertThat(forecast.verdict()).isEqualTo(PeerReply.Forecast.Verdict.FORCE);
        assertThat(cluster.host1.fenceChecks).isEmpty();
    }

    private static void loseMajority(FakeCluster cluster) {
        cluster.host1.configureFenceCheck();
        cluster.deployOn(List.of(2), "web");
        cluster.loseHosts(2, 3);
    }
}
