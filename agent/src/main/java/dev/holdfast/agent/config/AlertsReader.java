package dev.holdfast.agent.config;

import dev.holdfast.agent.config.AlertsConfig.Format;
import dev.holdfast.agent.config.UnsafeScriptPath.ScriptWritePolicy;
import java.net.URI;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Reads {@code alerts}. Messages never show the URL. */
final class AlertsReader {
    private static final String URL_FORM = "a URL in double quotes, which begins with https:// or http://";

    private AlertsReader() {}

    static AlertsConfig read(HoconSection alerts, ScriptWritePolicy writers) {
        Optional<URI> url = alerts.scalar("url", URL_FORM, AlertsReader::url);
        Format format = alerts.choice(
                "format",
                List.of(Format.values()),
                url.map(AlertsReader::usualFormat).orElse(Format.JSON));
        Optional<Command> command = alerts.command("command");
        alerts.finish();
        return new AlertsConfig(
                url.map(found -> new AlertsConfig.Webhook(found, format)),
                command.map(found -> new AlertsConfig.Program(found, writers)));
    }

    private static URI url(String text) {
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
