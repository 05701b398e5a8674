package dev.holdfast.swarm.core.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class AddressTextTest {
    @Test
    void removesPrefixAndZone() {
        assertThat(AddressText.withoutPrefix("10.0.0.70/24")).isEqualTo("10.0.0.70");
        assertThat(AddressText.withoutPrefix("fd00::70")).isEqualTo("fd00::70");
        assertThat(AddressText.withoutZone("fe80::1%eth0")).isEqualTo("fe80::1");
    }

    @Test
    void splitsOnlyAnUnambiguousPort() {
        assertThat(AddressText.splitPort("a.example:80")).contains(new AddressText.HostAndPort("a.example", 80));
        assertThat(AddressText.splitPort("[fd00::1]:9652")).contains(new AddressText.HostAndPort("fd00::1", 9652));
        assertThat(AddressText.splitPort("fd00::1")).isEmpty();
        assertThat(AddressText.splitPort("10.0.0.1")).isEmpty();
    }
}
