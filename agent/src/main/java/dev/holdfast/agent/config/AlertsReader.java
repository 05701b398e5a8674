package dev.holdfast.agent.config;

import dev.holdfast.agent.config.AlertsConfig.Format;
import dev.holdfast.agent.config.UnsafeScriptPath.ScriptWritePolicy;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.Position;
import dev.holdfast.swarm.core.peer.SettingKey;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/** Reads {@code alerts}. Messages never show the URL. */
final class AlertsReader {
    private static final String URL_FORM = "a URL in double quotes, which begins with https:// or http://";

    private AlertsReader() {}

    static LocalSettings localSettings(HoconSection alerts, Set<SettingKey> overridden) {
        Format format = alerts.choice("format", List.of(Format.values()), Format.JSON);
        return new LocalSettings(
                overridden,
                Optional.of(format).filter(_ -> alerts.has("format")),
                alerts.scalar("initial-url", URL_FORM, AlertsReader::url));
    }

    static AlertsConfig.Webhook webhook(URI url, LocalSettings local) {
        return new AlertsConfig.Webhook(url, local.alertFormat().orElseGet(() -> usualFormat(url)));
    }

    static AlertsConfig read(HoconSection alerts, LocalSettings local, ScriptWritePolicy writers, ConfigReport report) {
        Optional<URI> url = alerts.scalar("url", URL_FORM, AlertsReader::url).or(local::initialAlertUrl);
        Optional<Command> command = alerts.command("command");
        alerts.finish();
        // The URL may be in an included file. One from the environment has no line.
        String key = alerts.path(alerts.has("url") ? "url" : "initial-url");
        Position written = report.positions().of(key);
        if (url.isPresent() && written.line() > 0 && everybodyReads(written.file())) {
            report.warn(
                    ConfigWarning.WarningReason.SECRET_READABLE,
                    key,
                    "every user of this host can read this secret; sudo chmod 600 " + written.file()
                            + " && sudo holdfast reload");
        }
        return new AlertsConfig(
                url.map(found -> webhook(found, local)),
                command.map(found -> new AlertsConfig.Program(found, writers)));
    }

    private static boolean everybodyReads(String file) {
        try {
            return Files.getPosixFilePermissions(Path.of(file)).contains(PosixFilePermission.OTHERS_READ);
        } catch (IOException e) {
            return false;
        }
    }

    static URI url(String text) {
        URI url = URI.create(URI.create(text).toASCIIString());
        if (!text.matches("https?://.*") || url.getHost() == null || url.getPort() > 65535) {
            throw new IllegalArgumentException(URL_FORM);
        }
        return url;
    }

    private static Format usualFormat(URI url) {
        String host = url.getHost().toLowerCase(Locale.ROOT);
        if (host.contains("ntfy")) {
            return Format.NTFY;
        }
        return host.equals("hooks.slack.com") || url.getPath().endsWith("/slack") ? Format.SLACK : Format.JSON;
    }
}
