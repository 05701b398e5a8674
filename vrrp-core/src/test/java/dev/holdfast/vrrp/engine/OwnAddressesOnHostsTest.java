package dev.holdfast.vrrp.engine;

import static dev.holdfast.vrrp.engine.SpecBuilder.spec;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.vrrp.election.TransitionReason;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.AddressOptions;
import dev.holdfast.vrrp.engine.spec.AnnounceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.HandoverResult;
import dev.holdfast.vrrp.wire.RejectReason;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the engine never harms a host's own addresses, and that an address owner regains its address. */
@Timeout(120)
class OwnAddressesOnHostsTest extends TwoEngines {
    private static final String OWN = "10.77.0.11";
    private static final String VIP = "10.77.0.100";

    @TempDir
    private Path directory;

    private String shown(String address) {
        return net.on(11, "ip -o -4 addr show dev eth0 to " + address);
    }

    private static SpecBuilder ofFirstHost(int priority) {
        return spec().priority(priority).v3(TENTH).addresses(OWN + "/24");
    }

    // ---- Address ownership

    @Test
    void keepsLeaseOfOwnersDhcpAddress() {
        net.on(11, "ip addr change 10.77.0.11/24 dev eth0 valid_lft 600 preferred_lft 600");
        Engines.apply(one, List.of(ofFirstHost(255).build())).join();
        awaitState(one, VrrpState.MASTER);
        assertThat(shown(OWN)).containsPattern("valid_lft (600|5\\d\\d)sec");
        one.stop().join();
        assertThat(shown(OWN)).containsPattern("valid_lft (600|5\\d\\d)sec");
    }

    /** Before Linux 5.18, the kernel does not record who added an address. */
    @ParameterizedTest
    @ValueSource(strings = {"5.10.0-33-amd64", "6.1.0-40-amd64"})
    void removesOwnersFloatingAddressEvenAfterCrash(String kernel) throws IOException {
        Process killed = EngineProcess.startOwnerWithInfiniteLifetime(net, 11, directory.resolve("first"), kernel);
        await().until(() -> net.hasAddress(11, VIP));
        killed.destroyForcibly();
        await().until(() -> !killed.isAlive());
        assertThat(shown(VIP)).contains("valid_lft forever");

        Process stopped = EngineProcess.startOwnerWithInfiniteLifetime(net, 11, directory.resolve("second"), kernel);
        await().until(() -> EngineProcess.isMaster(directory.resolve("second")));
        stopped.destroy();
        await().until(() -> !stopped.isAlive());
        assertThat(net.hasAddress(11, VIP)).isFalse();
        assertThat(net.hasAddress(11, OWN)).isTrue();
    }

    // ---- Return of an address owner

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void returningOwnerRegainsAddress(int acceptLocal) {
        net.on(12, "sysctl -qw net.ipv4.conf.eth0.accept_local=" + acceptLocal);
        Engines.apply(one, List.of(ofFirstHost(255).build())).join();
        Engines.apply(two, List.of(ofFirstHost(100).build())).join();
        await().until(() -> status(two).advertisementsReceived() > 0);

        net.cut(11, true);
        awaitState(two, VrrpState.MASTER);
        net.cut(11, false);
        awaitState(two, VrrpState.BACKUP);
        assertThat(net.hasAddress(12, OWN)).isFalse();

        Engines.apply(one, List.of()).join();
        awaitState(two, VrrpState.MASTER);
        Engines.apply(one, List.of(ofFirstHost(255).build())).join();
        awaitState(two, VrrpState.BACKUP);
        assertThat(status(one).state()).isEqualTo(VrrpState.MASTER);
        // The owner also regains it during a handover. Retry, because the handover can time out on a busy machine.
        await().until(() -> {
            Engines.apply(one, List.of()).join();
            awaitState(two, VrrpState.MASTER);
            CompletableFuture<List<HandoverResult>> handover = two.handOver(Optional.of("VI_1"));
            Engines.apply(one, List.of(ofFirstHost(255).build())).join();
            return handover.join().getFirst().outcome() == HandoverResult.Outcome.HANDED_OVER;
        });
    }

    @Test
    void returningOwnerRegainsIpv6Address() {
        net.enableIpv6(11, 12);
        String own = "fe80::aff:fe4d:b/64";
        Engines.apply(
                        one,
                        List.of(spec().priority(255).ipv6(TENTH).addresses(own).build()))
                .join();
        Engines.apply(two, List.of(spec().ipv6(TENTH).addresses(own).build())).join();
        await().until(() -> status(two).advertisementsReceived() > 0);

        net.cut(11, true);
        awaitState(two, VrrpState.MASTER);
        net.cut(11, false);
        awaitState(two, VrrpState.BACKUP);
    }

