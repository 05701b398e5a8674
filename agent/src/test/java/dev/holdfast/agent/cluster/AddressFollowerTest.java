package dev.holdfast.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which of a host's own addresses the other hosts probe to check the services behind a VIP. */
class AddressFollowerTest {
    private static final List<InterfaceInfo> INTERFACES = List.of(
            networkInterface("wg0", "100.64.0.1/10"),
            networkInterface("wlan0", "10.0.0.9/24"),
            networkInterface("eth0", "192.168.1.2/24", "10.0.0.60/24", "fd00::60/64"),
            networkInterface("eth1", "fe80::1/64", "fd01::60/64"));

    private static InterfaceInfo networkInterface(String name, String... addresses) {
        return new InterfaceInfo(
                /* index= */ 1,
                name,
                /* up= */ true,
                /* carrier= */ true,
                Stream.of(addresses).map(VipAddress::parse).toList());
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            # Columns: virtual address, VRRP interface, expected host address.
            # The VRRP interface is in the subnet of the virtual address.
            10.0.0.70,    eth0, 10.0.0.60
            # Only another interface is in that subnet.
            192.168.1.70, wg0,  192.168.1.2
            # No interface is in that subnet, so the VRRP interface is used.
            203.0.113.1,  eth0, 192.168.1.2
            # IPv4 is preferred even for an IPv6 virtual address.
            fd00::70,     eth0, 192.168.1.2
            # Link-local addresses are skipped.
            fd01::70,     eth1, fd01::60
            """)
    void choosesHostAddressOnInterfaceWhereClientsArrive(String virtual, String vrrpInterface, String expected) {
        assertThat(AddressFollower.hostAddress(IpAddress.parse(virtual), vrrpInterface, INTERFACES))
                .contains(IpAddress.parse(expected));
    }
}
