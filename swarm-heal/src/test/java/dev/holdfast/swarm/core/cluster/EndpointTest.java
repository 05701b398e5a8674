package dev.holdfast.swarm.core.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the parsing and formatting of {@link Endpoint}. */
class EndpointTest {
    private static final int DEFAULT_PORT = 7;

    @ParameterizedTest
    @CsvSource({
        "10.0.0.1:2377, 10.0.0.1, 2377",
        "10.0.0.1, 10.0.0.1, 7",
        "[fd00::1]:4000, fd00::1, 4000",
        "[fd00::1], fd00::1, 7",
        "fd00::1, fd00::1, 7",
        "manager.example:1, manager.example, 1"
    })
    void parsesHostAndOptionalPort(String text, String host, int port) {
        Endpoint expected = new Endpoint(host, port);
        assertThat(Endpoint.parse(text, DEFAULT_PORT)).contains(expected);
        assertThat(Endpoint.parse(expected.toString(), Endpoint.SWARM_PORT))
                .as("round trip")
                .contains(expected);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                " ",
                "0.0.0.0:2377",
                "[::]:2377",
                "10.0.0.1:",
                "10.0.0.1:x",
                "10.0.0.1:0",
                "a:70000",
                "[fd00::1"
            })
    void rejectsMalformedAndWildcardAddresses(String text) {
        assertThat(Endpoint.parse(text, 2377)).isEmpty();
    }
}