    /**
     * If the owner boots while the other host has its address, the kernel marks it as a duplicate and never uses it.
     */
    @Test
    void ownerRecoversAddressThatFailedDuplicateDetection() {
        net.enableIpv6(11, 12);
        String own = "fd00:77::50/64";
        Engines.apply(
                        two,
                        List.of(spec().ipv6(TENTH).addresses("fe80::50/64", own).build()))
                .join();
        awaitState(two, VrrpState.MASTER);
        net.on(11, "sysctl -qw net.ipv6.conf.eth0.accept_dad=1");
        net.on(11, "ip addr add " + own + " dev eth0");
        await().until(() -> net.on(11, "ip -6 addr show dev eth0").contains("dadfailed"));
        Engines.apply(
                        one,
                        List.of(spec().priority(255)
                                .ipv6(TENTH)
                                .addresses("fe80::50/64", own)
                                .build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        awaitState(two, VrrpState.BACKUP);
        assertThat(net.on(11, "ip -6 addr show dev eth0"))
                .contains("fd00:77::50/64")
                .doesNotContain("dadfailed");
        one.stop().join();
        assertThat(net.hasIpv6Address(11, "fd00:77::50")).isTrue();
    }

    /** The owner's DHCP client may have released the address, and another host may have it by now. */
    @Test
    void ownerDoesNotRestoreRemovedOwnAddress() {
        net.on(11, "ip addr add 10.77.0.111/24 dev eth0");
        Engines.apply(one, List.of(ofFirstHost(255).build())).join();
        awaitState(one, VrrpState.MASTER);
        net.on(11, "ip addr del " + OWN + "/24 dev eth0");
        awaitState(one, VrrpState.FAULT);
        assertThat(net.hasAddress(11, OWN)).isFalse();
        net.on(11, "ip addr add " + OWN + "/24 dev eth0");
        awaitState(one, VrrpState.MASTER);
    }

    @Test
    void keepsHostsOnlyAddressEvenIfConfiguredAsVirtual() {
        Engines.apply(one, List.of(ofFirstHost(100).addresses(VIP + "/24").build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        Engines.apply(
                        one,
                        List.of(ofFirstHost(100)
                                .addresses(OWN + "/24", VIP + "/24")
                                .build()))
                .join();
        awaitState(one, VrrpState.FAULT);
        assertThat(net.hasAddress(11, VIP)).isFalse();
        assertThat(net.hasAddress(11, OWN)).isTrue();
    }

    @Test
    void removesLeftoverAddressThatIsNoLongerConfigured() throws IOException {
        Process killed =
                EngineProcess.startOwnerWithInfiniteLifetime(net, 11, directory.resolve("first"), "6.1.0-40-amd64");
        await().until(() -> net.hasAddress(11, VIP));
        killed.destroyForcibly();
        await().until(() -> !killed.isAlive());
        assertThat(net.hasAddress(11, VIP)).isTrue();
        Engines.apply(one, List.of(ofFirstHost(100).addresses("10.77.0.101/24").build()))
                .join();
        assertThat(net.hasAddress(11, VIP)).isFalse();
        assertThat(net.hasAddress(11, OWN)).isTrue();
    }

    // ---- The host's own address as a secondary address

    @Test
    void keepsOwnAddressWhenRemovingPrimaryLeftover() {
        ownIsSecondaryTo(VIP);
        Engines.apply(one, List.of(spec().build())).join();
        assertThat(net.hasAddress(11, VIP)).isFalse();
        assertThat(net.hasAddress(11, OWN)).isTrue();
    }

    @Test
    void keepsOwnAddressWhenPrimaryLeftoverExpires() throws IOException {
        net.on(11, "ip addr add 10.79.0.11/24 dev eth0");
        Process master = EngineProcess.start(net, 11, directory.resolve("log"), 100, 100);
        await().until(() -> net.hasAddress(11, VIP));
        // Remove the host's own address and add it again, as network managers do.
        net.on(11, "ip addr del 10.77.0.11/24 dev eth0");
        await().until(() -> net.hasAddress(11, VIP));
        net.on(11, "ip addr add 10.77.0.11/24 dev eth0");
        assertThat(shown(OWN)).contains("secondary");
        master.destroyForcibly();
        await().until(() -> !net.hasAddress(11, VIP));
        assertThat(net.hasAddress(11, OWN)).isTrue();
    }

    private void ownIsSecondaryTo(String first) {
        net.on(11, "ip addr del 10.77.0.11/24 dev eth0");
        net.on(11, "ip addr add " + first + "/24 dev eth0");
        net.on(11, "ip addr add 10.77.0.11/24 dev eth0");
        assertThat(shown(OWN)).contains("secondary");
    }

    // ---- Changes while MASTER

    @Test
    void reportsLossOfMastersOwnAddress() {
        Engines.apply(one, List.of(spec().priority(200).v3(TENTH).build())).join();
        awaitState(one, VrrpState.MASTER);
        Engines.apply(two, List.of(spec().v3(TENTH).build())).join();
        await().until(() -> status(two).advertisementsReceived() > 0);
        net.on(11, "ip addr del 10.77.0.11/24 dev eth0");
        awaitState(two, VrrpState.MASTER);
        assertThat(second.transitions.getLast().reason()).isEqualTo(TransitionReason.MASTER_RESIGNED);
        assertThat(first.errors).isEmpty();
    }

    @Test
    void announcesChangedMacImmediately() {
        AnnounceSpec once = new AnnounceSpec(
                1, Duration.ZERO, Duration.ZERO, 1, Duration.ZERO, Duration.ZERO, 1, Duration.ZERO, Duration.ZERO);
        Engines.apply(one, List.of(spec().v3(TENTH).announcements(once).build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        net.on(13, "ip neigh replace " + VIP + " lladdr 02:00:0a:4d:00:0b dev eth0 nud reachable");
        net.on(11, "ip link set eth0 address 02:00:0a:4d:00:99");
        await().until(() -> net.on(13, "ip neigh show " + VIP).contains("02:00:0a:4d:00:99"));
    }

    /** A direct cable between two hosts loses its carrier when one of them fails. */
    @Test
    void toleratesCarrierLossOnAdvertisementOnlyLink() {
        net.addSecondLink(11, 12);
        SpecBuilder heartbeat = spec().on("eth1")
                .v3(TENTH)
                .addresses()
                .and(VipAddress.parse(VIP + "/24")
                        .withOptions(AddressOptions.none().on("eth0")))
                .ignoreInterface();
        Engines.apply(two, List.of(heartbeat.priority(200).build())).join();
        awaitState(two, VrrpState.MASTER);
        Engines.apply(one, List.of(heartbeat.priority(100).build())).join();
        await().until(() -> status(one).advertisementsReceived() > 0);
        assertThat(net.hasAddress(11, VIP)).isFalse();

        net.secondCarrier(11, false);
        awaitState(one, VrrpState.MASTER);
        assertThat(net.hasAddress(11, VIP)).isTrue();
        assertThat(first.errors).isEmpty();
    }

    // ---- Other routers with the same virtual router ID

    @Test
    void ignoresForeignRouterWithSameId() {
        Engines.apply(
                        one,
                        List.of(spec().priority(200)
                                .v3(TENTH)
                                .addresses("10.77.0.99")
                                .build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        Engines.apply(two, List.of(spec().v3(TENTH).build())).join();
        awaitState(two, VrrpState.MASTER);
        assertThat(status(one).state()).isEqualTo(VrrpState.MASTER);
        assertThat(status(two).rejected()).containsOnlyKeys(RejectReason.FOREIGN_ROUTER);
    }

    @Test
    void masterWithBlockedAdvertisementsYieldsToRival() {
        Engines.apply(one, List.of(spec().priority(200).v3(TENTH).build())).join();
        awaitState(one, VrrpState.MASTER);
        net.on(11, "nft add table ip filter");
        net.on(11, "nft add chain ip filter out { type filter hook output priority 0 ; }");
        net.on(11, "nft add rule ip filter out ip protocol 112 drop");
        Engines.apply(two, List.of(spec().v3(TENTH).build())).join();
        awaitState(two, VrrpState.MASTER);
        awaitState(one, VrrpState.BACKUP);
        assertThat(net.hasAddress(11, VIP)).isFalse();
    }

    @Test
    void acceptsPeerWhoseLinkLocalAddressIsOnAnotherLocalLink() {
        net.addSecondLink(11);
        net.enableIpv6(11, 12);
        net.on(11, "sysctl -qw net.ipv6.conf.eth1.disable_ipv6=0");
        net.on(12, "ip -6 addr flush dev eth0 scope link");
        net.on(12, "ip addr add fe80::a/64 dev eth0 nodad");
        net.on(11, "ip addr add fe80::a/64 dev eth1 nodad");
        Engines.apply(two, List.of(spec().priority(200).ipv6(TENTH).build())).join();
        awaitState(two, VrrpState.MASTER);
        Engines.apply(one, List.of(spec().ipv6(TENTH).build())).join();
        await().until(() -> status(one).advertisementsReceived() > 5);
        assertThat(status(one).state()).isEqualTo(VrrpState.BACKUP);
    }
}
