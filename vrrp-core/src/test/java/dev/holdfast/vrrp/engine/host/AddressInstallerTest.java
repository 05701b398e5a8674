package dev.holdfast.vrrp.engine.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.host.VirtualMacLink.VirtualMacAlias;
import dev.holdfast.vrrp.engine.netlink.AddressRequest;
import dev.holdfast.vrrp.engine.netlink.HostAddress;
import dev.holdfast.vrrp.engine.netlink.Link;
import dev.holdfast.vrrp.engine.netlink.NetlinkMessage;
import dev.holdfast.vrrp.engine.spec.AddressOptions;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the installer with a fake address table whose results the test controls. */
class AddressInstallerTest {
    private static final int ETH0 = 3;
    private static final int LIFETIME = 4;
    private static final List<VipAddress> VIP = List.of(VipAddress.parse("10.77.0.100/24"));

    private final HostNetwork network = new HostNetwork();
    private final List<String> calls = new ArrayList<>();
    private final List<AddressInstaller.Failure> failures = new ArrayList<>();
    private int answer;
    private @Nullable AddressRequest added;
    private final AddressInstaller installer = new AddressInstaller(network, new AddressInstaller.AddressTable() {
        @Override
        public int add(AddressRequest address) {
            calls.add("add " + address);
            added = address;
            return answer;
        }

        @Override
        public void renew(AddressRequest address, IntConsumer result) {
            calls.add("renew " + address + " for " + address.lifetimeSeconds());
            result.accept(answer);
        }

        @Override
        public Optional<NetlinkMessage.Route> route(int ifindex, IpAddress destination) {
            return Optional.empty();
        }

        @Override
        public int remove(int ifindex, IpAddress address, int prefixLength) {
            calls.add("remove " + address + "/" + prefixLength);
            return answer;
        }
    });

    @BeforeEach
    void addHostsOwnAddress() {
        givenAddress("10.77.0.11", 24, 0);
    }

    private void givenAddress(String address, int prefixLength, int protocol) {
        network.accept(new NetlinkMessage.NewAddress(
                new HostAddress(ETH0, IpAddress.parse(address), prefixLength, 0, 0, protocol)));
    }

    private AddressRequest added() {
        return Objects.requireNonNull(added);
    }

    private boolean has(String address) {
        return network.has(ETH0, IpAddress.parse(address));
    }

    @Test
    void addsOnlyMissingAddresses() {
        assertThat(installer.acquire(_ -> ETH0, VIP, LIFETIME).added()).isEqualTo(VIP);
        assertThat(installer.acquire(_ -> ETH0, VIP, LIFETIME).added()).isEmpty();
        assertThat(calls).containsExactly("add 10.77.0.100/24");
    }

    @Test
    void adoptsExistingAddressWithOtherPrefix() {
        givenAddress("10.77.0.100", 32, 0);
        assertThat(installer.acquire(_ -> ETH0, VIP, LIFETIME).added()).isEmpty();
        assertThat(calls).isEmpty();
        installer.release(_ -> ETH0, VIP, false);
        assertThat(calls).containsExactly("remove 10.77.0.100/32");
    }

    @Test
    void treatsAlreadyExistingAddressAsHeld() {
        answer = -Errno.EEXIST.number();
        AddressInstaller.Outcome outcome = installer.acquire(_ -> ETH0, VIP, LIFETIME);
        assertThat(outcome.added()).isEmpty();
        assertThat(outcome.isComplete()).isTrue();
        assertThat(has("10.77.0.100")).isTrue();
    }

    @Test
    void reportsKernelErrors() {
        answer = -Errno.EPERM.number();
        assertThat(installer.acquire(_ -> ETH0, VIP, LIFETIME).failed())
                .containsExactly(new AddressInstaller.Failure(
                        VIP.getFirst(), AddressInstaller.Change.ADD, -Errno.EPERM.number()));
        assertThat(has("10.77.0.100")).isFalse();
    }

