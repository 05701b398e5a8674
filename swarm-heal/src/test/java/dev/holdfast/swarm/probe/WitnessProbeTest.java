package dev.holdfast.swarm.probe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.SwarmFixtures;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.host.FakeAddresses;
import dev.holdfast.swarm.probe.WitnessProbe.NetworkWitnessProbe;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link NetworkWitnessProbe}, which checks this host's connectivity by probing an outside host (a
 * witness). A response does not count if it comes from this host ({@code SELF}), or over another interface than
 * that of the node's Swarm address ({@code ELSEWHERE}). Each probe is created with this host's addresses and a
 * fake ARP check.
 */
class WitnessProbeTest {
    private static final FakeAddresses NO_ADDRESSES = FakeAddresses.withoutRoutes(Set.of());
    private static final Optional<InetAddress> NO_SWARM_ADDRESS = Optional.empty();

    @Test
    void acceptsNeighborButNotOwnAddressAsWitness() {
        WitnessProbe probe = new NetworkWitnessProbe(
                FakeAddresses.withoutRoutes(Set.of(SwarmFixtures.ip("10.0.0.1"))), WitnessProbeTest::arpSucceeds);
        assertThat(probe.probe(new Witness.Host(SwarmFixtures.ip("10.0.0.1")), NO_SWARM_ADDRESS)
                        .outcome())
                .isEqualTo(Witness.Outcome.SELF);
        assertThat(probe.probe(new Witness.Tcp(new Endpoint("127.0.0.1", 1)), NO_SWARM_ADDRESS)
                        .outcome())
                .isEqualTo(Witness.Outcome.SELF);
        assertThat(probe.probe(new Witness.Host(SwarmFixtures.ip("10.0.0.2")), NO_SWARM_ADDRESS))
                .isEqualTo(new Witness.ProbeResult(
                        new Witness.Host(SwarmFixtures.ip("10.0.0.2")),
                        Witness.Outcome.ANSWERED,
                        "10.0.0.2 responded to ARP",
                        Optional.of(SwarmFixtures.ip("10.0.0.2"))));
    }

    @Test
    void rejectsNameThatResolvesToThisHost() throws Exception {
        try (ServerSocket service = new ServerSocket(0, 1, InetAddress.getByName("localhost"))) {
            Witness witness = new Witness.Tcp(new Endpoint("localhost", service.getLocalPort()));
            assertThat(new NetworkWitnessProbe(NO_ADDRESSES, WitnessProbeTest::arpSucceeds)
                            .probe(witness, NO_SWARM_ADDRESS)
                            .outcome())
                    .isEqualTo(Witness.Outcome.SELF);
        }
    }

    /** The Swarm's address is on loopback here, and the witness is not routed over that interface. */
    @Test
    void rejectsWitnessOutsideSwarmInterface() {
        assertThat(NetworkWitnessProbe.isRoutedVia(SwarmFixtures.ip("127.0.0.2"), SwarmFixtures.ip("127.0.0.1")))
                .isTrue();
        assertThat(NetworkWitnessProbe.isRoutedVia(SwarmFixtures.ip("127.0.0.2"), SwarmFixtures.ip("192.0.2.1")))
                .isFalse();
        WitnessProbe probe = new NetworkWitnessProbe(NO_ADDRESSES, WitnessProbeTest::arpSucceeds);
        assertThat(probe.probe(
                                new Witness.Host(SwarmFixtures.ip("240.0.0.1")),
                                Optional.of(SwarmFixtures.ip("127.0.0.1")))
                        .outcome())
                .isEqualTo(Witness.Outcome.ELSEWHERE);
    }

    @Test
    void reportsUnreachableWitness() {
        // The kernel refuses to probe the broadcast address, so no packet leaves this machine.
        WitnessProbe probe = new NetworkWitnessProbe(NO_ADDRESSES, WitnessProbeTest::arpFails);
        assertThat(probe.probe(new Witness.Host(SwarmFixtures.ip("255.255.255.255")), NO_SWARM_ADDRESS)
                        .outcome())
                .isEqualTo(Witness.Outcome.SILENT);
    }

    private static boolean arpSucceeds(InetAddress unusedHost, Duration unusedTimeout) {
        return true;
    }

    private static boolean arpFails(InetAddress unusedHost, Duration unusedTimeout) {
        return false;
    }
}
