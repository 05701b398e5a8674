package dev.holdfast.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.config.AlertsConfig;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the {@code alerts} section. The word {@code s3cret} marks text that must never appear in any output. */
class AlertsReaderTest {
    private static HoldfastConfig load(String keys) throws ConfigException {
        return new HoconLoader(Map.of(), () -> "a")
                .load("test.conf", "holdfast {\n" + keys + "\n}")
                .config();
    }

    @ParameterizedTest
    @CsvSource({
        "https://ntfy.sh/s3cret, null, NTFY",
        "http://me:s3cret@ntfy.lan:8080/x, null, NTFY",
        "https://push.lan/s3cret, ntfy, NTFY",
        "https://hooks.slack.com/services/s3cret, null, SLACK",
        "https://discord.com/api/webhooks/1/s3cret/slack, null, SLACK",
        "http://[fd00::1]?token=s3cret, null, JSON",
        "https://ntfy.sh/s3cret, json, JSON",
        "https://chat.lan/hooks/s3cretabcdefghijklmnopqrst, null, SLACK",
        "https://push.lan/s3cret#format=ntfy, null, NTFY",
        "https://ntfy.sh/s3cret?a=b#Format=Slack, json, SLACK",
        "https://push.lan/s3cret#other, null, JSON"
    })
    void infersFormatFromUrlUnlessConfigured(String url, String format, AlertsConfig.Format expected)
            throws ConfigException {
        HoldfastConfig config =
                load("alerts { url = \"%s\", format = %s, command = /bin/echo s3cret }".formatted(url, format));
        assertThat(config.alerts().webhook().orElseThrow().format()).isEqualTo(expected);
        assertThat(config.toString()).doesNotContain("s3cret");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "alerts.url = \"ntfy.sh/s3cret\"",
                "alerts.url = \"ftp://x/s3cret\"",
                "alerts.url = \"https://x/s3cret#format=nfty\"",
                "alerts.url = \"https://x/s3cret s3cret\"",
                "alerts.url = \"https://x:99999/s3cret\"",
                "alerts.url = [\"https://x/s3cret\"]",
                "alerts = \"https://x/s3cret\"",
                "alerts.uri = \"https://x/s3cret\"",
                "alerts.format = \"https://x/s3cret\"",
                "alerts.command = \"https://x/s3cret\"",
                "alerts { url \"https://x/s3cret\" }",
                "alerts {\n\n\n\n url \"https://x/s3cret\"\n\n\n\n\n }",
                "alerts.url = \"https://x/s3cret",
                "alerts.url = x/s3cret?a=b"
            })
    void hidesUrlInErrorMessages(String keys) {
        assertThatThrownBy(() -> load(keys))
                .isInstanceOfSatisfying(
                        ConfigException.class,
                        e -> assertThat(e.faults().toString()).doesNotContain("s3cret"));
    }

    @Test
    void suggestsQuotesForUnquotedUrl() {
        assertThatThrownBy(() -> load("alerts { url = https://ntfy.sh/x }"))
                .isInstanceOfSatisfying(
                        ConfigException.class,
                        e -> assertThat(e.faults().toString()).contains("double quotes"));
    }

    @ParameterizedTest
    @CsvSource({"rw-r--r--, true", "rw-------, false"})
    void warnsIfFileWithUrlIsWorldReadable(String mode, boolean warns, @TempDir Path directory) throws Exception {
        Path included =
                Files.writeString(directory.resolve("alerts.conf"), "holdfast.alerts.url = \"https://x/s3cret\"");
        Files.setPosixFilePermissions(included, PosixFilePermissions.fromString(mode));
        Path main = Files.writeString(directory.resolve("holdfast.conf"), "include \"alerts.conf\"");
        assertThat(HoconLoader.ofThisHost().load(main, Files.readString(main)).warnings().stream()
                        .anyMatch(warning -> warning.reason() == WarningReason.SECRET_READABLE))
                .isEqualTo(warns);
    }
}
