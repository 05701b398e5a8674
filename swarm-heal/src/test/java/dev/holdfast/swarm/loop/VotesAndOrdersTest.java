package dev.holdfast.swarm.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.swarm.MemoryFiles;
import dev.holdfast.swarm.Swarms;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.gate.OwnReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.promise.PromiseState;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Order;
import dev.holdfast.swarm.core.world.Votes;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.promise.PromiseStore;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CancellationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Promises and orders in the real loop. Agent b runs on a worker, and a third agent is lost. */
class VotesAndOrdersTest implements Peers {
    private final Rig rig = new Rig(new MemoryFiles());
    private final PromiseStore other = new PromiseStore(new MemoryFiles(), rig.clock);
    private boolean answers = true;
    private int votes;
    private Runnable onVote = () -> {};

    @Override
    public Hosts hosts() {
        return new Hosts(
                false,
                3,
                List.of(Hosts.Host.of(OwnReport.withoutSwarm("b", false), rig.clock.moment())),
                Set.of("b"),
                Map.of());
    }

    @Override
    public PeerReply ask(String agent, PeerRequest request, Duration within) {
        if (request instanceof PeerRequest.Promise) {
            votes++;
            onVote.run();
        }
        return switch (request) {
            case PeerRequest.Promise promise
            when answers ->
                other.answer(
                        "a",
                        promise,
                        new PromiseState.LocalSwarmView(SwarmState.WORKER, "w", "", StateVersion.NONE),
                        3);
            case PeerRequest.Release release when answers -> other.release("a", release);
            default -> new PeerReply.NoAnswer("");
        };
    }

    private Rig under(HealMode policy) {
        rig.peers = this;
        rig.restart().loop.tell(new Observation.PolicySet(policy));
        return rig;
    }

    private boolean isPromised() {
        List<Votes.Promises> told = new ArrayList<>();
        other.publish(told::add);
        return told.getFirst().holder() != null;
    }

    private long epochOnDisk() {
        return new PromiseStore(rig.folder, rig.clock).called().epoch();
    }

    @Test
    void aMajorityPromisesAndTheEpochIsOnDiskBeforeTheCall() {
        var works = rig.onForce;
        List<Long> epochs = new ArrayList<>();
        rig.onForce = request -> {
            epochs.add(epochOnDisk());
            return works.apply(request);
        };
        under(HealMode.QUORUM).loseLeader().run(60);
        assertThat(epochs).containsExactly(1L);
        assertThat(isPromised()).isTrue();
        assertThat(rig.loop.world().memory().copy().version().epoch()).isOne();
    }

    @Test
    void aDenialIsThePlanAndIsToldOnce() {
        answers = false;
        under(HealMode.QUORUM).loseLeader().run(330);
        assertThat(rig.forced).isEmpty();
        assertThat(rig.plan().reason()).isEqualTo(Reason.NO_MAJORITY);
        assertThat(rig.heard).containsOnlyOnce("refuse no-majority");
        assertThat(votes).isBetween(25, 100);
        answers = true;
        assertThat(rig.run(15).forced).hasSize(1);
    }

    @Test
    void anUnusedPromiseIsGivenBack() {
        onVote = () -> rig.master(false);
        under(HealMode.QUORUM).loseLeader().run(60);
        assertThat(votes).isOne();
        assertThat(rig.forced).isEmpty();
        assertThat(isPromised()).isFalse();
    }

    @Test
    void theWorldIsJudgedAgainAfterTheEpochIsWritten() {
        StateFolder files = rig.folder;
        rig.folder = (StateFolder) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {StateFolder.class}, (_, method, arguments) -> {
                    Object result = method.invoke(files, arguments);
                    if (new PromiseStore(files, rig.clock).called().epoch() > 0) {
                        rig.master(false);
                    }
                    return result;
                });
        under(HealMode.QUORUM).loseLeader().run(60);
        assertThat(rig.plan().reason()).isEqualTo(Reason.NOT_MASTER);
        assertThat(rig.forced).isEmpty();
        assertThat(epochOnDisk()).isZero();
        assertThat(isPromised()).isFalse();
    }

    @Test
    void aPromiseToAnotherAgentKeepsThisOneFromForcing() {
        under(HealMode.QUORUM).loseLeader().run(5);
        assertThat(rig.loop.answer(
                        "b", new PeerRequest.Promise("b", 1, 0, "m2", Swarms.CLUSTER.id(), new StateVersion(0, 10), 3)))
                .isInstanceOf(PeerReply.Promised.class);
        assertThat(rig.run(300).forced).isEmpty();
        assertThat(rig.plan().reason()).isEqualTo(Reason.PROMISE_OUTSTANDING);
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
