package dev.holdfast.swarm.probe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.Swarms;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.probe.WitnessProbe.NetworkWitnessProbe;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Set;
import org.junit.jupiter.api.Test;

class WitnessProbeTest {

    @Test
    void thisHostIsNoWitness() {
        WitnessProbe probe = new NetworkWitnessProbe(() -> Set.of(Swarms.ip("10.0.0.1")), (address, timeout) -> true);
        assertThat(probe.ask(new Witness.Host(Swarms.ip("10.0.0.1")), null).outcome())
                .isEqualTo(Witness.Outcome.SELF);
        assertThat(probe.ask(new Witness.Tcp(new Endpoint("127.0.0.1", 1)), null)
                        .outcome())
                .isEqualTo(Witness.Outcome.SELF);
        assertThat(probe.ask(new Witness.Host(Swarms.ip("10.0.0.2")), null))
                .isEqualTo(new Witness.Answer(
                        new Witness.Host(Swarms.ip("10.0.0.2")),
                        Witness.Outcome.ANSWERED,
                        "10.0.0.2 answered ARP",
                        Swarms.ip("10.0.0.2")));
    }

    @Test
    void aNameForThisHostIsNoWitnessEither() throws Exception {
        try (ServerSocket service = new ServerSocket(0, 1, InetAddress.getByName("localhost"))) {
            Witness witness = new Witness.Tcp(new Endpoint("localhost", service.getLocalPort()));
            assertThat(new NetworkWitnessProbe(Set::of, (_, _) -> true)
                            .ask(witness, null)
                            .outcome())
                    .isEqualTo(Witness.Outcome.SELF);
        }
    }

    /** Loopback and another address of this machine: two interfaces, of which one says nothing of the other. */
    @Test
    void aWitnessProvesSomethingAboutItsOwnNetworkAlone() {
        assertThat(NetworkWitnessProbe.leadsTo(Swarms.ip("127.0.0.2"), Swarms.ip("127.0.0.1")))
                .isTrue();
        assertThat(NetworkWitnessProbe.leadsTo(Swarms.ip("127.0.0.2"), Swarms.ip("192.0.2.1")))
                .isFalse();
        WitnessProbe probe = new NetworkWitnessProbe(Set::of, (address, timeout) -> true);
        assertThat(probe.ask(new Witness.Host(Swarms.ip("240.0.0.1")), Swarms.ip("127.0.0.1"))
                        .outcome())
                .isEqualTo(Witness.Outcome.ELSEWHERE);
    }

    @Test
    void aSilentAddressIsSilent() {
        // Class E (RFC 1112): no host has such an address.
        WitnessProbe probe = new NetworkWitnessProbe(Set::of, (_, _) -> false);
        assertThat(probe.ask(new Witness.Host(Swarms.ip("240.0.0.1")), null).outcome())
                .isEqualTo(Witness.Outcome.SILENT);
    }
}
