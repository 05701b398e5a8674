package dev.holdfast.swarm.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.SwarmFixtures;
import java.net.InetAddress;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests how {@link LocalAddresses} finds the address that has replaced a former address of this host. */
class LocalAddressesTest {
    @Test
    void neverChoosesVipAsReplacement() {
        InetAddress vip = SwarmFixtures.ip("10.0.0.70");
        InetAddress leased = SwarmFixtures.ip("10.0.0.99");
        LocalAddresses host = new FakeAddresses(Set.of(vip, leased), Optional.of(vip));
        assertThat(host.replacementFor(SwarmFixtures.ip("10.0.0.1"), Set.of(vip)))
                .contains(new LocalAddresses.Source("eth0", leased));
    }

    @Test
    void findsNoReplacementForPresentOrNatAddress() {
        InetAddress privateAddress = SwarmFixtures.ip("10.0.0.7");
        LocalAddresses host = FakeAddresses.routedFrom(privateAddress);
        assertThat(host.replacementFor(privateAddress, Set.of())).isEmpty();
        // A public address that a privately addressed host lacks is probably its NAT address, and was never lost.
        assertThat(host.replacementFor(SwarmFixtures.ip("203.0.113.7"), Set.of()))
                .isEmpty();
        // In contrast, a missing private address has really been replaced.
        assertThat(host.replacementFor(SwarmFixtures.ip("192.168.1.7"), Set.of()))
                .contains(new LocalAddresses.Source("eth0", privateAddress));
    }
}
