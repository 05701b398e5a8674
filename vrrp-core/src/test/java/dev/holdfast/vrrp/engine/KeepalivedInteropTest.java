package dev.holdfast.vrrp.engine;

import static dev.holdfast.vrrp.engine.SpecBuilder.spec;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.vrrp.election.TransitionReason;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.net.IpAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the engine on host 11 against a real keepalived on host 12, with each of them as MASTER. */
@Tag("e2e")
@Timeout(120)
class KeepalivedInteropTest {

    @TempDir
    private Path directory;

    private TestNet net;
    private final RecordingListener listener = new RecordingListener();
    private VrrpEngine engine;

    /**
     * A protocol variant, with the equivalent configuration for both sides.
     *
     * @param name the display name of the test case
     * @param ours applies the variant to the engine's spec
     * @param keepalived the lines for keepalived's vrrp_instance block
     * @param intervalMillis the advertisement interval
     */
    record Variant(String name, UnaryOperator<SpecBuilder> ours, String keepalived, int intervalMillis) {
        @Override
        public String toString() {
            return name;
        }

        boolean isIpv6() {
            return keepalived.contains("native_ipv6");
        }

        String vip() {
            return isIpv6() ? "fd00:77::100/64" : "10.77.0.100/24";
        }

        /** Returns the address of host 12. For IPv6, that is the link-local address derived from its MAC. */
        IpAddress keepalivedAddress() {
            return IpAddress.parse(isIpv6() ? "fe80::aff:fe4d:c" : "10.77.0.12");
        }

        /** Returns an upper bound for Master_Down_Interval, which is three intervals plus a skew of less than one. */
        Duration masterDown() {
            return Duration.ofMillis(4L * intervalMillis + 250);
        }
    }

    static Stream<Variant> variants() {
        return Stream.of(
                new Variant(
                        "version 2 with PASS",
                        s -> s.pass("PostgresReplication"),
                        "version 2\nadvert_int 1\nauthentication {\nauth_type PASS\nauth_pass PostgresReplication\n}",
                        1000),
                new Variant("version 3, 100 ms", s -> s.v3(Duration.ofMillis(100)), "version 3\nadvert_int 0.1", 100),
                new Variant(
                        "version 3 over IPv6",
                        s -> s.ipv6(Duration.ofMillis(100)),
                        "version 3\nnative_ipv6\nadvert_int 0.1",
                        100));
    }

    @BeforeEach
    void startHosts() {
        TestNet.assumePossible();

        net = new TestNet(11, 12);
        net.enableIpv6(11, 12);
        engine = net.engine(11, listener);
    }

    @AfterEach
    void stopHosts() {
        if (net != null) {
            engine.close();
            net.close();
        }
    }

    private Process startKeepalived(Variant variant, int priority) throws IOException {
        return startKeepalived(variant, priority, variant.vip());
    }

    private Process startKeepalived(Variant variant, int priority, String vip) throws IOException {
        Path file = directory.resolve("keepalived.conf");
        Files.writeString(file, """
                global_defs {
                  enable_script_security
                }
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
                """.formatted(priority, variant.keepalived(), vip));
        return net.start(
                12,
                directory.resolve("keepalived.log"),
                "keepalived",
                "-n",
                "-l",
                "-D",
                "-P",
                "-f",
                file.toString(),
                "-p",
                directory.resolve("main.pid").toString(),
                "-r",
                directory.resolve("vrrp.pid").toString());
    }

    private boolean holds(Variant variant, int host) {
        String address = variant.vip().substring(0, variant.vip().indexOf('/'));
        return variant.isIpv6() ? net.hasIpv6Address(host, address) : net.hasAddress(host, address);
    }

    private void startOurs(Variant variant, int priority) {
        Engines.apply(
                        engine,
                        List.of(variant.ours().apply(spec().priority(priority)).build()))
                .join();
    }

    private InstanceStatus ours() {
        return engine.status().join().getFirst();
    }

    private void awaitOurs(VrrpState state) {
        await().pollInterval(Duration.ofMillis(10)).until(() -> ours().state() == state);
    }

    private String log() throws IOException {
        return Files.readString(directory.resolve("keepalived.log"));
    }

    @ParameterizedTest
    @MethodSource("variants")
    void takesOverFromSilentKeepalivedAndGivesBack(Variant variant) throws IOException {
        Process first = startKeepalived(variant, 150);
        await().until(() -> holds(variant, 12));
        startOurs(variant, 100);
        await().until(() -> ours().advertisementsReceived() > 0);
        assertThat(ours().masterAddress()).hasToString("Optional[" + variant.keepalivedAddress() + "]");
        assertThat(ours().masterPriority()).isEqualTo(150);

        net.cut(12, true);
        awaitOurs(VrrpState.MASTER);
        assertThat(listener.transitions.getLast().reason()).isEqualTo(TransitionReason.MASTER_DOWN);
        assertThat(holds(variant, 11)).isTrue();

        net.cut(12, false);
        awaitOurs(VrrpState.BACKUP);
        assertThat(holds(variant, 11)).isFalse();
        assertThat(holds(variant, 12)).isTrue();
        assertThat(ours().rejected()).isEmpty();
        assertThat(listener.errors).isEmpty();
        first.destroy();
        awaitOurs(VrrpState.MASTER);
        assertThat(listener.transitions.getLast().reason()).isEqualTo(TransitionReason.MASTER_RESIGNED);
    }

    /** As the owner, keepalived sends from the very address that the engine currently has as its VIP. */
    @Test
    void returnsAddressToKeepalivedOwner() throws IOException {
        String own = "10.77.0.12/24";
        startKeepalived(new Variant("", s -> s, "version 3\nadvert_int 0.1\nmcast_src_ip 10.77.0.12", 100), 255, own);
        Engines.apply(
                        engine,
                        List.of(spec().v3(Duration.ofMillis(100)).addresses(own).build()))
                .join();
        await().until(() -> ours().advertisementsReceived() > 0);

        net.cut(12, true);
        awaitOurs(VrrpState.MASTER);
        net.cut(12, false);
        awaitOurs(VrrpState.BACKUP);
        assertThat(ours().heldAddresses()).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("variants")
    void keepalivedFollowsAndTakesOverOnLeave(Variant variant) throws IOException {
        startOurs(variant, 150);
        awaitOurs(VrrpState.MASTER);
        startKeepalived(variant, 100);
        await().until(() -> log().contains("Entering BACKUP STATE"));
        // If keepalived rejected our advertisements, it would become MASTER within this time.
        await().pollDelay(variant.masterDown()).until(() -> true);
        assertThat(holds(variant, 12)).isFalse();
        assertThat(log()).doesNotContain("MASTER STATE");

        Engines.apply(engine, List.of()).join();
        assertThat(holds(variant, 11)).isFalse();
        await().until(() -> holds(variant, 12));
        assertThat(log())
                .as("keepalived only has to wait for the skew time")
                .contains("received priority 0 advertisement");

        startOurs(variant, 150);
        awaitOurs(VrrpState.MASTER);
        await().until(() -> !holds(variant, 12));
    }
}
