package dev.holdfast.vrrp.engine;

import static dev.holdfast.vrrp.engine.SpecBuilder.spec;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.fsm.TransitionReason;
import dev.holdfast.vrrp.fsm.VrrpState;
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

/** The engine beside a real keepalived, in both roles. Ours is host 11, keepalived's host 12. */
@Tag("e2e")
@Timeout(120)
class KeepalivedInteropTest {

    @TempDir
    private Path folder;

    private TestNet net;
    private final RecordingListener told = new RecordingListener();
    private VrrpEngine engine;

    /**
     * One way to speak VRRP, as both sides are told.
     *
     * @param name for the test's name
     * @param ours changes our spec
     * @param keepalived goes into keepalived's vrrp_instance
     * @param intervalMillis the advertisement interval
     */
    record Dialect(String name, UnaryOperator<SpecBuilder> ours, String keepalived, int intervalMillis) {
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

        /** Host 12's, as the kernel makes link-local ones from a MAC. */
        IpAddress keepalivedAddress() {
            return IpAddress.parse(isIpv6() ? "fe80::aff:fe4d:c" : "10.77.0.12");
        }

        /** More than Master_Down_Interval, which is three intervals and less than a whole one as skew. */
        Duration masterDown() {
            return Duration.ofMillis(4L * intervalMillis + 250);
        }
    }

    static Stream<Dialect> dialects() {
        return Stream.of(
                new Dialect(
                        "version 2 with PASS",
                        s -> s.pass("PostgresReplication"),
                        "version 2\nadvert_int 1\nauthentication {\nauth_type PASS\nauth_pass PostgresReplication\n}",
                        1000),
                new Dialect("version 3, 100 ms", s -> s.v3(Duration.ofMillis(100)), "version 3\nadvert_int 0.1", 100),
                new Dialect(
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
        engine = net.engine(11, told);
    }

    @AfterEach
    void stopHosts() {
        if (net != null) {
            engine.close();
            net.close();
        }
    }

    private Process startKeepalived(Dialect dialect, int priority) throws IOException {
        return startKeepalived(dialect, priority, dialect.vip());
    }

    private Process startKeepalived(Dialect dialect, int priority, String vip) throws IOException {
        Path file = folder.resolve("keepalived.conf");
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
                """.formatted(priority, dialect.keepalived(), vip));
        return net.start(
                12,
                folder.resolve("keepalived.log"),
                "keepalived",
                "-n",
                "-l",
                "-D",
                "-P",
                "-f",
                file.toString(),
                "-p",
                folder.resolve("main.pid").toString(),
                "-r",
                folder.resolve("vrrp.pid").toString());
    }

    private boolean holds(Dialect dialect, int host) {
        String address = dialect.vip().substring(0, dialect.vip().indexOf('/'));
        return dialect.isIpv6() ? net.hasIpv6Address(host, address) : net.hasAddress(host, address);
    }

    private void startOurs(Dialect dialect, int priority) {
        Engines.apply(
                        engine,
                        List.of(dialect.ours().apply(spec().priority(priority)).build()))
                .join();
    }

    private InstanceStatus ours() {
        return engine.status().join().getFirst();
    }

    private void awaitOurs(VrrpState state) {
        await().pollInterval(Duration.ofMillis(10)).until(() -> ours().state() == state);
    }

    private String log() throws IOException {
        return Files.readString(folder.resolve("keepalived.log"));
    }

    @ParameterizedTest
    @MethodSource("dialects")
    void takesOverFromSilentKeepalivedAndGivesBack(Dialect dialect) throws IOException {
        Process first = startKeepalived(dialect, 150);
        await().until(() -> holds(dialect, 12));
        startOurs(dialect, 100);
        await().until(() -> ours().advertisementsReceived() > 0);
        assertThat(ours().masterAddress()).hasToString("Optional[" + dialect.keepalivedAddress() + "]");
        assertThat(ours().masterPriority()).isEqualTo(150);

        net.cut(12, true);
        awaitOurs(VrrpState.MASTER);
        assertThat(told.transitions.getLast().reason()).isEqualTo(TransitionReason.MASTER_DOWN);
        assertThat(holds(dialect, 11)).isTrue();

        net.cut(12, false);
        awaitOurs(VrrpState.BACKUP);
        assertThat(holds(dialect, 11)).isFalse();
        assertThat(holds(dialect, 12)).isTrue();
        assertThat(ours().rejected()).isEmpty();
        assertThat(told.troubles).isEmpty();
        first.destroy();
        awaitOurs(VrrpState.MASTER);
        assertThat(told.transitions.getLast().reason()).isEqualTo(TransitionReason.MASTER_RESIGNED);
    }

    /** It speaks from the address that we hold meanwhile. */
    @Test
    void returnsAddressToKeepalivedOwner() throws IOException {
        String own = "10.77.0.12/24";
        startKeepalived(new Dialect("", s -> s, "version 3\nadvert_int 0.1\nmcast_src_ip 10.77.0.12", 100), 255, own);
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
    @MethodSource("dialects")
    void keepalivedFollowsAndTakesOverOnLeave(Dialect dialect) throws IOException {
        startOurs(dialect, 150);
        awaitOurs(VrrpState.MASTER);
        startKeepalived(dialect, 100);
        await().until(() -> log().contains("Entering BACKUP STATE"));
        // A keepalived that rejected our advertisements would have taken the role by then.
        await().pollDelay(dialect.masterDown()).until(() -> true);
        assertThat(holds(dialect, 12)).isFalse();
        assertThat(log()).doesNotContain("MASTER STATE");

        Engines.apply(engine, List.of()).join();
        assertThat(holds(dialect, 11)).isFalse();
        await().until(() -> holds(dialect, 12));
        assertThat(log()).as("it need not wait for more than the skew").contains("received priority 0 advertisement");

        startOurs(dialect, 150);
        awaitOurs(VrrpState.MASTER);
        await().until(() -> !holds(dialect, 12));
    }
}
