package dev.holdfast.vrrp.engine;

import static dev.holdfast.vrrp.engine.SpecBuilder.spec;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.EngineSpec;
import dev.holdfast.vrrp.engine.spec.EngineSpec.GroupSpec;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a sync group on host 11 against the same group in a real keepalived on host 12. */
@Tag("e2e")
@Timeout(120)
class KeepalivedSyncGroupTest {

    @TempDir
    private Path directory;

    private TestNet net;
    private final RecordingListener listener = new RecordingListener();
    private VrrpEngine engine;

    @BeforeEach
    void startHosts() {
        TestNet.assumePossible();

        net = new TestNet(11, 12);
        net.addSecondLink(11, 12);
        engine = net.engine(11, listener);
    }

    @AfterEach
    void stopHosts() {
        if (net != null) {
            engine.close();
            net.close();
        }
    }

    private void startKeepalived(int priority) throws IOException {
        Path file = Files.writeString(directory.resolve("keepalived.conf"), """
                vrrp_sync_group G1 {
                  group {
                    outer
                    inner
                  }
                }
                vrrp_instance outer {
                  version 3
                  advert_int 0.1
                  interface eth0
                  virtual_router_id 51
                  priority %1$d
                  virtual_ipaddress { 10.77.0.100/24 }
                }
                vrrp_instance inner {
                  version 3
                  advert_int 0.1
                  interface eth1
                  virtual_router_id 51
                  priority %1$d
                  virtual_ipaddress { 10.78.0.100/24 }
                }
                """.formatted(priority));
        net.start(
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

    private void startOurs(int priority) {
        SpecBuilder outer = spec().name("outer").priority(priority).v3(Duration.ofMillis(100));
        InstanceSpec first = outer.build();
        InstanceSpec second =
                outer.name("inner").on("eth1").addresses("10.78.0.100/24").build();
        engine.apply(
                        new EngineSpec(
                                List.of(first, second),
                                List.of(new GroupSpec("G1", List.of("outer", "inner"))),
                                Duration.ZERO,
                                Map.of()),
                        Set.of())
                .join();
    }

    private void awaitOwner(int host) {
        int other = host == 11 ? 12 : 11;
        await().until(() -> net.hasAddress(host, "10.77.0.100")
                && net.hasAddress(host, "10.78.0.100")
                && !net.hasAddress(other, "10.77.0.100")
                && !net.hasAddress(other, "10.78.0.100"));
    }

    @Test
    void movesGroupToKeepalivedAndBackOnLocalLinkFailure() throws IOException {
        startOurs(150);
        awaitOwner(11);
        startKeepalived(100);
        await().until(() ->
                Files.readString(directory.resolve("keepalived.log")).contains("Entering BACKUP STATE"));

        net.secondCarrier(11, false);
        awaitOwner(12);
        assertThat(engine.engineStatus().join().groups().getFirst().state()).isEqualTo(VrrpState.FAULT);
        net.secondCarrier(11, true);
        awaitOwner(11);
        assertThat(listener.groups).containsExactly("G1 BACKUP", "G1 MASTER", "G1 FAULT", "G1 BACKUP", "G1 MASTER");
    }

    @Test
    void movesGroupFromKeepalivedAndBackOnRemoteLinkFailure() throws IOException {
        startKeepalived(150);
        await().until(() -> net.hasAddress(12, "10.78.0.100"));
        startOurs(100);

        net.secondCarrier(12, false);
        awaitOwner(11);
        net.secondCarrier(12, true);
        awaitOwner(12);
        assertThat(listener.groups).containsExactly("G1 BACKUP", "G1 MASTER", "G1 BACKUP");
    }
}
