package dev.holdfast.swarm.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.swarm.InMemoryStateDirectory;
import dev.holdfast.swarm.SwarmFixtures;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.actions.OperatorRequest;
import dev.holdfast.swarm.journal.Journal;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests, in the real {@link Reconciler}, explicit requests for a recovery ({@code holdfast heal now}) and the
 * bookkeeping of the epoch. The epoch counts the forced recoveries, starting at 0.
 *
 * <p>The agent runs on m1, one of two managers. {@code loseLeader()} fails the leader m2 and makes m1 the VRRP
 * MASTER. Under the default policy, GUARDED, a MASTER forces by itself after 30 s (the recovery delay). Tests prevent
 * that with {@code master(false)} or with the policy OBSERVE.
 */
class HealRequestsAndEpochsTest {
    private final ReconcilerFixture fixture = new ReconcilerFixture(new InMemoryStateDirectory());

    private ReconcilerFixture withPolicy(RecoveryPolicy policy) {
        fixture.reconciler.submit(new Observation.ConfigReloaded(ReconcilerFixture.config(policy)));
        return fixture;
    }

    private long epochOnDisk() {
        return new Journal(fixture.stateDirectory, fixture.clock, _ -> {})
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
        withPolicy(RecoveryPolicy.GUARDED).loseLeader().runSeconds(60);
        assertThat(epochs).containsExactly(1L);
        assertThat(fixture.reconciler.world().stateVersion().epoch()).isOne();
    }

    @Test
    void refusesPeerRequestUnderObservePolicy() {
        withPolicy(RecoveryPolicy.OBSERVE).loseLeader().master(false).runSeconds(5);
        assertThat(fixture.reconciler
                        .handlePeerRequest("b", new PeerRequest.Heal())
                        .describeFailure())
                .startsWith("policy-observe");
    }

    @Test
    void rejectsPeerRequestButObeysOperatorUnderManualPolicy() {
        withPolicy(RecoveryPolicy.MANUAL).loseLeader().master(false).runSeconds(5);
        assertThat(fixture.reconciler.handlePeerRequest("b", new PeerRequest.Heal()))
                .isEqualTo(PeerReply.refused(Reason.POLICY_MANUAL));
        assertThat(fixture.master(true).runSeconds(100).forceRequests).isEmpty();

        assertThat(fixture.reconciler.healRequests().preview().overridden()).isEmpty();
        assertThat(healNow().entry().orElseThrow().result()).isEqualTo(Result.SUCCESS);
    }

    @Test
    void forcesAndJournalsOnRequestButNotOnPreview() throws IOException {
        withPolicy(RecoveryPolicy.OBSERVE).loseLeader().master(false);

        // The preview lists the precautions that a request would override, and forces nothing.
        assertThat(fixture.reconciler.healRequests().preview().overridden())
                .extracting(Plan::reasonLabel)
                .containsExactly("not-master", "recovery-delay", "policy-observe");
        assertThat(fixture.runSeconds(100).forceRequests).isEmpty();

        // The request itself forces despite those precautions.
        assertThat(healNow().entry().orElseThrow().result()).isEqualTo(Result.SUCCESS);
        assertThat(fixture.forceRequests).hasSize(1);
        assertThat(journalLines().toString()).contains("operator-request", "overridden: not-master");
    }

    @Test
    void refusesRequestIfManagerRespondsToOnlyTheFirstProbe() throws IOException {
        fixture.loseLeader().reachableEndpoints.add(SwarmFixtures.endpoint(2));
        // Each round of probes checks m2 and then the witness, so m2 is unreachable from the second round on.
        fixture.onWitnessProbe = fixture.reachableEndpoints::clear;
        assertThat(healNow().plan().reason()).isEqualTo(Reason.QUORUM_STILL_POSSIBLE);
        assertThat(journalLines().toString()).contains("was not started");
        // The refused request must not take effect later, although m2 is now down.
        assertThat(fixture.master(false).runSeconds(100).forceRequests).isEmpty();
    }

    @Test
    void cancelsRequestIfLeaderAppearsAfterJournaling() {
        fixture.dockerReplies = () -> {
            boolean forceIsJournaled =
                    !fixture.reconciler.world().history().entries().isEmpty();
            return forceIsJournaled
                    ? SwarmFixtures.hasLeader(/* count= */ 2, /* leader= */ 2)
                    : SwarmFixtures.noLeader(/* count= */ 2);
        };
        assertThat(healNow().entry().orElseThrow().result()).isEqualTo(Result.CANCELED);
        assertThat(fixture.forceRequests).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # first force took effect, expected forces
            true,                      1
            false,                     2
            """)
    void repeatsForceAfterCrashOnlyIfItHadNoEffect(boolean tookEffect, int expectedForces) {
        var successfulForce = fixture.onForce;
        fixture.onForce = request -> {
            if (tookEffect) {
                var _ = successfulForce.apply(request);
            }
            // The agent catches no Error, so this ends it like a crash, before it can journal the result.
            throw new InternalError("killed");
        };
        assertThatThrownBy(() -> fixture.loseLeader().runSeconds(60)).isInstanceOf(InternalError.class);
        fixture.onForce = successfulForce;
        assertThat(fixture.restart().master(true).runSeconds(300).forceRequests).hasSize(expectedForces);
        assertThat(fixture.reconciler.world().stateVersion().epoch()).isEqualTo(expectedForces);
        // The restarted agent must not mistake its own forced recovery for a manual ("foreign") one.
        assertThat(fixture.reconciler.world().persistentState().foreignForce()).isEmpty();
    }

    @Test
    void journalsManualForceOnlyOnce() throws IOException {
        fixture.loseLeader().master(false).runSeconds(60);
        // An operator forces with Docker's CLI, which the journal calls a foreign force.
        fixture.dockerReplies = () -> SwarmFixtures.soleManager();
        fixture.runSeconds(10).restart().runSeconds(10);
        assertThat(journalLines())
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
        // Abort the request after it has permitted the recovery, but before the reconciler's next round.
        fixture.clock.onSleep = () -> {
            if (fixture.reconciler.world().transientState().operatorRequest() == OperatorRequest.HEAL) {
                throw new CancellationException();
            }
        };
        assertThatThrownBy(() -> fixture.reconciler.healRequests().heal()).isInstanceOf(CancellationException.class);
        assertThat(fixture.runSeconds(10).forceRequests).isEmpty();
    }

    private List<String> journalLines() throws IOException {
        fixture.reconciler.journal().flushNotes();
        return new String(fixture.stateDirectory.read(Journal.FILE).orElseThrow(), StandardCharsets.UTF_8)
                .lines()
                .toList();
    }
}
