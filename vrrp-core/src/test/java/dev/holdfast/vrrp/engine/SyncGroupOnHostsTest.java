package dev.holdfast.vrrp.engine;

import static dev.holdfast.vrrp.engine.SpecBuilder.spec;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import dev.holdfast.vrrp.election.TransitionReason;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.EngineSpec;
import dev.holdfast.vrrp.engine.spec.EngineSpec.GroupSpec;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.status.HandoverResult;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a sync group of two instances on two links, on hosts in network namespaces. */
@Timeout(120)
class SyncGroupOnHostsTest extends TwoEngines {
    private static final String OUTER = "10.77.0.100";
    private static final String INNER = "10.78.0.100";

    @Override
    void prepare(TestNet hosts) {
        hosts.addSecondLink(11, 12);
    }

    private static SpecBuilder outer(int priority) {
        return spec().name("outer").priority(priority).v3(TENTH);
    }

    private static SpecBuilder inner(int priority) {
        return outer(priority).name("inner").on("eth1").addresses("10.78.0.100/24");
    }

    private static SpecBuilder third(int priority) {
        return outer(priority).name("third").vrid(53).addresses("10.77.0.103/24");
    }

    private static EngineSpec grouped(SpecBuilder... members) {
        List<InstanceSpec> instances =
                Stream.of(members).map(SpecBuilder::build).toList();
        GroupSpec group =
                new GroupSpec("G1", instances.stream().map(InstanceSpec::name).toList());
        return new EngineSpec(instances, List.of(group), Duration.ZERO, Map.of());
    }

    private void electFirst() {
        one.apply(grouped(outer(200), inner(200)), Set.of()).join();
        awaitState(one, VrrpState.MASTER);
        two.apply(grouped(outer(100), inner(100)), Set.of()).join();
        awaitState(two, VrrpState.BACKUP);
    }

    private static VrrpState groupState(VrrpEngine engine) {
        return engine.engineStatus().join().groups().getFirst().state();
    }

    private boolean holdsBoth(int host) {
        return net.hasAddress(host, OUTER) && net.hasAddress(host, INNER);
    }

    private boolean holdsNone(int host) {
        return !net.hasAddress(host, OUTER) && !net.hasAddress(host, INNER);
    }

    @Test
    void movesBothAddressesOnLinkFailureAndBackOnRepair() {
        electFirst();
        assertThat(holdsBoth(11)).isTrue();
        assertThat(groupState(one)).isEqualTo(VrrpState.MASTER);
        assertThat(groupState(two)).isEqualTo(VrrpState.BACKUP);

        net.secondCarrier(11, false);
        awaitState(one, VrrpState.FAULT);
        awaitState(two, VrrpState.MASTER);
        assertThat(holdsNone(11)).isTrue();
        assertThat(holdsBoth(12)).isTrue();
        assertThat(first.transitions)
                .filteredOn(transition -> transition.to() == VrrpState.FAULT)
                .extracting(RecordingListener.Transition::instance, RecordingListener.Transition::reason)
                .containsExactly(
                        tuple("inner", TransitionReason.INTERFACE_DOWN), tuple("outer", TransitionReason.SYNC_GROUP));
        String why = "sync group member (inner) interface eth1 has no carrier";
        assertThat(first.transitions).anyMatch(transition -> transition.detail().equals(why));
        assertThat(one.status().join())
                .filteredOn(status -> status.spec().name().equals("outer"))
                .singleElement()
                .satisfies(status -> assertThat(status.faults()).containsExactly(why));

        net.secondCarrier(11, true);
        awaitState(one, VrrpState.MASTER);
        awaitState(two, VrrpState.BACKUP);
        assertThat(holdsBoth(11)).isTrue();
        assertThat(holdsNone(12)).isTrue();
        await().untilAsserted(() -> assertThat(first.groups)
                .containsExactly("G1 BACKUP", "G1 MASTER", "G1 FAULT", "G1 BACKUP", "G1 MASTER"));
        assertThat(second.groups).containsExactly("G1 BACKUP", "G1 MASTER", "G1 BACKUP");
        assertThat(first.errors).isEmpty();
    }

    @Test
    void keepsGroupTogetherOnSilentCutOfOneLink() {
        electFirst();
        net.cutSecond(11, true);
        // On its own, host 12's inner instance would take over in this time, but the outer one still hears the MASTER.
        await().pollDelay(Duration.ofSeconds(1)).until(() -> true);
        assertThat(holdsNone(12)).isTrue();
        assertThat(holdsBoth(11)).isTrue();
        net.cut(11, true);
        awaitState(two, VrrpState.MASTER);
        assertThat(holdsBoth(12)).isTrue();
        net.cut(11, false);
        net.cutSecond(11, false);
        awaitState(two, VrrpState.BACKUP);
        assertThat(holdsNone(12)).isTrue();
        assertThat(holdsBoth(11)).isTrue();
    }

