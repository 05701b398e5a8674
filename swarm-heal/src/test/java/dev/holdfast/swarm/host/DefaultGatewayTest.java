package dev.holdfast.swarm.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.SwarmFixtures;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the parsing of {@code /proc/net/route} and {@code /proc/net/ipv6_route}. */
class DefaultGatewayTest {

    /**
     * Default routes on wlan0 and eth0, two routes that are not default routes, and a reject route on eth2.
     * Addresses are little-endian hexadecimal, so 0100000A is 10.0.0.1.
     */
    private static final String ROUTES = """
        Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT
        wlan0\t00000000\t0102000A\t0003\t0\t0\t600\t00000000\t0\t0\t0
        eth0\t00000000\t0100000A\t0003\t0\t0\t100\t00000000\t0\t0\t0
        eth0\t0000000A\t00000000\t0001\t0\t0\t100\t00FFFFFF\t0\t0\t0
        eth1\t00000000\t0900000A\t0003\t0\t0\t10\t000000FF\t0\t0\t0
        eth2\t00000000\t0900000A\t0203\t0\t0\t1\t00000000\t0\t0\t0
        """;

    @Test
    void choosesDefaultRouteWithLowestMetric() {
        assertThat(DefaultGateway.ipv4Default(ROUTES))
                .contains(new DefaultGateway.DefaultRoute("eth0", SwarmFixtures.ip("10.0.0.1")));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "", // no table
                "Iface Destination Gateway", // only a header
                "eth0\t0000000A\t00000000\t0001\t0\t0\t100\t00FFFFFF\t0\t0\t0", // only a subnet route
                "eth0 00000000 XYZ 0003 0 0 0 00000000", // invalid gateway
                "eth0 00000000 0100000A zz 0 0 0 00000000" // invalid flags
            })
    void findsNoGatewayWithoutValidDefaultRoute(String table) {
        assertThat(DefaultGateway.ipv4Default(table)).isEmpty();
        assertThat(DefaultGateway.ipv6Default(table)).isEmpty();
    }

    @Test
    void findsIpv6GatewayUnlessLinkLocalOnMissingInterface() {
        assertThat(DefaultGateway.ipv6Default(ipv6DefaultRouteVia("fd000000000000000000000000000001")))
                .contains(new DefaultGateway.DefaultRoute("gone0", SwarmFixtures.ip("fd00::1")));
        assertThat(DefaultGateway.ipv6Default(ipv6DefaultRouteVia("fe800000000000000000000000000001")))
                .isEmpty();
    }

    /** Returns the table row of a default route on the interface "gone0", which does not exist. */
    private static String ipv6DefaultRouteVia(String gatewayHex) {
        String anyNetwork = "0".repeat(32) + " 00";
        // Destination, source, gateway, metric, two counters, flags (up, has a gateway) and interface.
        return "%s %s %s 00000400 00000001 00000000 00000003 gone0\n".formatted(anyNetwork, anyNetwork, gatewayHex);
    }
}