    @Test
    void treatsVanishedAddressOrInterfaceAsReleased() {
        for (Errno gone : List.of(Errno.EADDRNOTAVAIL, Errno.ENODEV)) {
            givenAddress("10.77.0.100", 24, HostAddress.HOLDFAST);
            answer = -gone.number();
            AddressInstaller.Outcome outcome = installer.release(_ -> ETH0, VIP, false);
            assertThat(outcome.isComplete()).isTrue();
            assertThat(outcome.removed()).isEmpty();
            assertThat(has("10.77.0.100")).isFalse();
        }
    }

    @Test
    void doesNotReleaseAbsentAddress() {
        installer.release(_ -> ETH0, VIP, false);
        assertThat(calls).isEmpty();
    }

    @Test
    void removesAddressesNotYetSeenWhenRoleEnds() {
        answer = -Errno.EADDRNOTAVAIL.number();
        installer.releaseUnknown(_ -> ETH0, VIP);
        assertThat(calls).containsExactly("remove 10.77.0.100/24");
        calls.clear();
        givenAddress("10.77.0.100", 24, HostAddress.HOLDFAST);
        installer.releaseUnknown(_ -> ETH0, VIP);
        installer.releaseUnknown(_ -> 0, VIP);
        assertThat(calls).isEmpty();
    }

    @Test
    void releasesOnlyAddressOfVirtualMacLinkWithoutKernelMark() {
        String alias = new VirtualMacAlias(1, Optional.empty(), "VI_1").toString();
        network.accept(new NetlinkMessage.NewLink(
                new Link(9, "vrrp.51", 0, 0x00005e000133L, new Link.Macvlan(ETH0, Link.Macvlan.BRIDGE, alias))));
        network.accept(
                new NetlinkMessage.NewAddress(new HostAddress(9, VIP.getFirst().address(), 24, 0, 0, 0)));
        installer.release(_ -> 9, VIP, false);
        assertThat(calls).containsExactly("remove 10.77.0.100/24");
    }

    @Test
    void ownerKeepsHostsAddressAndReleasesAddedOnes() {
        givenAddress("10.77.0.100", 24, 0);
        installer.release(_ -> ETH0, VIP, true);
        assertThat(calls).isEmpty();
        givenAddress("10.77.0.100", 24, HostAddress.HOLDFAST);
        installer.release(_ -> ETH0, VIP, true);
        assertThat(calls).containsExactly("remove 10.77.0.100/24");
    }

    @Test
    void treatsOnlyAddressOfInterfaceAsHostsOwn() {
        List<VipAddress> own = List.of(VipAddress.parse("10.77.0.11/24"));
        installer.release(_ -> ETH0, own, false);
        assertThat(calls).isEmpty();
    }

    @Test
    void renewsOnlyAddedAddresses() {
        // This address was added by another program, such as a DHCP client.
        givenAddress("10.77.0.100", 24, 0);
        installer.renew(_ -> ETH0, VIP, LIFETIME, failures::add);
        assertThat(calls).isEmpty();
        givenAddress("10.77.0.100", 24, HostAddress.HOLDFAST);
        installer.renew(_ -> ETH0, VIP, LIFETIME, failures::add);
        installer.renew(_ -> ETH0, VIP, 0, failures::add);
        assertThat(calls).containsExactly("renew 10.77.0.100/24 for 4", "renew 10.77.0.100/24 for 0");
    }

    @Test
    void doesNotRenewAbsentAddress() {
        installer.renew(_ -> ETH0, VIP, LIFETIME, failures::add);
        assertThat(calls).isEmpty();
    }

    @Test
    void reportsFailedRenewal() {
        givenAddress("10.77.0.100", 24, HostAddress.HOLDFAST);
        answer = -Errno.ENODEV.number();
        installer.renew(_ -> ETH0, VIP, LIFETIME, failures::add);
        assertThat(failures)
                .containsExactly(new AddressInstaller.Failure(
                        VIP.getFirst(), AddressInstaller.Change.RENEW, -Errno.ENODEV.number()));
    }

