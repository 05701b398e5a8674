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

/** Orders and epochs in the real loop. */
class OrdersAndEpochsTest {
    private final Rig rig = new Rig(new MemoryFiles());

    private Rig under(HealMode policy) {
        rig.loop.tell(new Observation.Configured(Rig.config(policy)));
        return rig;
    }

    private long epochOnDisk() {
        return new Journal(rig.folder, rig.clock, _ -> {})
                .load()
                .lastForce()
                .orElseThrow()
                .epoch();
    }

    @Test
    void theEpochIsOnDiskBeforeTheCall() {
        var works = rig.onForce;
        List<Long> epochs = new ArrayList<>();
        rig.onForce = request -> {
            epochs.add(epochOnDisk());
            return works.apply(request);
        };
        under(HealMode.GUARDED).loseLeader().run(60);
        assertThat(epochs).containsExactly(1L);
        assertThat(rig.loop.world().memory().copy().version().epoch()).isOne();
    }

    @Test
    void aHostThatObservesRefusesToHeal() {
        under(HealMode.OBSERVE).loseLeader().master(false).run(5);
        assertThat(rig.loop.answer("b", new PeerRequest.Heal()).objection()).startsWith("policy-observe");
    }

    @Test
    void aPreviewChangesNothingAndAnOrderIsOnRecord() throws IOException {
        under(HealMode.OBSERVE).loseLeader().master(false);
        assertThat(rig.loop.orders().preview().overruled())
                .extracting(Plan::reasonLabel)
                .containsExactly("not-master", "hold", "policy-observe");
        assertThat(rig.run(100).forced).isEmpty();
        assertThat(order().entry().result()).isEqualTo(Result.SUCCESS);
        assertThat(rig.forced).hasSize(1);
        assertThat(rig.loop.journal().tail(20).toString()).contains("ordered", "overruled: not-master");
    }

    @Test
    void aManagerThatAnswersOneOfThreeProbesStopsAnOrder() throws IOException {
        rig.loseLeader().answering.add(Swarms.endpoint(2));
        rig.onProbe = rig.answering::clear;
        assertThat(order().plan().reason()).isEqualTo(Reason.QUORUM_STILL_POSSIBLE);
        assertThat(rig.loop.journal().tail(5).toString()).contains("not carried out");
        assertThat(rig.master(false).run(100).forced).isEmpty();
    }

    @Test
    void aLeaderAtTheLastMomentStopsAnOrder() {
        rig.engine = () -> rig.loop.world().history().entries().isEmpty() ? Swarms.noLeader(2) : Swarms.hasLeader(2, 2);
        assertThat(order().entry().result()).isEqualTo(Result.CANCELLED);
        assertThat(rig.forced).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"true, 1", "false, 2"})
    void afterACrashInTheCallOnlyAForceThatDidNotWorkIsRepeated(boolean worked, int forces) {
        var works = rig.onForce;
        rig.onForce = request -> {
            if (worked) {
                var _ = works.apply(request);
            }
            throw new InternalError("killed");
        };
        assertThatThrownBy(() -> rig.loseLeader().run(60)).isInstanceOf(InternalError.class);
        rig.onForce = works;
        assertThat(rig.restart().master(true).run(300).forced).hasSize(forces);
        assertThat(rig.loop.world().memory().copy().version().epoch()).isEqualTo(forces);
        assertThat(rig.loop.world().memory().foreignForce()).isNull();
    }

    @Test
    void aForceBySomebodyElseIsInTheJournalOnce() throws IOException {
        rig.loseLeader().master(false).run(60).engine = () -> Swarms.hasLeader(1, 1);
        assertThat(rig.run(10).restart().run(10).loop.journal().tail(50))
                .filteredOn(line -> line.contains("foreign-force"))
                .hasSize(1);
    }

    private Orders.Outcome order() {
        rig.clock.whileAsleep = () -> rig.run(1);
        return rig.loop.orders().heal();
    }

    @Test
    void anOrderThatWasGivenUpIsNotCarriedOut() {
        rig.loseLeader().master(false).clock.whileAsleep = () -> {
            if (rig.loop.world().timers().order() == Order.HEAL) {
                throw new CancellationException();
            }
        };
        assertThatThrownBy(() -> rig.loop.orders().heal()).isInstanceOf(CancellationException.class);
        assertThat(rig.run(10).forced).isEmpty();
    }
}
