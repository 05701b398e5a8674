package dev.holdfast.vrrp.engine;

import static dev.holdfast.vrrp.engine.SpecBuilder.spec;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.vrrp.election.VirtualRouter;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VirtualMac;
import dev.holdfast.vrrp.engine.status.HandoverResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests how the virtual MAC appears to other hosts. Host 13 is a neighbor that does not run VRRP. */
@Timeout(180)
@Execution(ExecutionMode.CONCURRENT)
class VirtualMacOnHostsTest extends TwoEngines {
    private static final String VIP = "10.77.0.100";

    @TempDir
    private Path directory;

    /** A protocol variant, and the values that other hosts should observe with it. */
    record Variant(String name, UnaryOperator<SpecBuilder> change, String vip, String link, String mac) {
        @Override
        public String toString() {
            return name;
        }

        InstanceSpec of(int priority) {
            return change.apply(spec().priority(priority)).virtualMac().build();
        }
    }

    static Stream<Variant> variants() {
        return Stream.of(
                new Variant("version 2", s -> s, VIP, "vrrp.51", "00:00:5e:00:01:33"),
                new Variant("version 3", s -> s.v3(TENTH), VIP, "vrrp.51", "00:00:5e:00:01:33"),
                new Variant(
                        "version 3 over IPv6", s -> s.ipv6(TENTH), "fd00:77::100", "vrrp6.51", "00:00:5e:00:02:33"));
    }

    @Override
    void prepare(TestNet hosts) {
        hosts.enableIpv6(11, 12, 13);
    }

    private boolean holds(int host, String link, String address) {
        return net.on(host, "ip -o addr show")
                .lines()
                .anyMatch(l -> l.contains(": " + link + " ") && l.contains(" " + address + "/"));
    }

    private boolean hasLink(int host, String link) {
        return net.on(host, "ip -o link show").contains(": " + link + "@");
    }

    private boolean isUp(int host, String link) {
        return net.on(host, "ip -o link show dev " + link).matches("(?s).*[<,]UP[,>].*");
    }

    private String ipv4Setting(int host, String setting) {
        return net.on(host, "cat /proc/sys/net/ipv4/conf/eth0/" + setting).strip();
    }

    private void ping(int from, String address) {
        await().ignoreExceptions().untilAsserted(() -> net.on(from, "ping -c 1 -W 1 " + address));
    }

    private Process monitorNeighbors() throws IOException {
        Path output = directory.resolve("neighbors");
        Process monitor = net.start(13, output, "ip", "monitor", "neigh");
        await("the monitor to listen").until(() -> {
            net.on(13, "ip neigh replace 10.77.0.250 lladdr 02:00:00:00:00:01 dev eth0");
            net.on(13, "ip neigh del 10.77.0.250 dev eth0");
            return Files.readString(output).contains("10.77.0.250");
        });
        return monitor;
    }

