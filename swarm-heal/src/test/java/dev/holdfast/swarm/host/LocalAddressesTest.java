package dev.holdfast.swarm.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.Swarms;
import java.net.InetAddress;
import java.util.Set;
import org.junit.jupiter.api.Test;

class LocalAddressesTest {
    @Test
    void aVirtualAddressDoesNotReplaceALostOne() {
        InetAddress vip = Swarms.ip("10.0.0.70");
        InetAddress leased = Swarms.ip("10.0.0.99");
        LocalAddresses host = new LocalAddresses() {
            @Override
            public Set<InetAddress> current() {
                return Set.of(vip, leased);
            }

            @Override
            public Source sourceFor(InetAddress other) {
                return new Source("eth0", vip);
            }
        };
        assertThat(host.replacementFor(Swarms.ip("10.0.0.1"), Set.of(vip)))
                .isEqualTo(new LocalAddresses.Source("eth0", leased));
    }

    @Test
    void anAddressThatIsTranslatedOnItsWayWasNeverHere() {
        InetAddress now = Swarms.ip("10.0.0.7");
        LocalAddresses here = new LocalAddresses() {
            @Override
            public Set<InetAddress> current() {
                return Set.of(now);
            }

            @Override
            public Source sourceFor(InetAddress other) {
                return new Source("eth0", now);
            }
        };
        assertThat(here.replacementFor(now)).isNull();
        assertThat(here.replacementFor(Swarms.ip("203.0.113.7"))).isNull();
        assertThat(here.replacementFor(Swarms.ip("192.168.1.7"))).isEqualTo(new LocalAddresses.Source("eth0", now));
    }
}
