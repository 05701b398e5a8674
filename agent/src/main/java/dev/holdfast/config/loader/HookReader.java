package dev.holdfast.config.loader;

import dev.holdfast.config.NotifyConfig;
import dev.holdfast.config.NotifyConfig.Hook;
import dev.holdfast.config.script.Command;
import dev.holdfast.config.script.UnsafeScriptPath.ScriptWritePolicy;
import dev.holdfast.config.text.Durations;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Reads the {@code notify} section of a VRRP instance or sync group. The section lists hooks: commands that run
 * when the VRRP state changes.
 */
final class HookReader {
    /** Describes a valid value in error messages. */
    private static final String ACCEPTED_TIMEOUT = "off, or a duration 1s..1d";

    private static final Duration MIN_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration MAX_TIMEOUT = Duration.ofDays(1);
    private static final Duration MAX_WAIT = Duration.ofHours(1);

    private final ScriptWritePolicy writers;

    HookReader(ScriptWritePolicy writers) {
        this.writers = writers;
    }

    /** Reads the hooks of an instance. The section's user and timeout are the defaults for each hook. */
    NotifyConfig read(HoconSection section) {
        return read(section, /* allowsRivalGone= */ true);
    }

    /** Reads the hooks of a sync group, for which the key {@code rival-gone} does not exist. */
    NotifyConfig readForGroup(HoconSection section) {
        return read(section, /* allowsRivalGone= */ false);
    }

    private NotifyConfig read(HoconSection section, boolean allowsRivalGone) {
        Optional<String> user = section.readOptional("user", NameRules.USER);
        Optional<Duration> timeout = section.read("timeout", ACCEPTED_TIMEOUT, HookReader::parseTimeout);
        NotifyConfig hooks = new NotifyConfig(
                readHooks(section, "any", user, timeout),
                readHooks(section, "master", user, timeout),
                readHooks(section, "backup", user, timeout),
                readHooks(section, "fault", user, timeout),
                readHooks(section, "stop", user, timeout),
                section.read("wait", ValueType.duration(Duration.ZERO, MAX_WAIT)),
                allowsRivalGone ? readHooks(section, "rival-gone", user, timeout) : List.of());
        section.rejectUnknownKeys();
        return hooks;
    }

    private List<Hook> readHooks(HoconSection section, String key, Optional<String> user, Optional<Duration> timeout) {
        return section.readCommands(
                key,
                CommandReader.ACCEPTED_HOOKS,
                command -> new Hook(command, user, timeout, writers),
                item -> readHookObject(item, user, timeout));
    }

    /** Reads a hook that is written as an object, which may override the user and the timeout. */
    private Optional<Hook> readHookObject(
            HoconSection item, Optional<String> defaultUser, Optional<Duration> defaultTimeout) {
        item.requirePresent("command", CommandReader.ACCEPTED);
        Optional<Command> command = item.readCommand("command");
        Optional<String> user = item.readOptional("user", NameRules.USER).or(() -> defaultUser);
        Optional<Duration> timeout = item.readOptional("timeout", ACCEPTED_TIMEOUT, HookReader::parseTimeout)
                .orElse(defaultTimeout);
        item.rejectUnknownKeys();
        return command.map(validCommand -> new Hook(validCommand, user, timeout, writers));
    }

    /** Parses a timeout, and returns empty for {@code off}. */
    private static Optional<Duration> parseTimeout(String text) {
        if (ValueType.isOff(text)) {
            return Optional.empty();
        }
        Duration timeout = Durations.parse(text);
        if (timeout.compareTo(MIN_TIMEOUT) < 0 || timeout.compareTo(MAX_TIMEOUT) > 0) {
            throw new OutOfRangeException(ACCEPTED_TIMEOUT);
        }
        return Optional.of(timeout);
    }
}