    @ParameterizedTest
    @MethodSource("variants")
    void neighborsKeepVirtualMacAcrossFailover(Variant variant) throws IOException {
        Engines.apply(one, List.of(variant.of(150))).join();
        awaitState(one, VrrpState.MASTER);
        Engines.apply(two, List.of(variant.of(100))).join();
        awaitState(two, VrrpState.BACKUP);
        Process monitor = monitorNeighbors();
        ping(13, variant.vip());
        assertThat(net.on(13, "ip neigh show to " + variant.vip())).contains("lladdr " + variant.mac());
        assertThat(holds(11, variant.link(), variant.vip())).isTrue();
        assertThat(net.hostWithMac(variant.mac())).isEqualTo(11);
        assertThat(isUp(12, variant.link())).isFalse();

        net.cut(11, true);
        awaitState(two, VrrpState.MASTER);
        assertThat(holds(12, variant.link(), variant.vip())).isTrue();
        ping(13, variant.vip());
        assertThat(net.hostWithMac(variant.mac())).isEqualTo(12);

        net.cut(11, false);
        awaitState(two, VrrpState.BACKUP);
        await().until(() -> net.hostWithMac(variant.mac()) == 11);
        ping(13, variant.vip());
        // Make the MASTER resolve its neighbor again, for a packet that has the VIP as its source.
        net.on(11, "ip neigh flush dev eth0");
        net.on(
                11,
                "ping -c 2 -W 1 -I " + variant.vip() + " "
                        + (variant.vip().contains(":") ? "fd00:77::13" : "10.77.0.13"));
        ping(13, variant.vip().contains(":") ? "fd00:77::11" : "10.77.0.11");
        monitor.destroy();
        assertThat(Files.readString(directory.resolve("neighbors")).lines())
                .filteredOn(line -> line.startsWith(variant.vip() + " ") && line.contains("lladdr"))
                .isNotEmpty()
                .allSatisfy(line -> assertThat(line).contains("lladdr " + variant.mac()));
        assertThat(net.on(13, "ip neigh show to " + (variant.vip().contains(":") ? "fd00:77::11" : "10.77.0.11")))
                .contains("lladdr 02:00:0a:4d:00:0b");
        assertThat(status(one).rejected()).isEmpty();
        assertThat(status(two).rejected()).isEmpty();
        assertThat(first.errors).isEmpty();
        assertThat(second.errors).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("variants")
    void sendsAdvertisementsFromVirtualMacAndInterfaceAddress(Variant variant) throws IOException {
        Engines.apply(two, List.of(variant.of(100))).join();
        Path seen = directory.resolve("seen");
        Process sniffer = net.start(13, seen, "tcpdump", "-lneti", "eth0", "ether", "src", variant.mac());
        await().until(() -> Files.readString(seen).contains("listening on"));
        awaitState(two, VrrpState.MASTER);
        Engines.apply(one, List.of(variant.of(150))).join();
        awaitState(one, VrrpState.MASTER);
        awaitState(two, VrrpState.BACKUP);
        long heard = status(two).advertisementsReceived();
        await().until(() -> status(two).advertisementsReceived() > heard + 2);
        String own = variant.vip().contains(":") ? "fe80::aff:fe4d:b" : "10.77.0.11";
        await().until(() -> Files.readString(seen)
                .lines()
                .anyMatch(line -> line.contains(own + " > ") && line.contains("prio 150")));
        sniffer.destroy();
        List<String> frames = Files.readString(seen).lines().toList();
        // A BACKUP must not send anything from the virtual MAC, such as IGMP reports or router solicitations.
        assertThat(frames).noneMatch(line -> line.contains("igmp") || line.contains("router solicitation"));
        assertThat(net.hostWithMac(variant.mac())).isEqualTo(11);
    }

    @Test
    void sendsAdvertisementsOnBaseInterfaceFromItsMac() throws IOException {
        Path seen = directory.resolve("seen");
        Process sniffer = net.start(13, seen, "tcpdump", "-lneti", "eth0", "ip", "proto", "112");
        await().until(() -> Files.readString(seen).contains("listening on"));
        Engines.apply(
                        one,
                        List.of(spec().v3(TENTH)
                                .virtualMac(VirtualMac.Transmit.BASE)
                                .build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        ping(13, VIP);
        assertThat(net.on(13, "ip neigh show to " + VIP)).contains("lladdr 00:00:5e:00:01:33");
        await().until(() -> Files.readString(seen).contains("prio 100"));
        sniffer.destroy();
        assertThat(Files.readString(seen)).contains("02:00:0a:4d:00:0b > ").doesNotContain("00:00:5e:00:01:33 >");
    }

    @Test
    void removesLinkAndRestoresSettingsOnStop() {
        net.on(11, "sysctl -qw net.ipv4.conf.eth0.arp_announce=1");
        Engines.apply(
                        one,
                        List.of(
                                spec().v3(TENTH).virtualMac().build(),
                                spec().name("VI_2")
                                        .vrid(52)
                                        .v3(TENTH)
                                        .addresses("10.77.0.101/24")
                                        .virtualMac()
                                        .build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        assertThat(ipv4Setting(11, "arp_ignore")).isEqualTo("1");
        assertThat(ipv4Setting(11, "arp_announce")).isEqualTo("2");
        assertThat(net.on(11, "ip -4 route")).doesNotContain("vrrp.");
        Engines.apply(one, List.of(spec().v3(TENTH).virtualMac().build())).join();
        assertThat(hasLink(11, "vrrp.52")).isFalse();
        assertThat(ipv4Setting(11, "arp_ignore")).isEqualTo("1");
        Engines.apply(one, List.of(spec().v3(TENTH).build())).join();
        assertThat(hasLink(11, "vrrp.51")).isFalse();
        assertThat(ipv4Setting(11, "arp_ignore")).isEqualTo("0");
        assertThat(ipv4Setting(11, "arp_announce")).isEqualTo("1");
        awaitState(one, VrrpState.MASTER);
        assertThat(holds(11, "eth0", VIP)).isTrue();
        assertThat(first.errors).isEmpty();
    }

    @Test
    void addressExpiresAfterKillAndNextStartAdoptsLeftovers() throws IOException {
        Process killed = EngineProcess.startWithVirtualMac(net, 11, directory.resolve("log"), 100, 200);
        await().until(() -> holds(11, "vrrp.51", VIP));
        TestNet.run("kill -KILL " + killed.pid());
        await().until(() -> !holds(11, "vrrp.51", VIP));
        assertThat(hasLink(11, "vrrp.51")).isTrue();

        Engines.apply(
                        one,
                        List.of(spec().v3(TENTH.multipliedBy(10))
                                .priority(50)
                                .virtualMac()
                                .build()))
                .join();
        assertThat(isUp(11, "vrrp.51")).isFalse();
        awaitState(one, VrrpState.MASTER);
        ping(13, VIP);
        Engines.apply(one, List.of()).join();
        assertThat(hasLink(11, "vrrp.51")).isFalse();
        assertThat(ipv4Setting(11, "arp_ignore")).isEqualTo("0");
        assertThat(ipv4Setting(11, "arp_announce")).isEqualTo("0");
        assertThat(first.errors).isEmpty();
    }

    @Test
    void removesLeftoverLinkIfVirtualMacIsOff() throws IOException {
        Process killed = EngineProcess.startWithVirtualMac(net, 11, directory.resolve("log"), 100, 200);
        await().until(() -> holds(11, "vrrp.51", VIP));
        Engines.apply(two, List.of(spec().priority(50).v3(TENTH).virtualMac().build()))
                .join();
        assertThat(hasLink(12, "vrrp.51")).isTrue();
        // The link is not a leftover while the agent that created it is still running.
        Engines.apply(one, List.of()).join();
        assertThat(hasLink(11, "vrrp.51")).isTrue();
        killed.destroyForcibly();
        await().until(() -> !killed.isAlive());
        Engines.apply(one, List.of()).join();
        assertThat(hasLink(11, "vrrp.51")).isFalse();
        assertThat(ipv4Setting(11, "arp_ignore")).isEqualTo("0");
    }

    @Test
    void restoresVirtualMacOnRecreatedInterface() {
        Engines.apply(one, List.of(spec().v3(TENTH).virtualMac().build())).join();
        awaitState(one, VrrpState.MASTER);
        net.unplug(11);
        awaitState(one, VrrpState.FAULT);
        net.plug(11);
        awaitState(one, VrrpState.MASTER);
        await().until(() -> holds(11, "vrrp.51", VIP));
        ping(13, VIP);
        assertThat(net.on(13, "ip neigh show to " + VIP)).contains("lladdr 00:00:5e:00:01:33");
        assertThat(ipv4Setting(11, "arp_ignore")).isEqualTo("1");
        net.carrier(11, false);
        awaitState(one, VrrpState.FAULT);
        await().until(() -> !isUp(11, "vrrp.51"));
        net.carrier(11, true);
        awaitState(one, VrrpState.MASTER);
        ping(13, VIP);
    }

    @Test
    void restoresRemovedOrDisabledLink() {
        Engines.apply(
                        one,
                        List.of(spec().v3(TENTH.multipliedBy(10)).virtualMac().build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        net.on(11, "ip link del vrrp.51");
        await().until(() -> holds(11, "vrrp.51", VIP));
        ping(13, VIP);
        net.on(11, "ip link set vrrp.51 down");
        await().until(() -> isUp(11, "vrrp.51"));
        ping(13, VIP);
        assertThat(status(one).state()).isEqualTo(VrrpState.MASTER);
        assertThat(first.transitions).hasSize(2);
    }

    @Test
    void keepsBackupsLinkDown() {
        Engines.apply(one, List.of(spec().v3(TENTH).priority(200).virtualMac().build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        Engines.apply(two, List.of(spec().v3(TENTH).virtualMac().build())).join();
        awaitState(two, VrrpState.BACKUP);
        net.on(12, "ip link set vrrp.51 up");
        await().until(() -> !isUp(12, "vrrp.51"));
        assertThat(status(two).state()).isEqualTo(VrrpState.BACKUP);
    }

    @Test
    void endsHandoverWhenSuccessorAnnouncesSameMac() {
        Engines.apply(one, List.of(spec().v3(TENTH).priority(200).virtualMac().build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        Engines.apply(two, List.of(spec().v3(TENTH).virtualMac().build())).join();
        await().until(() -> status(two).advertisementsReceived() > 0);
        ping(13, VIP);
        HandoverResult result = one.handOver(Optional.of("VI_1")).join().getFirst();
        assertThat(result.outcome()).isEqualTo(HandoverResult.Outcome.HANDED_OVER);
        assertThat(first.enteredAt.get(VrrpState.BACKUP) - second.enteredAt.get(VrrpState.MASTER))
                .isLessThan(VirtualRouter.ANNOUNCEMENT_TIMEOUT_NANOS);
        ping(13, VIP);
        assertThat(isUp(11, "vrrp.51")).isFalse();
        assertThat(first.conflicts).isEmpty();
        assertThat(first.errors).isEmpty();
    }

    @Test
    void faultsAndKeepsForeignInterfaceWithSameName() {
        net.on(11, "ip link add vrrp.51 link eth0 type macvlan mode private");
        Engines.apply(one, List.of(spec().v3(TENTH).virtualMac().build())).join();
        awaitState(one, VrrpState.FAULT);
        assertThat(status(one).faults()).singleElement().asString().contains("vrrp.51", "ip link del vrrp.51");
        assertThat(net.on(11, "ip -d -o link show vrrp.51")).contains("mode private");
        net.on(11, "ip link del vrrp.51");
        awaitState(one, VrrpState.MASTER);
        assertThat(holds(11, "vrrp.51", VIP)).isTrue();
    }

    @Test
    void reportsConflictWithMasterOnSameMac() {
        for (int host : new int[] {11, 12}) {
            net.on(host, "nft add table ip t");
            net.on(host, "nft add chain ip t in { type filter hook input priority 0 ; }");
            net.on(host, "nft add rule ip t in ip protocol 112 drop");
        }
        Engines.apply(one, List.of(spec().v3(TENTH).virtualMac().build())).join();
        Engines.apply(two, List.of(spec().v3(TENTH).virtualMac().build())).join();
        awaitState(one, VrrpState.MASTER);
        awaitState(two, VrrpState.MASTER);
        await().until(() -> !first.conflicts.isEmpty() && !second.conflicts.isEmpty());
        assertThat(first.conflicts).containsOnly("10.77.0.100 is also in use by 00:00:5e:00:01:33");
    }

    @Test
    void sharesLinkBetweenBothFamilies() {
        Engines.apply(
                        one,
                        List.of(spec().v3(TENTH)
                                .excluded("fd00:77::101/64", "10.78.0.1/24")
                                .virtualMac()
                                .build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        ping(13, "fd00:77::101");
        assertThat(net.on(13, "ip neigh show to fd00:77::101")).contains("lladdr 00:00:5e:00:01:33");
        assertThat(net.on(11, "ip -4 route")).contains("10.78.0.0/24 dev vrrp.51");
        assertThat(net.on(11, "ip -6 addr show dev vrrp.51")).doesNotContain("fe80:");
        assertThat(first.errors).isEmpty();
    }

    /** On RHEL, udev enables the strict filter on every new link. */
    @Test
    void loosensStrictReversePathFilterAgain() {
        Engines.apply(one, List.of(spec().v3(TENTH.multipliedBy(3)).virtualMac().build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        String file = "/proc/sys/net/ipv4/conf/vrrp.51/rp_filter";
        net.on(11, "cp /proc/sys/net/ipv4/conf/vrrp.51/arp_ignore " + file);
        await().until(() -> net.on(11, "cat " + file).strip().equals("2"));
    }
}
