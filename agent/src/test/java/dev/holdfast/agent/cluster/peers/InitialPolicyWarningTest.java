package dev.holdfast.agent.cluster.peers;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.holdfast.agent.cluster.ClusterSettings;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.loader.HoconLoader;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.swarm.host.StateDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests when {@link ClusterSettings} warns that this host's initial policy is not in effect. */
class InitialPolicyWarningTest {
    private final Logger logger = (Logger) LoggerFactory.getLogger(ClusterSettings.class);
    private final ListAppender<ILoggingEvent> warnings = new ListAppender<>();

    @TempDir
    Path directory;

    @BeforeEach
    void captureWarnings() {
        warnings.start();
        logger.setLevel(Level.WARN);
        logger.addAppender(warnings);
    }

    @AfterEach
    void stopCapturing() {
        logger.detachAppender(warnings);
        logger.setLevel(null);
    }

    private HoldfastConfig config(String initialPolicy) throws ConfigException, IOException {
        Path token = Files.writeString(directory.resolve("token"), "0123456789abcdef0123456789abcdef");
        Files.setPosixFilePermissions(token, PosixFilePermissions.fromString("rw-------"));
        String text = """
                holdfast.vrrp.instances.A { interface = e, virtual-router-id = 1, addresses = [10.0.0.70] }
                holdfast.peers.secret.file = "%s"
                holdfast.swarm.heal.initial-policy = %s
                """.formatted(token, initialPolicy);
        return HoconLoader.ofThisHost().load("test", text).config();
    }

    private Membership openMembership(HoldfastConfig config) {
        Membership membership =
                new Membership(() -> StateDirectory.in(directory), () -> ManagerOnlySettingsTest.NO_SWARM);
        membership.open(ClusterIdentity.of(config));
        return membership;
    }

    private static ClusterSettings start(HoldfastConfig config, Membership membership) {
        ClusterSettings settings = new ClusterSettings(config, membership, /* peers= */ null, _ -> {});
        settings.apply(config);
        return settings;
    }

    @Test
    void warnsOnceIfTheClusterHasAnotherInitialPolicy() throws Exception {
        HoldfastConfig config = config("manual");
        Membership membership = openMembership(config);
        ClusterSettings settings = start(config, membership);
        assertThat(warnings.list).isEmpty();

        membership.setIfAbsent(SettingKey.POLICY, "observe");
        settings.refresh();
        settings.apply(config);

        assertThat(warnings.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .containsExactly("The policy in effect is observe, not this host's initial policy manual"
                        + " (swarm.heal.initial-policy or HOLDFAST_POLICY)."
                        + " To change it on all hosts, run: sudo holdfast set policy manual");
    }

    @Test
    void staysSilentAfterAnOperatorHasSetThePolicy() throws Exception {
        HoldfastConfig config = config("manual");
        Membership membership = openMembership(config);
        ClusterSettings settings = start(config, membership);

        membership.set(SettingKey.POLICY, "guarded");
        settings.refresh();
        settings.apply(config);
        start(config, openMembership(config));

        assertThat(warnings.list).isEmpty();
    }

    @Test
    void warnsIfTheInitialPolicyIsEditedAfterThePolicyWasSet() throws Exception {
        HoldfastConfig config = config("manual");
        Membership membership = openMembership(config);
        membership.set(SettingKey.POLICY, "guarded");

        start(config, membership).apply(config("observe"));

        assertThat(warnings.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .singleElement()
                .asString()
                .contains("not this host's initial policy observe");
    }
}
