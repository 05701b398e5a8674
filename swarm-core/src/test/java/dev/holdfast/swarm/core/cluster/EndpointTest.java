package dev.holdfast.swarm.core.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class EndpointTest {

    @ParameterizedTest
    @CsvSource({
        "10.0.0.1:2377, 10.0.0.1, 2377",
        "10.0.0.1, 10.0.0.1, 7",
        "[fd00::1]:4000, fd00::1, 4000",
        "[fd00::1], fd00::1, 7",
        "fd00::1, fd00::1, 7",
        "manager.example:1, manager.example, 1"
    })
    void anAddressIsRead(String text, String host, int port) {
        assertThat(Endpoint.parse(text, 7)).isEqualTo(new Endpoint(host, port));
        assertThat(Endpoint.parse(String.valueOf(Endpoint.parse(text, 7)), 9)).isEqualTo(new Endpoint(host, port));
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
    void whatIsNoAddressIsNone(String text) {
        assertThat(Endpoint.parse(text, 2377)).isNull();
    }
}
