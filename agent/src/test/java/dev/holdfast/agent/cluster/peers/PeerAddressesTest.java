package dev.holdfast.agent.cluster.peers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.config.HoldfastConfig.PeersConfig;
import dev.holdfast.config.HoldfastConfig.SignAdvertisements;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests which addresses agent "a" connects to, and that only members count towards the cluster's size. */
class PeerAddressesTest {
    private static final Set<InetAddress> LOCAL_ADDRESSES = Set.of(ip("10.0.0.1"), ip("fd00::1"));

    private static InetAddress ip(String literal) {
        return InetAddress.ofLiteral(literal);
    }

    private static InetSocketAddress endpoint(String literal) {
        return new InetSocketAddress(ip(literal), PeersConfig.DEFAULT_PORT);
    }

    private static List<InetAddress> ips(String... literals) {
        return Arrays.stream(literals).map(PeerAddressesTest::ip).toList();
    }

    /** Computes the addresses for a cluster whose only other member, "b", exists if it has any addresses. */
    private static PeerAddresses peerAddresses(List<InetAddress> memberAddresses, List<InetAddress> swarmNodes) {
        PeersConfig config = new PeersConfig(endpoint("0.0.0.0"), List.of(), List.of(), SignAdvertisements.AUTO);
        MemberList list = MemberList.EMPTY;
        if (!memberAddresses.isEmpty()) {
            List<String> literals =
                    memberAddresses.stream().map(InetAddress::getHostAddress).toList();
            list = list.join("b", new Member.Details(literals, PeersConfig.DEFAULT_PORT, List.of(), 100, false));
        }
        return PeerAddresses.of(
                config, "a", list, swarmNodes, address -> LOCAL_ADDRESSES.contains(address.getAddress()));
    }

    @Test
    void connectsToDiscoveredHostWithoutCountingIt() {
        PeerAddresses addresses = peerAddresses(
                /* memberAddresses= */ ips("10.0.0.2"), /* swarmNodes= */ ips("10.0.0.2", "10.0.0.1", "10.0.0.4"));
        assertThat(addresses.clusterSize()).isEqualTo(2);
        assertThat(addresses.discoveredAddresses()).containsExactly(endpoint("10.0.0.4"));
        assertThat(addresses.allAddresses()).containsExactlyInAnyOrder(endpoint("10.0.0.2"), endpoint("10.0.0.4"));
    }

    @Test
    void countsMemberOnceAndConnectsToAllItsRoutableAddresses() {
        PeerAddresses addresses = peerAddresses(
                /* memberAddresses= */ ips("10.0.0.2", "fd00::2", "fe80::2"), /* swarmNodes= */ ips("10.0.0.9"));
        assertThat(addresses.clusterSize()).isEqualTo(2);
        assertThat(addresses.memberAddresses()).containsExactlyInAnyOrder(endpoint("10.0.0.2"), endpoint("fd00::2"));
    }

    @Test
    void countsOnlyItselfWithoutOtherMembers() {
        PeerAddresses addresses = peerAddresses(/* memberAddresses= */ List.of(), /* swarmNodes= */ ips("10.0.0.2"));
        assertThat(addresses.clusterSize()).isOne();
        assertThat(addresses.memberAddresses()).isEmpty();
        assertThat(addresses.allAddresses()).containsExactly(endpoint("10.0.0.2"));
    }
}
