package dev.holdfast.agent.peers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.config.HoldfastConfig.PeersConfig;
import dev.holdfast.agent.config.HoldfastConfig.SignAdverts;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** How many agents there are must come out the same everywhere, and never too small. */
class ConfiguredPeersTest {
    private static final Set<InetAddress> SELF = Set.of(ip("10.0.0.1"), ip("fd00::1"));

    private static InetAddress ip(String literal) {
        return InetAddress.ofLiteral(literal);
    }

    private static InetSocketAddress at(String literal) {
        return new InetSocketAddress(ip(literal), PeersConfig.PORT);
    }

    private static List<InetAddress> ips(String... literals) {
        return Arrays.stream(literals).map(ConfiguredPeersTest::ip).toList();
    }

    private static ConfiguredPeers directory(List<InetAddress> members, List<InetAddress> swarm) {
        PeersConfig config = new PeersConfig(at("0.0.0.0"), List.of(), List.of(), SignAdverts.AUTO);
        MemberList list = members.isEmpty()
                ? MemberList.EMPTY
                : MemberList.EMPTY.join(
                        "b",
                        new Member.Details(
                                members.stream()
                                        .map(InetAddress::getHostAddress)
                                        .toList(),
                                PeersConfig.PORT,
                                List.of(),
                                100,
                                false));
        return ConfiguredPeers.of(config, "a", list, swarm, address -> SELF.contains(address.getAddress()));
    }

    @Test
    void whoeverIsFoundIsAskedButDoesNotCount() {
        ConfiguredPeers found = directory(ips("10.0.0.2"), ips("10.0.0.2", "10.0.0.1", "10.0.0.4"));
        assertThat(found.configured()).isEqualTo(2);
        assertThat(found.found()).containsExactly(at("10.0.0.4"));
        assertThat(found.all()).containsExactlyInAnyOrder(at("10.0.0.2"), at("10.0.0.4"));
    }

    @Test
    void aMemberCountsOnceAndIsAskedAtAllItsAddresses() {
        ConfiguredPeers found = directory(ips("10.0.0.2", "fd00::2", "fe80::2"), ips("10.0.0.9"));
        assertThat(found.configured()).isEqualTo(2);
        assertThat(found.counting()).containsExactlyInAnyOrder(at("10.0.0.2"), at("fd00::2"));
    }

    @Test
    void withoutMembersOnlyThisAgentCountsWhoeverIsFound() {
        ConfiguredPeers found = directory(List.of(), ips("10.0.0.2"));
        assertThat(found.configured()).isOne();
        assertThat(found.counting()).isEmpty();
        assertThat(found.all()).containsExactly(at("10.0.0.2"));
    }
}
