package dev.holdfast.vrrp.engine;

import static dev.holdfast.vrrp.engine.SpecBuilder.spec;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.EngineSpec;
import dev.holdfast.vrrp.engine.spec.LinkDelay;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests brief carrier losses and short network partitions. */
@Timeout(120)
class ShortOutagesTest extends TwoEngines {
    private void startWithDelays(SpecBuilder spec) {
        await().until(() -> first.links.contains("eth0 UP"));
        first.links.clear();
        LinkDelay delay = new LinkDelay(Duration.ofMinutes(1), Duration.ofSeconds(3));
        one.apply(new EngineSpec(List.of(spec.build()), List.of(), Duration.ZERO, Map.of("eth0", delay)), Set.of())
                .join();
    }

    @Test
    void keepsAddressInPlaceWhenPortForwardsLate() {
        Engines.apply(two, List.of(spec().v3(TENTH).build())).join();
        awaitState(two, VrrpState.MASTER);
        startWithDelays(spec().v3(TENTH).priority(150).noPreempt());
        net.on(11, "ip link set eth0 down");
        awaitState(one, VrrpState.FAULT);
        net.cut(12, true);
        net.on(11, "ip link set eth0 up");
        await().during(Duration.ofMillis(700))
                .until(() -> status(one).faults().contains("interface eth0 is waiting for its up delay"));
        net.cut(12, false);
        awaitState(one, VrrpState.BACKUP);
        assertThat(status(one).advertisementsSent()).isZero();
        assertThat(first.links).endsWith("eth0 COMING_UP", "eth0 UP");
    }

    @Test
    void ignoresCarrierLossShorterThanTwoAdvertisements() {
        startWithDelays(spec().v3(Duration.ofMillis(1500)).priority(255));
        net.carrier(11, false);
        await().until(() -> net.on(11, "ip link show eth0").contains("state DOWN"));
        net.carrier(11, true);
        await().until(() -> net.on(11, "ip link show eth0").contains("state UP"));
        assertThat(status(one).state()).isEqualTo(VrrpState.MASTER);
        assertThat(first.links).isEmpty();

        net.carrier(11, false);
        awaitState(one, VrrpState.FAULT);
        assertThat(first.links).containsExactly("eth0 NO_CARRIER");
    }

    @Test
    void notifiesSurvivingMasterAfterSplit() {
        Engines.apply(
                        one,
                        List.of(spec().v3(TENTH)
                                .priority(150)
                                .unicast("10.77.0.12")
                                .build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        net.cut(12, true);
        Engines.apply(two, List.of(spec().v3(TENTH).unicast("10.77.0.11").build()))
                .join();
        awaitState(two, VrrpState.MASTER);
        net.cut(12, false);
        awaitState(two, VrrpState.BACKUP);
        assertThat(first.rivalsGone)
                .as("not reported yet, because the other host's hook may still be running")
                .isEmpty();
        await().untilAsserted(() -> assertThat(first.rivalsGone).containsExactly("VI_1"));
        assertThat(second.rivalsGone).isEmpty();
    }
}
