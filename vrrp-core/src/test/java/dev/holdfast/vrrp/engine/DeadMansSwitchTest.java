package dev.holdfast.vrrp.engine;

import static dev.holdfast.vrrp.engine.SpecBuilder.spec;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.wire.VrrpVersion;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that the kernel removes a VIP when the agent stops renewing its lifetime. */
@Tag("e2e")
@Timeout(120)
class DeadMansSwitchTest {
    private static final String VIP = "10.77.0.100";
    private static final Duration TENTH = Duration.ofMillis(100);

    @TempDir
    private Path directory;

    private TestNet net;
    private final RecordingListener listener = new RecordingListener();

    @BeforeEach
    void startHosts() {
        TestNet.assumePossible();
        net = new TestNet(11, 12);
    }

    @AfterEach
    void stopHosts() {
        if (net != null) {
            net.close();
        }
    }

    private String shown() {
        return net.on(11, "ip -o -4 addr show dev eth0 to " + VIP);
    }

    private static void awaitMaster(VrrpEngine engine) {
        await().until(() -> engine.status().join().getFirst().state() == VrrpState.MASTER);
    }

    @ParameterizedTest
    @CsvSource({
        "V2, 100, 1000, 3, 4",
        "V2, 255, 1000, 3, 4",
        "V2, 100, 3000, 3, 10",
        "V3, 100, 500, 3, 3",
        "V3, 100, 100, 3, 2",
        "V3, 1, 10, 3, 2",
        "V3, 100, 150, 9, 3",
        "V2, 100, 1000, 8, 9",
        "V3, 100, 40950, 3, 148"
    })
    void roundsAutomaticLifetimeUpFromMasterDownInterval(
            VrrpVersion version, int priority, long intervalMillis, int advertisements, long seconds) {
        assertThat(InstanceSpec.automaticVipLifetime(
                        version, priority, Duration.ofMillis(intervalMillis), advertisements))
                .isEqualTo(Duration.ofSeconds(seconds));
    }

    @ParameterizedTest
    @CsvSource({"KILL", "STOP"})
    void addressExpiresWhenMasterIsKilledOrStopped(String signal) throws IOException {
        Process master = EngineProcess.start(net, 11, directory.resolve("log"), 100, 200);
        await().until(() -> net.hasAddress(11, VIP));
        TestNet.run("kill -" + signal + " " + master.pid());
        // Without a lifetime, the address would stay forever.
        await().until(() -> !net.hasAddress(11, VIP));
    }

    @Test
    void liveMasterKeepsAddressBeyondLifetime() {
        try (VrrpEngine engine = net.engine(11, listener)) {
            Engines.apply(engine, List.of(spec().v3(TENTH).build())).join();
            awaitMaster(engine);
            assertThat(shown())
                    .containsPattern("valid_lft [12]sec preferred_lft [12]sec")
                    .doesNotContain("deprecated");
            await().during(Duration.ofMillis(2_500))
                    .until(() -> net.hasAddress(11, VIP) && !shown().contains("deprecated"));
            assertThat(listener.errors).isEmpty();
        }
        assertThat(net.hasAddress(11, VIP)).isFalse();
    }

    @Test
    void renewalNeverRestoresReleasedAddress() {
        try (VrrpEngine engine = net.engine(11, listener)) {
            Engines.apply(engine, List.of(spec().v3(TENTH).build())).join();
            awaitMaster(engine);
            Engines.apply(engine, List.of()).join();
            // Without failFast, the wait would start over once a restored address has expired again.
            await().failFast("the address is back", () -> net.hasAddress(11, VIP))
                    .during(Duration.ofMillis(1_500))
                    .until(() -> true);
        }
    }

    @Test
    void reloadTogglesLifetime() {
        try (VrrpEngine engine = net.engine(11, listener)) {
            Engines.apply(
                            engine,
                            List.of(spec().v3(TENTH).vipLifetime(Duration.ZERO).build()))
                    .join();
            awaitMaster(engine);
            assertThat(shown()).contains("valid_lft forever");
            Engines.apply(
                            engine,
                            List.of(spec().v3(TENTH)
                                    .vipLifetime(Duration.ofSeconds(30))
                                    .build()))
                    .join();
            await().until(() -> shown().matches("(?s).*valid_lft (30|2\\d)sec.*"));
            Engines.apply(
                            engine,
                            List.of(spec().v3(TENTH).vipLifetime(Duration.ZERO).build()))
                    .join();
            await().until(() -> shown().contains("valid_lft forever"));
            assertThat(listener.transitions).hasSize(2);
            assertThat(listener.errors).isEmpty();
        }
    }

    @Test
    void ownersOwnAddressNeverExpires() {
        try (VrrpEngine engine = net.engine(11, listener)) {
            Engines.apply(
                            engine,
                            List.of(spec().priority(255).addresses("10.77.0.11").build()))
                    .join();
            awaitMaster(engine);
            assertThat(net.on(11, "ip -o -4 addr show dev eth0")).contains("valid_lft forever");
        }
    }
}
