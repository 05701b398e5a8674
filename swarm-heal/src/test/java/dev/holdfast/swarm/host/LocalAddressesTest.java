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
        LocalAddresses host = new FakeHost(Set.of(vip, leased), vip);
        assertThat(host.replacementFor(SwarmFixtures.ip("10.0.0.1"), Set.of(vip)))
                .contains(new LocalAddresses.Source("eth0", leased));
    }

    @Test
    void findsNoReplacementForPresentOrNatAddress() {
        InetAddress privateAddress = SwarmFixtures.ip("10.0.0.7");
        LocalAddresses host = new FakeHost(Set.of(privateAddress), privateAddress);
        assertThat(host.replacementFor(privateAddress)).isEmpty();
        // A public address that a privately addressed host lacks is probably its NAT address, and was never lost.
        assertThat(host.replacementFor(SwarmFixtures.ip("203.0.113.7"))).isEmpty();
        // In contrast, a missing private address has really been replaced.
        assertThat(host.replacementFor(SwarmFixtures.ip("192.168.1.7")))
                .contains(new LocalAddresses.Source("eth0", privateAddress));
    }

    /** A host that routes everything over eth0 with one source address. */
    private record FakeHost(Set<InetAddress> current, InetAddress source) implements LocalAddresses {
        @Override
        public Optional<Source> sourceFor(InetAddress target) {
            return Optional.of(new Source("eth0", source));
        }
    }
}
