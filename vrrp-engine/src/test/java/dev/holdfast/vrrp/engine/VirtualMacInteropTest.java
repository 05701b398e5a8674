package dev.holdfast.vrrp.engine;

import static dev.holdfast.vrrp.engine.SpecBuilder.spec;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.vrrp.engine.spec.VirtualMac;
import dev.holdfast.vrrp.fsm.VrrpState;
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
 * The virtual MAC beside a keepalived with {@code use_vmac}. Ours is host 11, keepalived's host 12, host 13 a neighbor.
 */
@Timeout(180)
class VirtualMacInteropTest extends TwoEngines {

    @TempDir
    private Path folder;

    /** One way to speak VRRP, as both sides are told. */
    record Dialect(
            String name, UnaryOperator<SpecBuilder> ours, String keepalived, String vip, String link, String mac) {
        @Override
        public String toString() {
            return name;
        }

        /** More than Master_Down_Interval, which is three intervals and less than a whole one as skew. */
        Duration masterDown() {
            return keepalived.contains("advert_int 0.1") ? Duration.ofMillis(650) : Duration.ofMillis(4_250);
        }
    }

    static Stream<Dialect> dialects() {
        String ipv4 = "10.77.0.100";
        String mac = "00:00:5e:00:01:33";
        return Stream.of(
                new Dialect(
                        "version 2",
                        SpecBuilder::virtualMac,
                        "version 2\nadvert_int 1\nuse_vmac",
                        ipv4,
                        "vrrp.51",
                        mac),
                new Dialect(
                        "version 3",
                        s -> s.v3(TENTH).virtualMac(),
                        "version 3\nadvert_int 0.1\nuse_vmac",
                        ipv4,
                        "vrrp.51",
                        mac),
                new Dialect(
                        // It hears advertisements on its own interface, and there none with the virtual MAC.
                        "version 3, advertisements from the base",
                        s -> s.v3(TENTH).virtualMac(VirtualMac.Transmit.BASE),
                        "version 3\nadvert_int 0.1\nuse_vmac\nvmac_xmit_base",
                        ipv4,
                        "vrrp.51",
                        mac),
                new Dialect(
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
        // keepalived leaves this to the operator; without it, its host asks with the VIP and its own MAC.
        hosts.on(12, "sysctl -qw net.ipv4.conf.eth0.arp_announce=2");
    }

    private Process startKeepalived(Dialect dialect, int priority) throws IOException {
        Path file = folder.resolve("keepalived.conf");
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
                priority, dialect.keepalived(), dialect.vip() + (dialect.vip().contains(":") ? "/64" : "/24")));
        return net.start(
                12,
                folder.resolve("keepalived.log"),
                "keepalived",
                "-n",
                "-l",
                "-P",
                "-f",
                file.toString(),
                "-p",
                folder.resolve("main.pid").toString(),
                "-r",
                folder.resolve("vrrp.pid").toString());
    }

    private boolean holds(int host, Dialect dialect) {
        return net.on(host, "ip -o addr show")
                .lines()
                .anyMatch(l -> l.contains(": " + dialect.link() + " ") && l.contains(" " + dialect.vip() + "/"));
    }

    private void ping(Dialect dialect) {
        await().ignoreExceptions().untilAsserted(() -> net.on(13, "ping -c 1 -W 1 " + dialect.vip()));
    }

    private Path monitorNeighbors() throws IOException {
        Path output = folder.resolve("neighbors");
        net.start(13, output, "ip", "monitor", "neigh");
        return output;
    }

    private static void assertNeverAnother(Path neighbors, Dialect dialect) throws IOException {
        assertThat(Files.readString(neighbors).lines())
                .filteredOn(line -> line.startsWith(dialect.vip() + " ") && line.contains("lladdr"))
                .isNotEmpty()
                .allSatisfy(line -> assertThat(line).contains("lladdr " + dialect.mac()));
    }

    @ParameterizedTest
    @MethodSource("dialects")
    void takesOverFromKeepalivedWithSameMac(Dialect dialect) throws IOException {
        Process keepalived = startKeepalived(dialect, 150);
        await().until(() -> holds(12, dialect));
        Engines.apply(one, List.of(dialect.ours().apply(spec().priority(100)).build()))
                .join();
        await().until(() -> status(one).advertisementsReceived() > 2);
        assertThat(status(one).state()).isEqualTo(VrrpState.BACKUP);
        Path neighbors = monitorNeighbors();
        ping(dialect);

        net.cut(12, true);
        awaitState(one, VrrpState.MASTER);
        ping(dialect);
        net.cut(12, false);
        awaitState(one, VrrpState.BACKUP);
        await().until(() -> net.whereIs(dialect.mac()) == 12);
        ping(dialect);
        keepalived.destroy();
        awaitState(one, VrrpState.MASTER);
        ping(dialect);
        await().until(() -> net.whereIs(dialect.mac()) == 11);
        assertNeverAnother(neighbors, dialect);
        assertThat(status(one).rejected()).isEmpty();
        assertThat(first.troubles).isEmpty();
        assertThat(first.conflicts).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("dialects")
    void keepalivedFollowsAndTakesOverWithSameMac(Dialect dialect) throws IOException {
        Engines.apply(one, List.of(dialect.ours().apply(spec().priority(150)).build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        startKeepalived(dialect, 100);
        await().until(() -> Files.readString(folder.resolve("keepalived.log")).contains("Entering BACKUP STATE"));
        // A keepalived that did not hear our advertisements would take the role by then.
        await().pollDelay(dialect.masterDown()).until(() -> true);
        assertThat(Files.readString(folder.resolve("keepalived.log"))).doesNotContain("MASTER STATE");
        Path neighbors = monitorNeighbors();
        ping(dialect);

        Engines.apply(one, List.of()).join();
        await().until(() -> holds(12, dialect));
        ping(dialect);
        await().until(() -> net.whereIs(dialect.mac()) == 12);

        Engines.apply(one, List.of(dialect.ours().apply(spec().priority(150)).build()))
                .join();
        awaitState(one, VrrpState.MASTER);
        await().until(() -> !holds(12, dialect));
        ping(dialect);
        await().until(() -> net.whereIs(dialect.mac()) == 11);
        assertNeverAnother(neighbors, dialect);
        assertThat(status(one).rejected()).isEmpty();
    }
}
