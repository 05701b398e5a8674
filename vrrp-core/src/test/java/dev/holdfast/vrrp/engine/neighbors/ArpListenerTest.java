package dev.holdfast.vrrp.engine.neighbors;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ArpListenerTest {
    @Test
    void passesOnlyWatchedSenders() {
        // As tcpdump -dd prints it: { code, jt, jf, k }.
        assertThat(ArpListener.filter(new int[] {0x0A4D0064}))
                .containsExactly(0x0000001C_0000_0020L, 0x0A4D0064_0100_0015L, 0x00040000_0000_0006L, 0x06L);
        assertThat(ArpListener.filter(new int[0])).containsExactly(0x0000001C_0000_0020L, 0x06L);
    }

    @Test
    void keepsFilterWithinKernelLimit() {
        assertThat(ArpListener.filter(new int[2047])).hasSize(4096);
        assertThat(ArpListener.filter(new int[2048])).containsExactly(0x00040000_0000_0006L);
    }
}