    @Test
    void plannedStopNotifiesEachInstanceAndGroupOnce() {
        electFirst();
        one.stop().join();
        awaitState(two, VrrpState.MASTER);
        assertThat(holdsBoth(12)).isTrue();
        assertThat(first.transitions)
                .extracting(RecordingListener.Transition::to)
                .endsWith(VrrpState.MASTER, VrrpState.MASTER, VrrpState.INIT, VrrpState.INIT);
        assertThat(first.groups).containsExactly("G1 BACKUP", "G1 MASTER", "G1 INIT");
    }

    @Test
    void handsOverWholeGroupWithOneMember() {
        electFirst();
        List<HandoverResult> results = one.handOver(Optional.of("inner")).join();
        assertThat(results)
                .extracting(HandoverResult::instance, HandoverResult::outcome)
                .containsExactly(
                        tuple("outer", HandoverResult.Outcome.HANDED_OVER),
                        tuple("inner", HandoverResult.Outcome.HANDED_OVER));
        assertThat(holdsNone(11)).isTrue();
        assertThat(holdsBoth(12)).isTrue();
        assertThat(groupState(two)).isEqualTo(VrrpState.MASTER);
        // Wait for longer than a preemption would take.
        await().during(Duration.ofSeconds(1)).until(() -> groupState(one) == VrrpState.BACKUP);
        assertThat(first.groups).containsExactly("G1 BACKUP", "G1 MASTER", "G1 BACKUP");
    }

    @Test
    void handsOverMemberWithoutSuccessorWithItsGroup() {
        electFirst();
        // The successor cannot be heard on the second link, but that link's VIP must still move with the group.
        net.cutSecond(12, true);
        assertThat(one.handOver(Optional.of("outer")).join())
                .extracting(HandoverResult::outcome)
                .containsExactly(HandoverResult.Outcome.HANDED_OVER, HandoverResult.Outcome.INTERRUPTED);
        assertThat(holdsNone(11)).isTrue();
        assertThat(holdsBoth(12)).isTrue();
        net.cutSecond(12, false);
        awaitState(one, VrrpState.BACKUP);
        assertThat(holdsNone(11)).isTrue();
    }

    @Test
    void reloadAddsAndRemovesMemberWithoutMovingOthers() {
        electFirst();
        int before = first.transitions.size();

        one.apply(grouped(outer(200), inner(200), third(200)), Set.of()).join();
        two.apply(grouped(outer(100), inner(100), third(100)), Set.of()).join();
        await().until(() -> net.hasAddress(11, "10.77.0.103"));
        assertThat(holdsBoth(11)).isTrue();
        assertThat(first.transitions.subList(before, first.transitions.size()))
                .extracting(RecordingListener.Transition::instance)
                .containsOnly("third");

        int grown = first.transitions.size();
        one.apply(grouped(outer(200), inner(200)), Set.of()).join();
        assertThat(net.hasAddress(11, "10.77.0.103")).isFalse();
        assertThat(holdsBoth(11)).isTrue();
        assertThat(first.transitions.subList(grown, first.transitions.size()))
                .extracting(RecordingListener.Transition::instance)
                .containsOnly("third");
        assertThat(groupState(one)).isEqualTo(VrrpState.MASTER);

        // The original members still move together.
        two.apply(grouped(outer(100), inner(100)), Set.of()).join();
        net.secondCarrier(11, false);
        awaitState(two, VrrpState.MASTER);
        await().until(() -> holdsNone(11));
    }

    @Test
    void healthyMemberResumesWhenReloadDissolvesFaultyGroup() {
        electFirst();
        net.secondCarrier(11, false);
        awaitState(one, VrrpState.FAULT);
        Engines.apply(one, List.of(outer(200).build(), inner(200).build())).join();
        await().until(() -> one.status().join().getFirst().state() == VrrpState.MASTER);
        assertThat(one.status().join().getLast().state()).isEqualTo(VrrpState.FAULT);
        assertThat(first.groups.getLast()).isEqualTo("G1 INIT");
        assertThat(one.engineStatus().join().groups()).isEmpty();
    }

    @Test
    void keepsAddressesWhenReloadGroupsMasters() {
        Engines.apply(one, List.of(outer(200).build(), inner(200).build())).join();
        awaitState(one, VrrpState.MASTER);
        int before = first.transitions.size();
        one.apply(grouped(outer(200), inner(200)), Set.of()).join();
        assertThat(first.transitions).hasSize(before);
        assertThat(holdsBoth(11)).isTrue();
        assertThat(first.groups).containsExactly("G1 MASTER");
    }
}
