package dev.holdfast.config.loader;

import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.vrrp.wire.Authentication;
import dev.holdfast.vrrp.wire.HmacKey;
import dev.holdfast.vrrp.wire.HmacSettings;
import dev.holdfast.vrrp.wire.HmacSettings.HmacMode;
import dev.holdfast.vrrp.wire.VrrpVersion;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Reads the {@code authentication} section of a VRRP instance for {@link InstanceReader}. Advertisements can carry a
 * plain-text password or an HMAC signature. Error messages never include a password or a key.
 */
final class AuthenticationReader {
    // The ACCEPTED_ constants describe valid values in error messages.
    private static final String ACCEPTED_PASSWORD = "a password of at least one character";
    private static final String ACCEPTED_ID = "keys { ID { ... } } with an ID of 1..255";
    private static final String ACCEPTED_KEYS = "at least one key, such as keys { 1 { file = PATH } }";
    private static final String ACCEPTED_SOURCE = "exactly one of file, credential or secret";

    private static final int MAX_KEY_ID = 255;
    private static final ValueType<Duration> TIME_WINDOW = ValueType.durationInSteps(
            Duration.ofSeconds(1), Duration.ofSeconds(HmacSettings.MAX_WINDOW_SECONDS), /* messageSuffix= */ "");

    /** Replaces an unreadable key when a configuration is only validated. A running agent never uses it. */
    private static final String PLACEHOLDER_KEY = "hex:" + "00".repeat(32);

    private final ConfigReport report;
    private final SecretFileReader secretFiles;

    AuthenticationReader(ConfigReport report, SecretFileReader secretFiles) {
        this.report = report;
        this.secretFiles = secretFiles;
    }

    /**
     * The authentication settings of one instance.
     *
     * @param password the plain-text authentication of VRRP version 2
     * @param hmac the signing settings; empty unless the type is {@code hmac}
     */
    record AuthSettings(Authentication password, Optional<HmacSettings> hmac) {}

    /** The values of {@code type}. */
    private enum Type {
        NONE,
        PASS,
        HMAC
    }

    /** The values of {@code anti-replay}. */
    private enum AntiReplay {
        TIME,
        MONOTONIC
    }

    /** Reads the section. The advertisement interval determines the default of the anti-replay time window. */
    AuthSettings read(HoconSection section, VrrpVersion version, Duration advertisementInterval) {
        Type type = section.readOptional("type", ValueType.oneOf(Type.class)).orElse(inferType(section));
        Optional<String> password =
                section.readOptional("password", ACCEPTED_PASSWORD, AuthenticationReader::validatePassword);
        List<HmacKey> keys = readKeys(section);
        int activeKeyId = section.readOptional("active-key", ValueType.integer(1, MAX_KEY_ID))
                .orElse(keys.isEmpty() ? 1 : keys.getFirst().id());
        HmacMode mode = section.read("mode", ValueType.oneOf(HmacMode.class));
        AntiReplay antiReplay = section.read("anti-replay", ValueType.oneOf(AntiReplay.class));
        Duration defaultWindow = Duration.ofSeconds(HmacSettings.defaultWindowSeconds(advertisementInterval.toNanos()));
        Duration window = section.readOptional("time-window", TIME_WINDOW).orElse(defaultWindow);
        section.rejectUnknownKeys();
        return switch (type) {
            case NONE -> new AuthSettings(new Authentication.None(), Optional.empty());
            case PASS -> new AuthSettings(createPasswordAuthentication(section, version, password), Optional.empty());
            case HMAC -> {
                int seconds = antiReplay == AntiReplay.MONOTONIC ? HmacSettings.MONOTONIC : (int) window.toSeconds();
                yield new AuthSettings(
                        new Authentication.None(), createHmacSettings(section, keys, activeKeyId, mode, seconds));
            }
        };
    }

    private static Type inferType(HoconSection section) {
        if (section.has("password")) {
            return Type.PASS;
        }
        return section.has("keys") ? Type.HMAC : Type.NONE;
    }

    private static String validatePassword(String text) {
        if (text.isEmpty() || text.indexOf('\0') >= 0) {
            throw new IllegalArgumentException(ACCEPTED_PASSWORD);
        }
        return text;
    }

