package dev.holdfast.vrrp.engine;

import static dev.holdfast.vrrp.engine.SpecBuilder.spec;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.vrrp.election.TransitionReason;
import dev.holdfast.vrrp.election.VirtualRouter;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.status.HandoverResult;
import dev.holdfast.vrrp.engine.status.HandoverResult.Outcome;
import dev.holdfast.vrrp.policy.EffectivePriority;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests handovers between engines in network namespaces, and checks the addresses that the kernel reports. */
@Tag("e2e")
@Timeout(120)
class HandoverOnHostsTest {
    private static final String VIP = "10.77.0.100";
    private static final Duration TENTH = Duration.ofMillis(100);
    private static final Duration SOON = Duration.ofSeconds(15);

    private TestNet net;
    private final RecordingListener first = new RecordingListener();
    private final RecordingListener second = new RecordingListener();
    private VrrpEngine one;
    private VrrpEngine two;

    @BeforeEach
    void startHosts() {
        TestNet.assumePossible();
        net = new TestNet(11, 12);
        one = net.engine(11, first);
        two = net.engine(12, second);
    }

    @AfterEach
    void stopHosts() {
        if (net != null) {
            one.close();
            two.close();
            net.close();
        }
    }

    private static SpecBuilder router(int priority) {
        return spec().priority(priority).v3(TENTH).excluded("10.77.0.101/24");
    }

    private static VrrpState state(VrrpEngine engine) {
        return engine.status().join().getFirst().state();
    }

    private static void awaitState(VrrpEngine engine, VrrpState state) {
        await().pollInterval(Duration.ofMillis(5))
                .untilAsserted(() -> assertThat(state(engine)).isEqualTo(state));
    }

    private void elect(SpecBuilder high, SpecBuilder low) {
        Engines.apply(one, List.of(high.build())).join();
        awaitState(one, VrrpState.MASTER);
        Engines.apply(two, List.of(low.build())).join();
        await().until(() -> two.status().join().getFirst().advertisementsReceived() > 0);
    }

    private static HandoverResult handOver(VrrpEngine engine) {
        return engine.handOver(Optional.of("VI_1")).join().getFirst();
    }

    @Test
    void namesAndFollowsLowerPrioritySuccessor() {
        elect(router(200), router(100));

        HandoverResult result = handOver(one);

        assertThat(result.outcome()).isEqualTo(Outcome.HANDED_OVER);
        assertThat(result.successor()).hasToString("Optional[10.77.0.12]");

        assertThat(net.hasAddress(11, VIP)).isFalse();
        assertThat(net.hasAddress(12, VIP)).isTrue();
        assertThat(first.transitions.getLast())
                .isEqualTo(new RecordingListener.Transition(
                        "VI_1",
                        VrrpState.MASTER,
                        VrrpState.BACKUP,
                        TransitionReason.HANDED_OVER,
                        "10.77.0.12 took over with priority 100"));
        // Wait for longer than a preemption would take.
        await().during(Duration.ofSeconds(1)).until(() -> state(one) == VrrpState.BACKUP);
        assertThat(first.errors).isEmpty();
        assertThat(first.conflicts).isEmpty();
        assertThat(second.conflicts).isEmpty();
    }

    @Test
    void unchangedReloadResumesPreemption() {
        elect(router(200), router(100));
        handOver(one);

        Engines.apply(one, List.of(router(200).build())).join();

        awaitState(one, VrrpState.MASTER);
        assertThat(first.transitions.getLast().reason()).isEqualTo(TransitionReason.PREEMPTED_LOWER_PRIORITY);
    }

    @Test
    void retakesRoleWhenSuccessorDies() {
        elect(router(200), router(100));
        handOver(one);

        net.cut(12, true);

        awaitState(one, VrrpState.MASTER);
        assertThat(first.transitions.getLast().reason()).isEqualTo(TransitionReason.MASTER_DOWN);
    }

    @Test
    void keepsAddressesWithoutSuccessor() {
        Engines.apply(one, List.of(router(200).build())).join();
        awaitState(one, VrrpState.MASTER);
        int before = first.transitions.size();

        CompletableFuture<List<HandoverResult>> ordered = one.handOver(Optional.empty());
        while (!ordered.isDone()) {
            assertThat(net.hasAddress(11, VIP)).isTrue();
            assertThat(state(one)).isEqualTo(VrrpState.MASTER);
        }

        assertThat(ordered.join()).singleElement().satisfies(result -> {
            assertThat(result.outcome()).isEqualTo(Outcome.NO_SUCCESSOR);
            assertThat(result.state()).isEqualTo(VrrpState.MASTER);
        });
        assertThat(first.transitions).hasSize(before);
        assertThat(first.errors).isEmpty();
        long advertisements = one.status().join().getFirst().advertisementsSent();
        await().until(() -> one.status().join().getFirst().advertisementsSent() > advertisements);
    }

