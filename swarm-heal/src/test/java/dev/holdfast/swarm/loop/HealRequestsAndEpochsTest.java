package dev.holdfast.swarm.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.swarm.InMemoryStateFolder;
import dev.holdfast.swarm.SwarmFixtures;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.OperatorRequest;
import dev.holdfast.swarm.journal.Journal;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests, in the real {@link Reconciler}, explicit requests to heal ({@code holdfast heal now}) and the
 * bookkeeping of the epoch, which counts how often a new cluster has been forced.
 */
class HealRequestsAndEpochsTest {
    private final ReconcilerFixture fixture = new ReconcilerFixture(new InMemoryStateFolder());

    private ReconcilerFixture withPolicy(HealMode policy) {
        fixture.reconciler.submit(new Observation.ConfigReloaded(ReconcilerFixture.config(policy)));
        return fixture;
    }

    private long epochOnDisk() {
        return new Journal(fixture.folder, fixture.clock, _ -> {})
                .load()
                .lastForce()
                .orElseThrow()
                .epoch();
    }

    @Test
    void journalsNewEpochBeforeForcing() {
        var successfulForce = fixture.onForce;
        List<Long> epochs = new ArrayList<>();
        fixture.onForce = request -> {
            epochs.add(epochOnDisk());
            return successfulForce.apply(request);
        };
        withPolicy(HealMode.GUARDED).loseLeader().runSeconds(60);
        assertThat(epochs).containsExactly(1L);
        assertThat(fixture.reconciler.world().stateVersion().epoch()).isOne();
    }

    @Test
    void refusesPeerRequestUnderObservePolicy() {
        withPolicy(HealMode.OBSERVE).loseLeader().master(false).runSeconds(5);
        assertThat(fixture.reconciler
                        .handlePeerRequest("b", new PeerRequest.Heal())
                        .describeFailure())
                .startsWith("policy-observe");
    }

    @Test
    void forcesAndJournalsOnRequestButNotOnPreview() throws IOException {
        withPolicy(HealMode.OBSERVE).loseLeader().master(false);
        assertThat(fixture.reconciler.healRequests().preview().overridden())
                .extracting(Plan::reasonLabel)
                .containsExactly("not-master", "hold", "policy-observe");
        assertThat(fixture.runSeconds(100).forceRequests).isEmpty();
        assertThat(healNow().entry().orElseThrow().result()).isEqualTo(Result.SUCCESS);
        assertThat(fixture.forceRequests).hasSize(1);
        assertThat(fixture.reconciler.journal().tail(20).toString()).contains("ordered", "overruled: not-master");
    }

    @Test
    void refusesRequestIfManagerRespondsToOnlyTheFirstProbe() throws IOException {
        fixture.loseLeader().reachableEndpoints.add(SwarmFixtures.endpoint(2));
        fixture.onWitnessProbe = fixture.reachableEndpoints::clear;
        assertThat(healNow().plan().reason()).isEqualTo(Reason.QUORUM_STILL_POSSIBLE);
        assertThat(fixture.reconciler.journal().tail(5).toString()).contains("not carried out");
        assertThat(fixture.master(false).runSeconds(100).forceRequests).isEmpty();
    }

    @Test
    void cancelsRequestIfLeaderAppearsAfterJournaling() {
        fixture.dockerReplies =
                () -> fixture.reconciler.world().history().entries().isEmpty()
                        ? SwarmFixtures.noLeader(2)
                        : SwarmFixtures.hasLeader(2, 2);
        assertThat(healNow().entry().orElseThrow().result()).isEqualTo(Result.CANCELLED);
        assertThat(fixture.forceRequests).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"true, 1", "false, 2"})
    void repeatsForceAfterCrashOnlyIfItHadNoEffect(boolean tookEffect, int expectedForces) {
        var successfulForce = fixture.onForce;
        fixture.onForce = request -> {
            if (tookEffect) {
                var _ = successfulForce.apply(request);
            }
            throw new InternalError("killed");
        };
        assertThatThrownBy(() -> fixture.loseLeader().runSeconds(60)).isInstanceOf(InternalError.class);
        fixture.onForce = successfulForce;
        assertThat(fixture.restart().master(true).runSeconds(300).forceRequests).hasSize(expectedForces);
        assertThat(fixture.reconciler.world().stateVersion().epoch()).isEqualTo(expectedForces);
        assertThat(fixture.reconciler.world().persistentState().foreignForce()).isEmpty();
    }

    @Test
    void journalsManualForceOnlyOnce() throws IOException {
        fixture.loseLeader().master(false).runSeconds(60);
        fixture.dockerReplies = () -> SwarmFixtures.hasLeader(1, 1);
        fixture.runSeconds(10).restart().runSeconds(10);
        assertThat(fixture.reconciler.journal().tail(50))
                .filteredOn(line -> line.contains("foreign-force"))
                .hasSize(1);
    }

    /** Runs {@code heal now}, and keeps the reconciler running while the request waits. */
    private HealRequests.Outcome healNow() {
        fixture.clock.onSleep = () -> fixture.runSeconds(1);
        return fixture.reconciler.healRequests().heal();
    }

    @Test
    void doesNotForceAfterRequestIsAborted() {
        fixture.loseLeader().master(false);
        fixture.clock.onSleep = () -> {
            if (fixture.reconciler.world().transientState().operatorRequest() == OperatorRequest.HEAL) {
                throw new CancellationException();
            }
        };
        assertThatThrownBy(() -> fixture.reconciler.healRequests().heal()).isInstanceOf(CancellationException.class);
        assertThat(fixture.runSeconds(10).forceRequests).isEmpty();
    }
}
