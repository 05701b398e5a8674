package dev.holdfast.agent.config;

import dev.holdfast.agent.config.NotifyConfig.Hook;
import dev.holdfast.agent.config.UnsafeScriptPath.ScriptWritePolicy;
import dev.holdfast.config.text.Durations;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Reads the hooks of an instance or a sync group. */
final class HookReader {
    private static final String TIMEOUT_FORM = "off, or a time 1s..1d";
    private static final Duration MAX_WAIT = Duration.ofHours(1);

    private final ScriptWritePolicy writers;

    HookReader(ScriptWritePolicy writers) {
        this.writers = writers;
    }

    /** Reads {@code notify}. Its user and timeout are the defaults for each hook. */
    NotifyConfig read(HoconSection section) {
        return read(section, true);
    }

    /** The same for a sync group, which has no rivals of its own. */
    NotifyConfig readForGroup(HoconSection section) {
        return read(section, false);
    }

    private NotifyConfig read(HoconSection section, boolean ofInstance) {
        Optional<String> user = section.scalar("user", NameRules.USER_FORM, NameRules::user);
        Optional<Duration> timeout = timeout(section, Optional.empty());
        NotifyConfig hooks = new NotifyConfig(
                hooks(section, "any", user, timeout),
                hooks(section, "master", user, timeout),
                hooks(section, "backup", user, timeout),
                hooks(section, "fault", user, timeout),
                hooks(section, "stop", user, timeout),
                section.duration("wait", Duration.ZERO, MAX_WAIT, NotifyConfig.DEFAULT_WAIT),
                false,
                ofInstance ? hooks(section, "rival-gone", user, timeout) : List.of());
        section.finish();
        return hooks;
    }

    private List<Hook> hooks(HoconSection section, String key, Optional<String> user, Optional<Duration> timeout) {
        return section.commands(
                key, CommandReader.ACCEPTED_HOOKS, command -> new Hook(command, user, timeout, writers), item -> {
                    item.requirePresent("command", CommandReader.ACCEPTED);
                    Optional<Command> command = item.command("command");
                    Optional<String> hookUser = item.scalar("user", NameRules.USER_FORM, NameRules::user);
                    Optional<Duration> limit = timeout(item, timeout);
                    item.finish();
                    return command.map(found -> new Hook(found, hookUser.or(() -> user), limit, writers));
                });
    }

    private static Optional<Duration> timeout(HoconSection section, Optional<Duration> fallback) {
        return section.scalar("timeout", TIMEOUT_FORM, text -> switch (text.toLowerCase(Locale.ROOT)) {
                    case "off", "false", "no" -> Duration.ZERO;
                    default -> {
                        Duration time = Durations.parse(text);
                        if (time.compareTo(Duration.ofSeconds(1)) < 0 || time.compareTo(Duration.ofDays(1)) > 0) {
                            throw new HoconSection.OutOfRangeException(TIMEOUT_FORM);
                        }
                        yield time;
                    }
                })
                .or(() -> fallback)
                .filter(time -> !time.isZero());
    }
}
