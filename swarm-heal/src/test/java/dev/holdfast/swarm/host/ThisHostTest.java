package dev.holdfast.swarm.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.Swarms;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ThisHostTest {

    @ParameterizedTest
    @CsvSource({"3501.25 6800.11, 3501250", "0.00 0.00, 0", "12.5, 12500", "'', 0", "-1 2, 0", "NaN 1, 0", "x y, 0"})
    void theTimeSinceTheBootIsRead(String text, long millis) {
        assertThat(HostUptime.parse(text)).isEqualTo(Duration.ofMillis(millis));
    }

    @Test
    void thisHostSaysWhenItBooted() {
        assertThat(HostUptime.ofThisHost().sinceBoot()).isPositive();
    }

    @Test
    void thisHostsAddressesContainLoopback() {
        assertThat(LocalAddresses.ofThisHost().current()).contains(Swarms.ip("127.0.0.1"));
    }
}
