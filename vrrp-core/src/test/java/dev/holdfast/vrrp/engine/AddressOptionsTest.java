package dev.holdfast.vrrp.engine;

import static dev.holdfast.vrrp.engine.SpecBuilder.spec;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.vrrp.election.TransitionReason;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.AddressOptions;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests address options against what the kernel reports. Hosts 11 and 12 each also have an eth1 that is connected
 * directly to host 13.
 */
@Timeout(120)
class AddressOptionsTest extends TwoEngines {
    private static final String VIP = "10.78.0.100";

    @Override
    void prepare(TestNet hosts) {
        hosts.wire(11, "eth1", 13, "eth1");
        hosts.wire(12, "eth1", 13, "eth2");
    }

    private static AddressOptions options(
            Optional<String> label, int scope, Optional<IpAddress> broadcast, boolean prefixRoute) {
        return new AddressOptions(Optional.of("eth1"), true, label, scope, broadcast, prefixRoute, Optional.empty());
    }

    private static VipAddress onEth1() {
        return VipAddress.parse(VIP + "/24").withOptions(AddressOptions.none().on("eth1"));
    }

    private static VipAddress untracked() {
        AddressOptions none = AddressOptions.none();
        return VipAddress.parse(VIP + "/24")
                .withOptions(new AddressOptions(
                        Optional.of("eth1"), false, none.label(), 0, none.broadcast(), true, none.deprecated()));
    }

    private String shown(int host) {
        return net.on(host, "ip -o addr show dev eth1");
    }

    private boolean has(int host) {
        return shown(host).contains(" " + VIP + "/");
    }

