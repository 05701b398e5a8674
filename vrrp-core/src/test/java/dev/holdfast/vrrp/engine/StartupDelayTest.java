package dev.holdfast.vrrp.engine;

import static dev.holdfast.vrrp.engine.SpecBuilder.spec;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.EngineSpec;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the startup delay, during which instances only listen. */
@Timeout(60)
class StartupDelayTest extends TwoEngines {
    private static EngineSpec delayed(Duration delay, InstanceSpec... instances) {
        return new EngineSpec(List.of(instances), List.of(), delay, Map.of());
    }

    @Test
    void ownerOnlyListensAndReportsEndOfDelay() {
        Engines.apply(two, List.of(spec().v3(TENTH).build())).join();
        awaitState(two, VrrpState.MASTER);
        Duration delay = Duration.ofHours(1);
        Instant start = Instant.now();

        one.apply(delayed(delay, spec().priority(255).v3(TENTH).build()), Set.of())
                .join();

        assertThat(one.engineStatus().join().startsAt().orElseThrow())
                .isBetween(
                        start.plus(delay).minusMillis(100),
                        Instant.now().plus(delay).plusMillis(100));
        await().untilAsserted(() -> assertThat(status(one).masterAddress()).hasToString("Optional[10.77.0.12]"));
        assertThat(status(one).state()).isEqualTo(VrrpState.INIT);
        assertThat(status(one).advertisementsSent()).isZero();
    }

    @Test
    void startsAfterDelay() {
        long start = System.nanoTime();
        one.apply(delayed(Duration.ofSeconds(1), spec().priority(255).v3(TENTH).build()), Set.of())
                .join();
        awaitState(one, VrrpState.MASTER);
        assertThat(first.enteredAt.get(VrrpState.MASTER) - start)
                .isGreaterThan(Duration.ofMillis(900).toNanos());
        assertThat(one.engineStatus().join().startsAt()).isEmpty();
    }

    @Test
    void reloadEndsDelayAndLaterInstancesStartImmediately() {
        InstanceSpec owner = spec().priority(255).v3(TENTH).build();
        one.apply(delayed(Duration.ofHours(1), owner), Set.of()).join();
        assertThat(status(one).state()).isEqualTo(VrrpState.INIT);
        one.apply(delayed(Duration.ZERO, owner), Set.of()).join();
        assertThat(status(one).state()).isEqualTo(VrrpState.MASTER);

        InstanceSpec later =
                spec().name("b").vrid(52).addresses("10.77.0.101").priority(255).build();
        one.apply(delayed(Duration.ofHours(1), owner, later), Set.of()).join();
        assertThat(one.status().join())
                .allSatisfy(status -> assertThat(status.state()).isEqualTo(VrrpState.MASTER));
    }
}
