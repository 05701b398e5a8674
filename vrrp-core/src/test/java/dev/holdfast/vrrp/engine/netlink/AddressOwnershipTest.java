package dev.holdfast.vrrp.engine.netlink;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.net.IpFamily;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AddressOwnershipTest {
    @ParameterizedTest
    @CsvSource({
        "6.18.44-fc, true",
        "6.1.0-40-amd64, true",
        "5.18.0, true",
        "5.15.0-89-generic, false",
        "5.4.0, false",
        "4.18.0-553.el8.x86_64, false",
        "unknown, true",
        "99999999999.1, true"
    })
    void detectsAddressProtocolSupportFromLinux518(String release, boolean expected) {
        assertThat(AddressOwnership.keepsProtocol(release)).isEqualTo(expected);
    }

    @Test
    void recognizesOwnAddressesByMarkersOnOlderKernels() {
        int nodad = HostAddress.IFA_F_NODAD;
        assertThat(AddressOwnership.protocol(IpFamily.IPV4, AddressOwnership.IPV4_MARKER_FLAG | nodad, 0))
                .isEqualTo(HostAddress.HOLDFAST);
        assertThat(AddressOwnership.protocol(IpFamily.IPV4, nodad, 0)).isZero();
        assertThat(AddressOwnership.protocol(IpFamily.IPV6, nodad, AddressOwnership.IPV6_MARKER_METRIC))
                .isEqualTo(HostAddress.HOLDFAST);
        // As with "ip addr add ... nodad".
        assertThat(AddressOwnership.protocol(IpFamily.IPV6, nodad, 0)).isZero();
        assertThat(AddressOwnership.protocol(IpFamily.IPV6, 0, AddressOwnership.IPV6_MARKER_METRIC))
                .isZero();
    }
}