    @Test
    void keepsAllOptionsAcrossRenewals() {
        VipAddress vip = VipAddress.parse(VIP + "/24")
                .withOptions(options(Optional.of("eth1:vip"), 253, Optional.of(IpAddress.parse("10.78.0.255")), false));
        VipAddress plain =
                VipAddress.parse("10.79.0.100/24").withOptions(options(Optional.empty(), 0, Optional.empty(), true));
        Engines.apply(
                        one,
                        List.of(spec().v3(TENTH)
                                .addresses("10.77.0.100/24")
                                .and(vip, plain)
                                .build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        String expected = "inet 10.78.0.100/24 brd 10.78.0.255 scope link dynamic noprefixroute eth1:vip";
        await().during(Duration.ofMillis(2_500))
                .untilAsserted(() -> assertThat(shown(11).replaceAll("proto (112|0x70) ", ""))
                        .contains(expected, "inet 10.79.0.100/24 scope global dynamic eth1"));
        assertThat(net.on(11, "ip route show dev eth1"))
                .contains("10.79.0.0/24")
                .doesNotContain("10.78.0.0/24");
        assertThat(first.errors).isEmpty();
        one.stop().join();
        assertThat(shown(11)).doesNotContain(VIP, "10.79.0.100");
    }

    @Test
    void holdsIpv6HostAddressAsDeprecated() {
        net.enableIpv6(11);
        Engines.apply(
                        one,
                        List.of(spec().v3(TENTH)
                                .excluded("fd00:78::100", "fd00:78::101/64")
                                .build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        String shown = net.on(11, "ip -o -6 addr show dev eth0");
        assertThat(shown).containsPattern("fd00:78::100/128 .*deprecated.*preferred_lft 0sec");
        assertThat(shown).doesNotContainPattern("fd00:78::101/64 .*deprecated");
    }

    @Test
    void restoresAndAnnouncesAddressOnItsDevice() {
        Engines.apply(
                        one,
                        List.of(spec().v3(TENTH)
                                .vipLifetime(Duration.ZERO)
                                .and(onEth1())
                                .build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        await().until(() -> has(11));
        net.on(13, "ip addr add 10.78.0.13/24 dev eth1");
        net.on(13, "ip neigh replace " + VIP + " lladdr 02:00:00:00:00:99 dev eth1 nud stale");
        net.on(11, "ip addr del " + VIP + "/24 dev eth1");
        await().until(() -> has(11));
        await().untilAsserted(() ->
                assertThat(net.on(13, "ip neigh show " + VIP + " dev eth1")).contains("lladdr 02:00:0a:4e:00:0b"));
        assertThat(first.errors).singleElement().asString().startsWith(VIP + "/24 disappeared from eth1");
    }

    @Test
    void reloadMovesAddressToAnotherDevice() {
        Engines.apply(one, List.of(spec().v3(TENTH).addresses(VIP + "/24").build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        // If a busy machine delays the renewal, the address can disappear briefly and MASTER is entered again.
        await().until(() -> net.hasAddress(11, VIP));
        Map<VrrpState, Long> before = status(one).transitions();
        Engines.apply(one, List.of(spec().v3(TENTH).addresses().and(onEth1()).build()))
                .join();
        assertThat(first.errors).isEmpty();
        assertThat(status(one).transitions()).isEqualTo(before);
        assertThat(net.on(11, "ip -o -4 addr show dev eth0")).doesNotContain(VIP);
        await().until(() -> has(11));
    }

    @Test
    void faultsIfDeviceIsDownOrMissing() {
        Engines.apply(one, List.of(spec().v3(TENTH).priority(200).and(onEth1()).build()))
                .join();
        Engines.apply(two, List.of(spec().v3(TENTH).and(onEth1()).build())).join();
        awaitState(one, VrrpState.MASTER);
        net.on(11, "ip link set eth1 down");
        awaitState(one, VrrpState.FAULT);
        assertThat(status(one).faults()).containsExactly("interface eth1 is down, and is needed for 10.78.0.100/24");
        assertThat(has(11)).isFalse();
        awaitState(two, VrrpState.MASTER);
        await().until(() -> has(12));
        net.on(12, "ip link del eth1");
        awaitState(two, VrrpState.FAULT);
        assertThat(status(two).faults())
                .containsExactly("interface eth1 does not exist, and is needed for 10.78.0.100/24");
        net.on(11, "ip link set eth1 up");
        awaitState(one, VrrpState.MASTER);
        await().until(() -> has(11));
    }

    @Test
    void resignsOnOwnInterfaceWhenAddressDeviceIsLost() {
        Engines.apply(one, List.of(spec().priority(200).and(onEth1()).build())).join();
        awaitState(one, VrrpState.MASTER);
        Engines.apply(two, List.of(spec().and(onEth1()).build())).join();
        await().until(() -> status(two).advertisementsReceived() > 0);
        net.on(11, "ip link set eth1 down");
        awaitState(two, VrrpState.MASTER);
        assertThat(second.transitions.getLast().reason()).isEqualTo(TransitionReason.MASTER_RESIGNED);
    }

    @Test
    void reportsAndAwaitsUntrackedDevice() {
        net.on(11, "ip link del eth1");
        Engines.apply(one, List.of(spec().v3(TENTH).and(untracked()).build())).join();
        awaitState(one, VrrpState.MASTER);
        assertThat(first.errors)
                .singleElement()
                .asString()
                .startsWith("eth1: 10.78.0.100/24 could not be added: ENODEV");
        assertThat(status(one).heldAddresses()).containsExactly(VipAddress.parse("10.77.0.100/24"));
        net.wire(11, "eth1", 13, "eth1");
        await().until(() -> has(11));
        assertThat(status(one).state()).isEqualTo(VrrpState.MASTER);
    }

    @Test
    void reportsConflictOnAddressDevice() {
        Engines.apply(one, List.of(spec().v3(TENTH).and(onEth1()).build())).join();
        awaitState(one, VrrpState.MASTER);
        net.on(13, "ip addr add " + VIP + "/24 dev eth1");
        await().untilAsserted(() -> assertThat(status(one).conflicts()).hasSize(1));
        assertThat(first.conflicts).singleElement().asString().startsWith(VIP + " is also in use by ");
    }
}
