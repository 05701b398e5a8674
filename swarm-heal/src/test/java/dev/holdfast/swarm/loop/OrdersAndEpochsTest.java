package dev.holdfast.swarm.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.swarm.MemoryFiles;
import dev.holdfast.swarm.Swarms;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Order;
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
class OrdersAndEpochsTest {
    private final Rig fixture = new Rig(new MemoryFiles());

    private Rig withPolicy(HealMode policy) {
        fixture.loop.tell(new Observation.Configured(Rig.config(policy)));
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
        withPolicy(HealMode.GUARDED).loseLeader().run(60);
        assertThat(epochs).containsExactly(1L);
        assertThat(fixture.loop.world().memory().copy().version().epoch()).isOne();
    }

    @Test
    void refusesPeerRequestUnderObservePolicy() {
        withPolicy(HealMode.OBSERVE).loseLeader().master(false).run(5);
        assertThat(fixture.loop.answer("b", new PeerRequest.Heal()).objection()).startsWith("policy-observe");
    }

    @Test
    void forcesAndJournalsOnRequestButNotOnPreview() throws IOException {
        withPolicy(HealMode.OBSERVE).loseLeader().master(false);
        assertThat(fixture.loop.orders().preview().overruled())
                .extracting(Plan::reasonLabel)
                .containsExactly("not-master", "hold", "policy-observe");
        assertThat(fixture.run(100).forced).isEmpty();
        assertThat(healNow().entry().result()).isEqualTo(Result.SUCCESS);
        assertThat(fixture.forced).hasSize(1);
        assertThat(fixture.loop.journal().tail(20).toString()).contains("ordered", "overruled: not-master");
    }

    @Test
    void refusesRequestIfManagerRespondsToOnlyTheFirstProbe() throws IOException {
        fixture.loseLeader().answering.add(Swarms.endpoint(2));
        fixture.onProbe = fixture.answering::clear;
        assertThat(healNow().plan().reason()).isEqualTo(Reason.QUORUM_STILL_POSSIBLE);
        assertThat(fixture.loop.journal().tail(5).toString()).contains("not carried out");
        assertThat(fixture.master(false).run(100).forced).isEmpty();
    }

    @Test
    void cancelsRequestIfLeaderAppearsAfterJournaling() {
        fixture.engine =
                () -> fixture.loop.world().history().entries().isEmpty() ? Swarms.noLeader(2) : Swarms.hasLeader(2, 2);
        assertThat(healNow().entry().result()).isEqualTo(Result.CANCELLED);
        assertThat(fixture.forced).isEmpty();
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
        assertThatThrownBy(() -> fixture.loseLeader().run(60)).isInstanceOf(InternalError.class);
        fixture.onForce = successfulForce;
        assertThat(fixture.restart().master(true).run(300).forced).hasSize(expectedForces);
        assertThat(fixture.loop.world().memory().copy().version().epoch()).isEqualTo(expectedForces);
        assertThat(fixture.loop.world().memory().foreignForce()).isNull();
    }

    @Test
    void journalsManualForceOnlyOnce() throws IOException {
        fixture.loseLeader().master(false).run(60);
        fixture.engine = () -> Swarms.hasLeader(1, 1);
        assertThat(fixture.run(10).restart().run(10).loop.journal().tail(50))
                .filteredOn(line -> line.contains("foreign-force"))
                .hasSize(1);
    }

    /** Runs {@code heal now}, and keeps the reconciler running while the request waits. */
    private Orders.Outcome healNow() {
        fixture.clock.whileAsleep = () -> fixture.run(1);
        return fixture.loop.orders().heal();
    }

    @Test
    void doesNotForceAfterRequestIsAborted() {
        fixture.loseLeader().master(false);
        fixture.clock.whileAsleep = () -> {
            if (fixture.loop.world().timers().order() == Order.HEAL) {
                throw new CancellationException();
            }
        };
        assertThatThrownBy(() -> fixture.loop.orders().heal()).isInstanceOf(CancellationException.class);
        assertThat(fixture.run(10).forced).isEmpty();
    }
}
