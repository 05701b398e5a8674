package dev.holdfast.agent.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.Subnet;
import java.net.InetAddress;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AllowedNetworksTest {
    private final AllowedNetworks networks = new AllowedNetworks(
            subnets("203.0.113.0/25", "2001:db8:f::/48"),
            subnets("198.51.100.7/24", "2001:db8:1::7/64", "2001:db8:2::7/128", "2001:db8:3::7/128"),
            client -> subnets("2001:db8:2::/64", "2001:db8:4::/64").stream().anyMatch(route -> route.contains(client)));

    private static List<Subnet> subnets(String... cidrs) {
        return Stream.of(cidrs).map(cidr -> Subnet.parse(cidr).orElseThrow()).toList();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "127.0.0.1",
                "::1",
                "169.254.1.1",
                "fe80::1",
                "10.1.2.3",
                "172.31.255.255",
                "192.168.0.1",
                "::ffff:192.168.0.1",
                "100.64.0.0",
                "100.127.255.255",
                "fd7a:115c:a1e0::1",
                "198.51.100.7",
                "2001:db8:1::99",
                "2001:db8:2::99",
                "203.0.113.127",
                "2001:db8:f:1::1"
            })
    void servesPrivateOwnAndConfiguredNetworks(String client) {
        assertThat(networks.permits(InetAddress.ofLiteral(client))).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "172.32.0.1",
                "100.63.255.255",
                "100.128.0.0",
                "198.51.100.8",
                "::ffff:198.51.100.8",
                "203.0.113.128",
                "2001:db8:1:1::1",
                "2001:db8:3::99",
                "2001:db8:4::99",
                "64:ff9b::10.0.0.1",
                "2002:a00:1::1"
            })
    void rejectsEveryoneElse(String client) {
        assertThat(networks.permits(InetAddress.ofLiteral(client))).isFalse();
    }
}
