package dev.holdfast.swarm.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SwarmConfigTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "gateway",
                "10.0.0.1",
                "fd00:0:0:0:0:0:0:1",
                "tcp:10.0.0.1:53",
                "tcp:[fd00::1]:53",
                "tcp:dns.example:53"
            })
    void aWitnessIsReadAndWrittenBack(String text) {
        assertThat(Witness.parse(text)).hasToString(text);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "dns.example",
                "127.0.0.1",
                "0.0.0.0",
                "224.0.0.18",
                "tcp:10.0.0.1",
                "tcp:",
                "udp:10.0.0.1:53"
            })
    void whatIsNoWitnessIsNone(String text) {
        assertThat(Witness.parse(text)).isNull();
    }

    @ParameterizedTest
    @CsvSource({"observe, OBSERVE", "Guarded, GUARDED", "' eager ', EAGER", "quorum, QUORUM"})
    void aPolicyIsRead(String text, HealMode mode) {
        assertThat(HealMode.parse(text)).isEqualTo(mode);
        assertThat(HealMode.parse("brave")).isNull();
    }

    @Test
    void dockerHostComesFromTheConfigurationThenTheEnvironment() {
        Map<String, String> environment = Map.of("DOCKER_HOST", "tcp://10.0.0.9:2375");
        assertThat(SwarmConfig.dockerHost("unix:///x.sock", environment)).isEqualTo(URI.create("unix:///x.sock"));
        assertThat(SwarmConfig.dockerHost(null, environment)).isEqualTo(URI.create("tcp://10.0.0.9:2375"));
        assertThat(SwarmConfig.dockerHost("", Map.of())).isEqualTo(SwarmConfig.DEFAULT_DOCKER_HOST);
        assertThatIllegalArgumentException()
                .isThrownBy(
                        () -> new SwarmConfig(true, URI.create("ssh://host"), null, HealConfig.defaults(), Set.of()))
                .withMessageContaining("unix:///PATH or tcp://HOST:PORT");
    }

    @Test
    void valuesOutOfRangeAreRefusedByName() {
        Duration one = Duration.ofSeconds(1);
        record Bad(
                Duration hold,
                Duration min,
                Duration max,
                int attempts,
                Duration cooldown,
                Duration grace,
                Duration patience,
                String key) {}
        for (Bad bad : List.of(
                new Bad(Duration.ZERO, one, one, 1, one, one, one, "hold"),
                new Bad(one, Duration.ZERO, one, 1, one, one, one, "backoff.min"),
                new Bad(one, one, Duration.ofMillis(1), 1, one, one, one, "backoff.max"),
                new Bad(one, one, one, 0, one, one, one, "max-attempts"),
                new Bad(one, one, one, 1, Duration.ofSeconds(-1), one, one, "cooldown"),
                new Bad(one, one, one, 1, one, Duration.ofSeconds(-1), one, "boot-grace"),
                new Bad(one, one, one, 1, one, one, Duration.ofSeconds(-1), "patience"))) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> new HealConfig(
                            HealMode.GUARDED,
                            bad.hold,
                            List.of(),
                            bad.min,
                            bad.max,
                            bad.attempts,
                            bad.cooldown,
                            bad.grace,
                            bad.patience,
                            List.of()))
                    .withMessageStartingWith(bad.key);
        }
    }
}
