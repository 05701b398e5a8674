package dev.holdfast.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.config.VrrpConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.vrrp.engine.spec.AnnounceSpec;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the {@code announce} section, which configures gratuitous ARP and IPv6 neighbor advertisements. */
class AnnounceReaderTest {
    private static final HoconLoader LOADER = new HoconLoader(Map.of(), () -> "this-host");

    private static VrrpConfig load(String instance) throws ConfigException {
        return LOADER.load("test.conf", """
                        holdfast.vrrp {
                          instances.VI_1 {
                            interface = eth0, virtual-router-id = 51, addresses = ["10.0.0.70/24"]
                            announce { %s }
                          }
                        }
                        """.formatted(instance)).config().vrrp();
    }

    private static AnnounceSpec announcements(String instance) throws ConfigException {
        return load(instance).specs().getFirst().announcements();
    }

    @Test
    void readsAllKeys() throws ConfigException {
        String allKeys = """
                repeat = 3, delay = 7s, lower-priority-repeat = 0, lower-priority-delay = 9s
                refresh = 1m, refresh-repeat = 2, arp-interval = 1ms, na-interval = 2ms
                """;
        assertThat(announcements(allKeys))
                .returns(3, AnnounceSpec::repeat)
                .returns(Duration.ofSeconds(7), AnnounceSpec::delay)
                .returns(Duration.ofMillis(100), AnnounceSpec::spacing)
                .returns(0, AnnounceSpec::lowerPriorityRepeat)
                .returns(Duration.ofSeconds(9), AnnounceSpec::lowerPriorityDelay)
                .returns(Duration.ofMinutes(1), AnnounceSpec::refresh)
                .returns(2, AnnounceSpec::refreshRepeat)
                .returns(Duration.ofMillis(1), AnnounceSpec::arpInterval)
                .returns(Duration.ofMillis(2), AnnounceSpec::naInterval);
        assertThat(announcements("")).isEqualTo(AnnounceSpec.DEFAULT);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            repeat = 0 | 1..1000
            lower-priority-repeat = -1 | 0..1000
            refresh = 2d | 0s..1d
            arp-interval = 11s | 0s..10s
            delay = 5 | a duration with a unit
            """)
    void reportsAcceptedRangeForInvalidValue(String setting, String accepted) {
        assertThatThrownBy(() -> load(setting)).hasMessageContaining(accepted);
    }
}
