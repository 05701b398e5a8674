package dev.holdfast.agent;

import dev.holdfast.config.InstanceConfig;
import dev.holdfast.config.NotifyConfig;
import dev.holdfast.config.TrackConfig.TrackerReference;
import dev.holdfast.config.TrackerConfig.ScriptConfig;
import dev.holdfast.config.script.Command;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.wire.Authentication;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Factories for the small VRRP instance and script configurations that the agent's tests share. */
public final class Fixtures {
    private Fixtures() {}

    /**
     * Returns an instance on eth0 with the VIP 10.0.0.70/24. Tests search output for its password to detect
     * leaks.
     */
    public static InstanceSpec spec(String name, int virtualRouterId, int priority) {
        return InstanceSpec.builder(name, "eth0", virtualRouterId)
                .priority(priority)
                .addresses(List.of(VipAddress.parse("10.0.0.70/24")))
                .authentication(new Authentication.Pass("s3cret"))
                .vipLifetime(Duration.ofSeconds(4))
                .build();
    }

    public static InstanceConfig instance(InstanceSpec spec, TrackerReference... scripts) {
        return new InstanceConfig(spec, ConfigFixtures.track(List.of(scripts), List.of()), NotifyConfig.EMPTY);
    }

    /** Returns a tracker script that runs frequently and changes state after a single success or failure. */
    public static ScriptConfig script(String name, String... argv) {
        return ConfigFixtures.script(
                name,
                Command.of(argv),
                /* interval= */ Duration.ofMillis(20),
                /* timeout= */ Duration.ofSeconds(30),
                /* rise= */ 1,
                /* fall= */ 1,
                /* weight= */ 0,
                /* reverse= */ false,
                ScriptConfig.Init.UNKNOWN,
                Optional.empty());
    }

    /** Returns a command that runs the script with {@code /bin/sh}, passing the arguments as $1, $2 and so on. */
    public static Command shellCommand(String script, String... arguments) {
        String[] prefix = {"/bin/sh", "-c", script, "sh"};
        String[] argv = Arrays.copyOf(prefix, prefix.length + arguments.length);
        System.arraycopy(arguments, 0, argv, prefix.length, arguments.length);
        return Command.of(argv);
    }

    /** Returns the file's content, or an empty string if the file does not exist yet. */
    public static String readOrEmpty(Path file) {
        try {
            return Files.exists(file) ? Files.readString(file) : "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
