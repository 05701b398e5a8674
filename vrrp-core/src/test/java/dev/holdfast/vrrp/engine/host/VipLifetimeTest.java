package dev.holdfast.vrrp.engine.host;

import static dev.holdfast.vrrp.engine.SpecBuilder.spec;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import java.time.Duration;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class VipLifetimeTest {
    private static final long MILLISECOND = 1_000_000;

    /** NTPsec only scans the interfaces after a pause of more than a second. */
    @Test
    void leavesPausesBetweenRenewalsOfAllInstancesAtAnyAdvertisementInterval() {
        NavigableSet<Long> renewals = new TreeSet<>();
        for (long interval : new long[] {10, 100, 270, 300, 500, 800, 1000, 3000}) {
            InstanceSpec spec = spec().v3(Duration.ofMillis(interval)).build();
            VipLifetime lifetime = new VipLifetime();
            // Each instance becomes MASTER at a different time, and each renewal is slightly late.
            for (long now = interval * MILLISECOND; now < 60_000 * MILLISECOND; now = lifetime.renewAtNanos() + 5) {
                lifetime.renewed(now, spec);
                assertThat(lifetime.renewAtNanos()).isGreaterThan(now);
                assertThat(lifetime.hasExpired(lifetime.renewAtNanos() + 600 * MILLISECOND, spec))
                        .isFalse();
                renewals.add(lifetime.renewAtNanos());
            }
        }
        assertThat(renewals)
                .allSatisfy(at -> assertThat(renewals.subSet(at + 1, at + 1300 * MILLISECOND))
                        .isEmpty());
    }
}