    @Test
    void hasNothingToHandOverUnlessMaster() {
        elect(router(200), router(100));

        assertThat(handOver(two)).isEqualTo(HandoverResult.refused("VI_1", Outcome.NOT_MASTER, VrrpState.BACKUP));
        assertThat(two.handOver(Optional.empty()).join()).isEmpty();
        assertThatThrownBy(() -> two.handOver(Optional.of("VI_9")).join())
                .hasCauseInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("VI_9")
                .hasMessageContaining("VI_1");
    }

    @Test
    void keepsHostsOwnAddress() {
        net.on(11, "ip addr add " + VIP + "/24 dev eth0");
        Engines.apply(one, List.of(spec().priority(255).v3(TENTH).build())).join();
        awaitState(one, VrrpState.MASTER);

        assertThat(handOver(one).outcome()).isEqualTo(Outcome.OWN_ADDRESSES);
        assertThat(state(one)).isEqualTo(VrrpState.MASTER);
    }

    @Test
    void leavingMasterHoldsAddressesUntilSuccessorHasThem() {
        elect(router(200), router(100));

        CompletableFuture<Void> gone = one.leave(SOON);
        while (!gone.isDone()) {
            // The order matters: only check the successor after the old MASTER is seen without the VIP.
            assertThat(net.hasAddress(11, VIP) || net.hasAddress(12, VIP)).isTrue();
        }

        assertThat(net.hasAddress(11, VIP)).isFalse();
        assertThat(net.hasAddress(12, VIP)).isTrue();
        assertThat(first.transitions.getLast())
                .isEqualTo(new RecordingListener.Transition(
                        "VI_1",
                        VrrpState.MASTER,
                        VrrpState.INIT,
                        TransitionReason.STOPPED,
                        "10.77.0.12 took over with priority 100"));
    }

    @Test
    void leavingBackupReportsNoSuccessor() {
        Engines.apply(one, List.of(router(200).build())).join();
        Engines.apply(two, List.of(router(100).build())).join();
        awaitState(one, VrrpState.MASTER);
        awaitState(two, VrrpState.BACKUP);

        two.leave(SOON).join();

        assertThat(second.transitions.getLast().reason()).isEqualTo(TransitionReason.STOPPED);
        assertThat(second.transitions.getLast().detail()).isEmpty();
    }

    @Test
    void finishesLeavingWithoutSuccessor() {
        Engines.apply(one, List.of(router(200).build())).join();
        awaitState(one, VrrpState.MASTER);

        one.leave(SOON).join();

        assertThat(net.hasAddress(11, VIP)).isFalse();
        assertThat(first.transitions.getLast().detail()).isEqualTo("no other host took over");
    }

    @Test
    void leavesWithinTimeLimit() {
        // An owner becomes MASTER immediately. With this interval, it would wait 30 s for a successor.
        Engines.apply(
                        one,
                        List.of(spec().priority(255).v3(Duration.ofSeconds(30)).build()))
                .join();
        awaitState(one, VrrpState.MASTER);

        assertThat(one.leave(TENTH)).succeedsWithin(SOON);

        assertThat(net.hasAddress(11, VIP)).isFalse();
    }

    @Test
    void releasesImmediatelyOnFault() {
        Engines.apply(one, List.of(router(200).build())).join();
        awaitState(one, VrrpState.MASTER);
        CompletableFuture<List<HandoverResult>> ordered = one.handOver(Optional.of("VI_1"));

        one.track("VI_1", new EffectivePriority(200, List.of("out of order"))).join();

        assertThat(ordered.join().getFirst().outcome()).isEqualTo(Outcome.INTERRUPTED);
        assertThat(net.hasAddress(11, VIP)).isFalse();
        assertThat(state(one)).isEqualTo(VrrpState.FAULT);
    }

    @Test
    void handsOverIpv6Addresses() {
        net.enableIpv6(11, 12);
        elect(spec().priority(200).ipv6(TENTH), spec().priority(100).ipv6(TENTH));

        assertThat(handOver(one).outcome()).isEqualTo(Outcome.HANDED_OVER);
        // The VIP was released because of the successor's neighbor advertisement, and not because of the timeout.
        assertThat(first.enteredAt.get(VrrpState.BACKUP) - second.enteredAt.get(VrrpState.MASTER))
                .isLessThan(VirtualRouter.ANNOUNCEMENT_TIMEOUT_NANOS);
        assertThat(net.hasIpv6Address(11, "fd00:77::100")).isFalse();
        assertThat(net.hasIpv6Address(12, "fd00:77::100")).isTrue();
        await().during(Duration.ofSeconds(1)).until(() -> state(one) == VrrpState.BACKUP);
    }
}
