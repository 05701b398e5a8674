package dev.holdfast.agent;

import dev.holdfast.config.InstanceConfig;
import dev.holdfast.config.NotifyConfig;
import dev.holdfast.config.NotifyConfig.Hook;
import dev.holdfast.config.TrackConfig;
import dev.holdfast.config.TrackConfig.TrackerReference;
import dev.holdfast.config.TrackerConfig;
import dev.holdfast.config.TrackerConfig.ScriptConfig;
import dev.holdfast.config.VrrpConfig;
import dev.holdfast.config.script.Command;
import dev.holdfast.config.script.UnsafeScriptPath.ScriptWritePolicy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Builds configuration records for the agent's tests, with defaults for the settings that are not parameters. */
public final class ConfigFixtures {

    private ConfigFixtures() {}

    public static VrrpConfig vrrp(List<InstanceConfig> instances, List<TrackerConfig> trackers) {
        return new VrrpConfig(
                instances,
                trackers,
                /* groups= */ List.of(),
                /* startupDelay= */ Duration.ZERO,
                /* realTime= */ true,
                /* nodes= */ Set.of(),
                /* scriptsMayForce= */ false,
                /* linkDelays= */ Map.of());
    }

    public static TrackConfig track(List<TrackerReference> scripts, List<TrackerReference> interfaces) {
        return new TrackConfig(scripts, interfaces, /* checks= */ List.of(), /* swarm= */ Optional.empty());
    }

    public static ScriptConfig script(
            String name,
            Command command,
            Duration interval,
            Duration timeout,
            int rise,
            int fall,
            int weight,
            boolean reverse,
            ScriptConfig.Init init,
            Optional<String> user) {
        return new ScriptConfig(
                name, command, interval, timeout, rise, fall, weight, reverse, init, user, ScriptWritePolicy.GROUP);
    }

    public static NotifyConfig hooks(
            List<Hook> any, List<Hook> master, List<Hook> backup, List<Hook> fault, List<Hook> stop) {
        return new NotifyConfig(
                any, master, backup, fault, stop, /* maxWait= */ Duration.ofMinutes(1), /* rivalGone= */ List.of());
    }

    public static Hook hook(String... argv) {
        return hook(Command.of(argv));
    }

    public static Hook hook(Command command) {
        return new Hook(
                command, /* user= */ Optional.empty(), /* timeout= */ Optional.empty(), ScriptWritePolicy.GROUP);
    }
}