    @Test
    void addsAddressOnItsDeviceWithOptions() {
        int eth1 = 4;
        IpAddress broadcast = IpAddress.parse("10.77.1.255");
        VipAddress vip = VipAddress.parse("10.77.1.100/24")
                .withOptions(new AddressOptions(
                        Optional.of("eth1"),
                        true,
                        Optional.of("eth1:vip"),
                        253,
                        Optional.of(broadcast),
                        false,
                        Optional.of(true)));
        installer.acquire(
                on -> on.options().device().isPresent() ? eth1 : ETH0,
                List.of(VipAddress.parse("10.77.0.100/24"), vip),
                LIFETIME);
        assertThat(added())
                .isEqualTo(new AddressRequest(
                        new HostAddress(
                                eth1, vip.address(), 24, HostAddress.IFA_F_NOPREFIXROUTE, 253, HostAddress.HOLDFAST),
                        Optional.of("eth1:vip"),
                        Optional.of(broadcast),
                        LIFETIME,
                        true));
        assertThat(has("10.77.0.100")).isTrue();
        assertThat(network.has(eth1, vip.address())).isTrue();
    }

    @Test
    void missingDeviceFailsOnlyItsAddresses() {
        VipAddress elsewhere = VipAddress.parse("10.77.1.100/24")
                .withOptions(AddressOptions.none().on("eth1"));
        AddressInstaller.Outcome outcome = installer.acquire(
                vip -> vip.equals(elsewhere) ? 0 : ETH0, List.of(elsewhere, VIP.getFirst()), LIFETIME);
        assertThat(outcome.failed())
                .containsExactly(
                        new AddressInstaller.Failure(elsewhere, AddressInstaller.Change.ADD, -Errno.ENODEV.number()));
        assertThat(calls).containsExactly("add 10.77.0.100/24");
    }

    @Test
    void releasesLastAddressOfDedicatedDevice() {
        // Before Linux 5.18, the kernel does not record who added an address.
        givenAddress("10.77.0.11", 24, 0);
        VipAddress vip = VipAddress.parse("10.77.0.11/24")
                .withOptions(AddressOptions.none().on("eth1"));
        installer.release(_ -> ETH0, List.of(vip), false);
        assertThat(calls).containsExactly("remove 10.77.0.11/24");
    }

    @Test
    void deprecatesIpv6HostAddressByDefault() {
        VipAddress host = VipAddress.parse("fd00:77::100");
        AddressOptions none = AddressOptions.none();
        assertThat(host.isDeprecated()).isTrue();
        assertThat(host.withOptions(new AddressOptions(
                                none.device(), true, none.label(), 0, none.broadcast(), true, Optional.of(false)))
                        .isDeprecated())
                .isFalse();
        assertThat(VipAddress.parse("fd00:77::100/64").isDeprecated()).isFalse();
        assertThat(VipAddress.parse("10.77.0.100").isDeprecated()).isFalse();
    }

    @Test
    void addsNoIpv6PrefixRouteIfHostHasOne() {
        givenAddress("fd00:77::11", 64, 0);
        installer.acquire(_ -> ETH0, List.of(VipAddress.parse("fd00:77::100/64")), LIFETIME);
        assertThat(added().entry().flags()).isEqualTo(HostAddress.IFA_F_NODAD | HostAddress.IFA_F_NOPREFIXROUTE);
        installer.acquire(_ -> ETH0, List.of(VipAddress.parse("fd00:78::100/64")), LIFETIME);
        assertThat(added().entry().flags()).isEqualTo(HostAddress.IFA_F_NODAD);
        installer.acquire(_ -> ETH0, List.of(VipAddress.parse("fd00:77::101/128")), LIFETIME);
        assertThat(added().entry().flags()).isEqualTo(HostAddress.IFA_F_NODAD);
    }
}
