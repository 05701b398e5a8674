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
            default            | 1000 | 3  | 3000
            slow               | 5000 | 3  | 3000
            fast               | 150  | 9  | 3000
            Wi-Fi              | 1000 | 8  | 8000
            Wi-Fi among fast   | 150  | 54 | 8200
            """)
    void waitsLongerOnlyOnLossyLink(String timing, int interval, int missed, int routerMillis) {
        InstanceSpec template = InstanceSpec.builder("VI_1", "eth0", 51)
                .version(VrrpVersion.V3)
                .addresses(List.of(VipAddress.parse("10.0.0.70/24")))
                .advertisementInterval(Duration.ofMillis(interval))
                .downTimerAdvertisements(missed)
                .build();

        InstanceSpec router = ServiceRouters.of(List.of(template), List.of(new AllowedAddress("10.0.0.53", 52, 1)))
                .getFirst();

        assertThat(router.advertisementInterval()).as(timing).hasMillis(200);
        assertThat(router.downTimer()).hasMillis(routerMillis);
        assertThat(router.vipLifetime()).hasSeconds(4);
    }
}
