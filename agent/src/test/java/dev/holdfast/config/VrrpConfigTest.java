package dev.holdfast.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.config.loader.HoconLoader;
import dev.holdfast.config.report.ConfigException;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests the extra startup delay on hosts with a high VRRP packet rate. It is 4 ms for each priority level below
 * 255, so that the host with the highest priority claims the addresses first.
 */
class VrrpConfigTest {
    /** Returns the startup delay of a host with 255 instances of the given priority and advertisement interval. */
    private static Duration startupDelay(int priority, int intervalMillis) throws ConfigException {
        String instances = IntStream.rangeClosed(1, 255)
                .mapToObj(id -> """
                        VI_%1$d {
                          interface = eth0, virtual-router-id = %1$d, addresses = [10.0.0.%1$d]
                          priority = %2$d, advert-interval = %3$dms
                        }
                        """.formatted(id, priority, intervalMillis))
                .collect(Collectors.joining());
        return new HoconLoader(Map.of(), () -> "this-host")
                .load("test.conf", "holdfast.vrrp { version = 3, instances {\n" + instances + "} }")
                .config()
                .vrrp()
                .engineSpec()
                .startupDelay();
    }

    @Test
    void delaysLowerPrioritiesOnlyAtHighPacketRates() throws ConfigException {
        assertThat(startupDelay(255, 10)).isZero();
        assertThat(startupDelay(200, 10)).isEqualTo(Duration.ofMillis(220));
        assertThat(startupDelay(100, 10)).isEqualTo(Duration.ofMillis(620));
        assertThat(startupDelay(100, 100)).isEqualTo(Duration.ofMillis(620));
        assertThat(startupDelay(100, 4000)).isZero();
    }
}