    private Authentication createPasswordAuthentication(
            HoconSection section, VrrpVersion version, Optional<String> password) {
        if (version == VrrpVersion.V3) {
            report.addFault(
                    FaultReason.CONFLICT,
                    section.path("type"),
                    "pass",
                    "none or hmac, because VRRPv3 does not support passwords; or set version = 2");
        }
        section.requirePresent("password", ACCEPTED_PASSWORD);
        password.filter(text -> text.getBytes(StandardCharsets.UTF_8).length > Authentication.Pass.LENGTH)
                .ifPresent(_ -> report.addWarning(
                        WarningReason.PASSWORD_TRUNCATED,
                        section.path("password"),
                        "only the first " + Authentication.Pass.LENGTH
                                + " bytes of the password are used, as in keepalived"));
        return new Authentication.Pass(password.orElse(""));
    }

    private Optional<HmacSettings> createHmacSettings(
            HoconSection section, List<HmacKey> keys, int activeKeyId, HmacMode mode, int windowSeconds) {
        if (section.has("password")) {
            report.addFault(
                    FaultReason.CONFLICT,
                    section.path("password"),
                    "no password with type = hmac: it adds no protection, and anyone on the network could read it");
        }
        if (section.namedSections("keys").isEmpty()) {
            report.addFault(FaultReason.MISSING, section.path("keys"), ACCEPTED_KEYS);
        }
        if (keys.isEmpty()) {
            return Optional.empty();
        }
        List<Integer> ids = keys.stream().map(HmacKey::id).toList();
        if (!ids.contains(activeKeyId)) {
            report.addFault(
                    FaultReason.DANGLING_REFERENCE,
                    section.path("active-key"),
                    Integer.toString(activeKeyId),
                    "the ID of one of the keys, " + ids);
            return Optional.empty();
        }
        return Optional.of(new HmacSettings(keys, activeKeyId, mode, windowSeconds));
    }

    private List<HmacKey> readKeys(HoconSection section) {
        List<HmacKey> keys = new ArrayList<>();
        for (HoconSection.NamedSection named : section.namedSections("keys")) {
            String id = named.name();
            if (!id.matches("[1-9]\\d{0,2}") || Integer.parseInt(id) > MAX_KEY_ID) {
                // Hide the ID: the user may have written the key there by mistake.
                report.addFault(FaultReason.OUT_OF_RANGE, section.path("keys"), ConfigFault.HIDDEN, ACCEPTED_ID);
                continue;
            }
            readKey(Integer.parseInt(id), named.section()).ifPresent(keys::add);
        }
        keys.sort(Comparator.comparingInt(HmacKey::id));
        return keys;
    }

    /** Reads one key from a file, a systemd credential or the configuration itself; empty if it is invalid. */
    private Optional<HmacKey> readKey(int id, HoconSection section) {
        Optional<String> file = section.readOptional("file", SecretFileReader.ACCEPTED_FILE, text -> text);
        Optional<String> credential =
                section.readOptional("credential", SecretFileReader.ACCEPTED_CREDENTIAL, text -> text);
        Optional<String> secret = section.readOptional("secret", HmacKey.ACCEPTED, text -> text);
        section.rejectUnknownKeys();
        long sourceCount =
                Stream.of(file, credential, secret).filter(Optional::isPresent).count();
        if (sourceCount != 1) {
            report.addFault(FaultReason.CONFLICT, section.path(), ACCEPTED_SOURCE);
            return Optional.empty();
        }
        if (secret.isPresent()) {
            return parseKey(id, secret.get(), section.path("secret"));
        }
        SecretFileReader.Location location = SecretFileReader.location(section, file, credential);
        return secretFiles.read(location, PLACEHOLDER_KEY).flatMap(text -> parseKey(id, text, location.key()));
    }

    private Optional<HmacKey> parseKey(int id, String text, String path) {
        try {
            return Optional.of(HmacKey.parse(id, text));
        } catch (IllegalArgumentException e) {
            report.addFault(FaultReason.OUT_OF_RANGE, path, HmacKey.ACCEPTED);
            return Optional.empty();
        }
    }
}
