package dev.holdfast.vrrp.engine;

import static dev.holdfast.vrrp.engine.SpecBuilder.spec;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.VirtualMac;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests the virtual MAC against keepalived's {@code use_vmac}. The engine runs on host 11 and keepalived on host 12.
 * Host 13 is a neighbor.
 */
@Timeout(180)
class VirtualMacInteropTest extends TwoEngines {

    @TempDir
    private Path directory;

    /** A protocol variant, with the equivalent configuration for both sides. */
    record Variant(
            String name, UnaryOperator<SpecBuilder> ours, String keepalived, String vip, String link, String mac) {
        @Override
        public String toString() {
            return name;
        }

        /** Returns an upper bound for Master_Down_Interval, which is three intervals plus a skew of less than one. */
        Duration masterDown() {
            return keepalived.contains("advert_int 0.1") ? Duration.ofMillis(650) : Duration.ofMillis(4_250);
        }
    }

    static Stream<Variant> variants() {
        String ipv4 = "10.77.0.100";
        String mac = "00:00:5e:00:01:33";
        return Stream.of(
                new Variant(
                        "version 2",
                        SpecBuilder::virtualMac,
                        "version 2\nadvert_int 1\nuse_vmac",
                        ipv4,
                        "vrrp.51",
                        mac),
                new Variant(
                        "version 3",
                        s -> s.v3(TENTH).virtualMac(),
                        "version 3\nadvert_int 0.1\nuse_vmac",
                        ipv4,
                        "vrrp.51",
                        mac),
                new Variant(
                        // In this mode, keepalived listens on the base interface, where frames from the virtual MAC do
                        // not arrive.
                        "version 3, advertisements from the base",
                        s -> s.v3(TENTH).virtualMac(VirtualMac.Transmit.BASE),
                        "version 3\nadvert_int 0.1\nuse_vmac\nvmac_xmit_base",
                        ipv4,
                        "vrrp.51",
                        mac),
                new Variant(
                        "version 3 over IPv6",
                        s -> s.ipv6(TENTH).virtualMac(),
                        "version 3\nnative_ipv6\nadvert_int 0.1\nuse_vmac vrrp6.51",
                        "fd00:77::100",
                        "vrrp6.51",
                        "00:00:5e:00:02:33"));
    }

    @Override
    void prepare(TestNet hosts) {

        hosts.enableIpv6(11, 12, 13);
        // keepalived leaves this setting to the operator. Without it, the host sends ARP requests with the VIP and its
        // physical MAC.
        hosts.on(12, "sysctl -qw net.ipv4.conf.eth0.arp_announce=2");
    }

    private Process startKeepalived(Variant variant, int priority) throws IOException {
        Path file = directory.resolve("keepalived.conf");
        Files.writeString(file, """
                vrrp_instance VI_1 {
                  state BACKUP
                  interface eth0
                  virtual_router_id 51
                  priority %d
                  %s
                  virtual_ipaddress {
                    %s
                  }
                }
                """.formatted(
                priority, variant.keepalived(), variant.vip() + (variant.vip().contains(":") ? "/64" : "/24")));
        return net.start(
                12,
                directory.resolve("keepalived.log"),
                "keepalived",
                "-n",
                "-l",
                "-P",
                "-f",
                file.toString(),
                "-p",
                directory.resolve("main.pid").toString(),
                "-r",
                directory.resolve("vrrp.pid").toString());
    }

    private boolean holds(int host, Variant variant) {
        return net.on(host, "ip -o addr show")
                .lines()
                .anyMatch(l -> l.contains(": " + variant.link() + " ") && l.contains(" " + variant.vip() + "/"));
    }

    private void ping(Variant variant) {
        await().ignoreExceptions().untilAsserted(() -> net.on(13, "ping -c 1 -W 1 " + variant.vip()));
    }

    private Path monitorNeighbors() throws IOException {
        Path output = directory.resolve("neighbors");
        net.start(13, output, "ip", "monitor", "neigh");
        return output;
    }

    private static void assertNeverAnother(Path neighbors, Variant variant) throws IOException {
        assertThat(Files.readString(neighbors).lines())
                .filteredOn(line -> line.startsWith(variant.vip() + " ") && line.contains("lladdr"))
                .isNotEmpty()
                .allSatisfy(line -> assertThat(line).contains("lladdr " + variant.mac()));
    }

    @ParameterizedTest
    @MethodSource("variants")
    void takesOverFromKeepalivedWithSameMac(Variant variant) throws IOException {
        Process keepalived = startKeepalived(variant, 150);
        await().until(() -> holds(12, variant));
        Engines.apply(one, List.of(variant.ours().apply(spec().priority(100)).build()))
                .join();
        await().until(() -> status(one).advertisementsReceived() > 2);
        assertThat(status(one).state()).isEqualTo(VrrpState.BACKUP);
        Path neighbors = monitorNeighbors();
        ping(variant);

        net.cut(12, true);
        awaitState(one, VrrpState.MASTER);
        ping(variant);
        net.cut(12, false);
        awaitState(one, VrrpState.BACKUP);
        await().until(() -> net.hostWithMac(variant.mac()) == 12);
        ping(variant);
        keepalived.destroy();
        awaitState(one, VrrpState.MASTER);
        ping(variant);
        await().until(() -> net.hostWithMac(variant.mac()) == 11);
        assertNeverAnother(neighbors, variant);
        assertThat(status(one).rejected()).isEmpty();
        assertThat(first.errors).isEmpty();
        assertThat(first.conflicts).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("variants")
    void keepalivedFollowsAndTakesOverWithSameMac(Variant variant) throws IOException {
        Engines.apply(one, List.of(variant.ours().apply(spec().priority(150)).build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        startKeepalived(variant, 100);
        await().until(() ->
                Files.readString(directory.resolve("keepalived.log")).contains("Entering BACKUP STATE"));
        // If keepalived did not receive our advertisements, it would become MASTER within this time.
        await().pollDelay(variant.masterDown()).until(() -> true);
        assertThat(Files.readString(directory.resolve("keepalived.log"))).doesNotContain("MASTER STATE");
        Path neighbors = monitorNeighbors();
        ping(variant);

        Engines.apply(one, List.of()).join();
        await().until(() -> holds(12, variant));
        ping(variant);
        await().until(() -> net.hostWithMac(variant.mac()) == 12);

        Engines.apply(one, List.of(variant.ours().apply(spec().priority(150)).build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        await().until(() -> !holds(12, variant));
        ping(variant);
        await().until(() -> net.hostWithMac(variant.mac()) == 11);
        assertNeverAnother(neighbors, variant);
        assertThat(status(one).rejected()).isEmpty();
    }
}
