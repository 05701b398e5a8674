package dev.holdfast.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.holdfast.config.HoldfastConfig.PeersConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.peer.ClusterSecret;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the {@code peers} section, which configures the channel between the agents, and that no message reveals
 * a secret. The temporary directory also serves as systemd's credentials directory.
 */
class PeersReaderTest {
    private static final String SECRET = "0123456789abcdef0123456789abcdef";
    private static final String OLD_SECRET = "an old secret that is long enough";

    @TempDir
    Path directory;

    private HoconLoader loader() {
        return new HoconLoader(Map.of("CREDENTIALS_DIRECTORY", directory.toString()), () -> "host");
    }

    private static String config(String peers) {
        return """
                holdfast.vrrp.instances.VI_1 {
                  interface = eth0, virtual-router-id = 51, addresses = ["10.0.0.70/24"]
                }
                holdfast.peers { %s }
                """.formatted(peers);
    }

    private PeersConfig load(String peers) throws ConfigException {
        return loader().load("f.conf", config(peers)).config().peers();
    }

    private List<ConfigFault> faults(String peers) {
        return catchThrowableOfType(ConfigException.class, () -> load(peers)).faults();
    }

    private Path writeFile(String name, String text, String permissions) throws IOException {
        Path file = Files.writeString(directory.resolve(name), text);
        return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(permissions));
    }

    private static InetSocketAddress socketAddress(String address, int port) {
        return new InetSocketAddress(InetAddress.ofLiteral(address), port);
    }

    @Test
    void disablesChannelWithoutSecret() throws Exception {
        PeersConfig peers = load("");
        assertThat(peers.isEnabled()).isFalse();
        assertThat(peers.listen()).isEqualTo(socketAddress("0.0.0.0", 9652));
    }

    @Test
    void readsAllKeysAndHidesSecretsInToString() throws Exception {
        Path file = writeFile("new", SECRET + "\n", "rw-------");
        writeFile("old", OLD_SECRET + "\n", "r--r-----");

        PeersConfig peers = load("""
                listen = "[::]:7000", secret.file = "%s", other-secrets = [{ credential = old }, { file = "%s" }]
                seeds  = ["10.0.0.1", "10.0.0.2:7001", "fd00::3", "[fd00::4]", "[fd00::5]:7002"]
                """.formatted(file, file));

        assertThat(peers.isEnabled()).isTrue();
        assertThat(peers.listen()).isEqualTo(socketAddress("::", 7000));
        assertThat(peers.secrets()).containsExactly(ClusterSecret.parse(SECRET), ClusterSecret.parse(OLD_SECRET));
        assertThat(peers.seeds())
                .containsExactly(
                        socketAddress("10.0.0.1", 7000),
                        socketAddress("10.0.0.2", 7001),
                        socketAddress("fd00::3", 7000),
                        socketAddress("fd00::4", 7000),
                        socketAddress("fd00::5", 7002));
        assertThat(peers.toString()).doesNotContain(SECRET, OLD_SECRET);
    }

    @Test
    void rejectsSecretFileReadableByOthers() throws Exception {
        Path file = writeFile("open", SECRET, "rw-r-----");
        assertThat(faults("secret.file = \"" + file + "\"")).singleElement().satisfies(fault -> {
            assertThat(fault.reason()).isEqualTo(FaultReason.UNREADABLE);
            assertThat(fault.message())
                    .contains("chmod 600", "holdfast.peers.secret.file")
                    .doesNotContain(SECRET);
        });
    }

    @Test
    void rejectsShortSecretWithoutRevealingIt() throws Exception {
        Path file = writeFile("short", "s3cret", "rw-------");
        assertThat(faults("secret.file = \"" + file + "\""))
                .singleElement()
                .satisfies(fault -> assertThat(fault.message())
                        .contains("32..1024 bytes", "openssl rand -hex 32")
                        .doesNotContain("s3cret"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            secret = 0123456789abcdef0123456789abcdef                     | holdfast.peers.secret
            secret { file = 0123456789abcdef0123456789abcdef }            | absolute path
            secret { text = 0123456789abcdef0123456789abcdef }            | file or credential
            secret {}                                                     | file or credential
            secret { file = "/x", credential = y }                        | file or credential
            secret { credential = "../x" }                                | LoadCredential
            other-secrets = [0123456789abcdef0123456789abcdef]            | { file = PATH }
            other-secrets = 0123456789abcdef0123456789abcdef              | { file = PATH }
            other-secrets = [{ credential = c }]                          | uses to authenticate itself
            seeds  = ["10.0.0.70"]                                        | not VIPs
            seeds  = ["10.0.0.1", "10.0.0.1:9652"]                        | each agent only once
            seeds  = ["cube01"]                                           | IP address
            seeds  = ["224.0.0.18"]                                       | own IP addresses
            seeds  = ["10.0.0.1:0"]                                       | 1..65535
            listen = "localhost:1"                                        | IP address
            seed = []                                                     | did you mean seeds
            """)
    void reportsInvalidSettingWithoutRevealingSecret(String peers, String message) throws Exception {
        writeFile("c", SECRET, "rw-------");
        assertThat(faults(peers))
                .anySatisfy(fault -> assertThat(fault.message()).contains(message))
                .noneSatisfy(fault -> assertThat(fault.message()).contains(SECRET));
    }

    @Test
    void onlyWarnsAboutMissingSecretWhenValidating() throws Exception {
        LoadedConfig loaded = loader().forCheck().load("f.conf", config("secret.file = \"/no/such/file\""));
        assertThat(loaded.config().peers().isEnabled()).isTrue();
        assertThat(loaded.warnings()).anySatisfy(warning -> {
            assertThat(warning.reason()).isEqualTo(WarningReason.KEY_MISSING);
            assertThat(warning.message()).contains("/no/such/file");
        });
        assertThat(faults("secret.file = \"/no/such/file\"")).isNotEmpty();
    }

    /** Reading a FIFO would block, and truncating a long file would silently change the secret. */
    @Test
    void rejectsFifoAndOversizedSecretFile() throws Exception {
        Path fifo = directory.resolve("fifo");
        assertThat(new ProcessBuilder("mkfifo", "-m", "600", fifo.toString())
                        .start()
                        .waitFor())
                .isZero();
        assertThat(faults("secret.file = \"" + fifo + "\""))
                .extracting(ConfigFault::accepted)
                .containsExactly("it is not a regular file");
        Path large = writeFile("large", "a".repeat(5000), "rw-------");
        assertThat(faults("secret.file = \"" + large + "\""))
                .extracting(ConfigFault::accepted)
                .containsExactly("it is larger than 4096 bytes");
    }
}
