package dev.holdfast.swarm.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.SwarmFixtures;
import org.junit.jupiter.api.Test;

/** Smoke tests of {@link HostUptime} and {@link LocalAddresses} against the machine that runs the tests. */
class ThisHostTest {

    @Test
    void readsPositiveUptime() {
        assertThat(HostUptime.ofThisHost().sinceBoot()).isPositive();
    }

    @Test
    void listsLoopbackAddress() {
        assertThat(LocalAddresses.ofThisHost().current()).contains(SwarmFixtures.ip("127.0.0.1"));
    }
}
