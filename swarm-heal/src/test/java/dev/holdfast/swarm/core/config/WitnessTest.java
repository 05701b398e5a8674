package dev.holdfast.swarm.core.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the syntax of the items in {@code swarm.heal.witnesses}. */
class WitnessTest {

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
    void parsesAndFormatsWitness(String text) {
        assertThat(Witness.parse(text)).get().hasToString(text);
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
    void rejectsMalformedAndUnusableWitnesses(String text) {
        assertThat(Witness.parse(text)).isEmpty();
    }
}
