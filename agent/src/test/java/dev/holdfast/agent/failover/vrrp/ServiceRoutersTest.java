package dev.holdfast.agent.failover.vrrp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.peer.AllowedAddress;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.wire.VrrpVersion;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServiceRoutersTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            default            | 1000 | 3  | 200  | 3
            slow               | 5000 | 3  | 200  | 3
            fast               | 150  | 9  | 200  | 3
            Wi-Fi              | 1000 | 8  | 1000 | 8
            Wi-Fi among fast   | 150  | 54 | 1000 | 9
            """)
    void waitsLongerOnlyOnLossyLink(String timing, int interval, int missed, int routerInterval, int routerSeconds) {
        InstanceSpec template = InstanceSpec.builder("VI_1", "eth0", 51)
                .version(VrrpVersion.V3)
                .addresses(List.of(VipAddress.parse("10.0.0.70/24")))
                .advertisementInterval(Duration.ofMillis(interval))
                .downTimerAdvertisements(missed)
                .build();

        InstanceSpec router = ServiceRouters.of(List.of(template), List.of(new AllowedAddress("10.0.0.53", 52, 1)))
                .getFirst();

        assertThat(router.advertisementInterval()).as(timing).hasMillis(routerInterval);
        assertThat(router.downTimer()).hasSeconds(routerSeconds);
        assertThat(router.vipLifetime()).hasSeconds(routerSeconds + 1);
    }
}
