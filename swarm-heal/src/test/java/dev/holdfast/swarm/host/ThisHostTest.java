package dev.holdfast.swarm.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.Swarms;
import org.junit.jupiter.api.Test;

class ThisHostTest {

    @Test
    void thisHostSaysWhenItBooted() {
        assertThat(HostUptime.ofThisHost().sinceBoot()).isPositive();
    }

    @Test
    void thisHostsAddressesContainLoopback() {
        assertThat(LocalAddresses.ofThisHost().current()).contains(Swarms.ip("127.0.0.1"));
    }
}
