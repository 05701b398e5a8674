package dev.holdfast.config.loader;

import dev.holdfast.config.AlertsConfig;
import dev.holdfast.config.AlertsConfig.Format;
import dev.holdfast.config.LocalSettings;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.Position;
import dev.holdfast.config.script.Command;
import dev.holdfast.config.script.UnsafeScriptPath.ScriptWritePolicy;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the {@code holdfast.alerts} section for {@link HoconLoader}. A webhook URL usually contains an access
 * token, so error messages never include it.
 */
final class AlertsReader {
    static final String FORMAT_SUFFIXES = "#format=json, #format=ntfy or #format=slack";

    /** Describes a valid value in error messages. */
    private static final String ACCEPTED_URL =
            "off, or a URL in double quotes, which begins with https:// or http://, and may end with "
                    + FORMAT_SUFFIXES;

    private static final Pattern FORMAT_FRAGMENT = Pattern.compile("(?i)format=(.*)");

    /** The path of a Mattermost webhook, which ends with an ID of 26 characters. */
    private static final Pattern MATTERMOST_PATH = Pattern.compile(".*/hooks/[a-z0-9]{26}");

    private AlertsReader() {}

    /**
     * Reads the keys that are needed later to combine this file with the cluster-wide settings.
     *
     * @param overridden the cluster-wide settings for which the file has a value of its own
     */
    static LocalSettings readLocalSettings(
            HoconSection alerts, Set<SettingKey> overridden, Optional<RecoveryPolicy> initialPolicy) {
        return new LocalSettings(
                overridden,
                initialPolicy,
                alerts.readOptional("format", ValueType.oneOf(Format.class)),
                alerts.readOptional("initial-url", ACCEPTED_URL, AlertsReader::parseUrl)
                        .flatMap(url -> url));
    }

    /** Creates a webhook in the format that the URL names, else in the file's, else in the one that the URL suggests. */
    static AlertsConfig.Webhook createWebhook(URI url, LocalSettings local, boolean shared) {
        Format format = findNamedFormat(url).or(local::alertFormat).orElseGet(() -> guessFormat(url));
        return new AlertsConfig.Webhook(url, format, shared);
    }

    /** Reads the receivers, and warns if the file that contains the URL is world-readable. */
    static AlertsConfig read(HoconSection alerts, LocalSettings local, ScriptWritePolicy writers, ConfigReport report) {
        Optional<URI> url =
                alerts.readOptional("url", ACCEPTED_URL, AlertsReader::parseUrl).orElseGet(local::initialAlertUrl);
        Optional<Command> command = alerts.readCommand("command");
        alerts.rejectUnknownKeys();
        // The URL may come from an included file, or from an environment variable, which has no line number.
        String key = alerts.path(alerts.has("url") ? "url" : "initial-url");
        Position position = report.positions().find(key);
        if (url.isPresent() && position.line() > 0 && isWorldReadable(position.file())) {
            report.addWarning(
                    ConfigWarning.WarningReason.SECRET_READABLE,
                    key,
                    "every user on this host can read this secret; run sudo chmod 600 " + position.file()
                            + " && sudo holdfast reload");
        }
        return new AlertsConfig(
                url.map(address -> createWebhook(address, local, /* shared= */ false)),
                command.map(program -> new AlertsConfig.Program(program, writers)));
    }

    private static boolean isWorldReadable(String file) {
        try {
            return Files.getPosixFilePermissions(Path.of(file)).contains(PosixFilePermission.OTHERS_READ);
        } catch (IOException e) {
            return false;
        }
    }

    /**
     * Parses an HTTP or HTTPS URL, or returns empty for {@code off}.
     *
     * @throws IllegalArgumentException for anything else
     */
    static Optional<URI> parseUrl(String text) {
        if (ValueType.isOff(text)) {
            return Optional.empty();
        }
        String normalized = text.strip().replaceFirst("(?i)^https:", "https:").replaceFirst("(?i)^http:", "http:");
        URI url = URI.create(URI.create(normalized).toASCIIString());
        if (!normalized.matches("https?://.*") || url.getHost() == null || url.getPort() > SocketAddresses.MAX_PORT) {
            throw new IllegalArgumentException(ACCEPTED_URL);
        }
        if (url.getFragment() != null
                && FORMAT_FRAGMENT.matcher(url.getFragment()).matches()
                && findNamedFormat(url).isEmpty()) {
            throw new IllegalArgumentException(ACCEPTED_URL);
        }
        return Optional.of(url);
    }

    /** Reads {@code #format=NAME}. A URL's fragment is never sent, so it cannot clash with the receiver's parameters. */
    private static Optional<Format> findNamedFormat(URI url) {
        return Optional.ofNullable(url.getFragment())
                .map(FORMAT_FRAGMENT::matcher)
                .filter(Matcher::matches)
                .flatMap(match -> LabeledEnum.parse(Format.class, match.group(1).toLowerCase(Locale.ROOT)));
    }

    private static Format guessFormat(URI url) {
        String host = url.getHost().toLowerCase(Locale.ROOT);
        if (host.contains("ntfy")) {
            return Format.NTFY;
        }
        // Discord accepts Slack's format at URLs that end with /slack.
        boolean isSlack = host.equals("hooks.slack.com")
                || url.getPath().endsWith("/slack")
                || MATTERMOST_PATH.matcher(url.getPath()).matches();
        return isSlack ? Format.SLACK : Format.JSON;
    }
}
