package dev.holdfast.agent.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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

class AlertsReaderTest {
    private static HoldfastConfig load(String keys) throws ConfigException {
        return new HoconLoader(Map.of(), () -> "a")
                .load("test.conf", "holdfast {\n" + keys + "\n}")
                .config();
    }

    @ParameterizedTest
    @CsvSource({
        "https://ntfy.sh/hush, null, NTFY",
        "http://me:hush@ntfy.lan:8080/x, null, NTFY",
        "https://push.lan/hush, ntfy, NTFY",
        "https://hooks.slack.com/services/hush, null, SLACK",
        "https://discord.com/api/webhooks/1/hush/slack, null, SLACK",
        "http://[fd00::1]?token=hush, null, JSON",
        "https://ntfy.sh/hush, json, JSON"
    })
    void theFormatFollowsTheUrl(String url, String format, AlertsConfig.Format expected) throws ConfigException {
        HoldfastConfig config =
                load("alerts { url = \"%s\", format = %s, command = /bin/echo hush }".formatted(url, format));
        assertThat(config.alerts().webhook().orElseThrow().format()).isEqualTo(expected);
        assertThat(config.toString()).doesNotContain("hush");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "alerts.url = \"ntfy.sh/hush\"",
                "alerts.url = \"ftp://x/hush\"",
                "alerts.url = \"https://x/hush hush\"",
                "alerts.url = \"https://x:99999/hush\"",
                "alerts.url = [\"https://x/hush\"]",
                "alerts = \"https://x/hush\"",
                "alerts.uri = \"https://x/hush\"",
                "alerts.format = \"https://x/hush\"",
                "alerts.command = \"https://x/hush\"",
                "alerts { url \"https://x/hush\" }",
                "alerts {\n\n\n\n url \"https://x/hush\"\n\n\n\n\n }",
                "alerts.url = \"https://x/hush",
                "alerts.url = x/hush?a=b"
            })
    void noErrorShowsTheUrl(String keys) {
        assertThatThrownBy(() -> load(keys))
                .isInstanceOfSatisfying(
                        ConfigException.class,
                        e -> assertThat(e.faults().toString()).doesNotContain("hush"));
    }

    @Test
    void missingQuotesAreNamed() {
        assertThatThrownBy(() -> load("alerts { url = https://ntfy.sh/x }"))
                .isInstanceOfSatisfying(
                        ConfigException.class,
                        e -> assertThat(e.faults().toString()).contains("double quotes"));
    }

    @ParameterizedTest
    @CsvSource({"rw-r--r--, true", "rw-------, false"})
    void theFileWithTheUrlMustBePrivate(String mode, boolean warns, @TempDir Path folder) throws Exception {
        Path included = Files.writeString(folder.resolve("alerts.conf"), "holdfast.alerts.url = \"https://x/hush\"");
        Files.setPosixFilePermissions(included, PosixFilePermissions.fromString(mode));
        Path main = Files.writeString(folder.resolve("holdfast.conf"), "include \"alerts.conf\"");
        assertThat(ConfigLoader.load(main).warnings().stream()
                        .anyMatch(warning -> warning.reason() == WarningReason.SECRET_READABLE))
                .isEqualTo(warns);
    }
}
