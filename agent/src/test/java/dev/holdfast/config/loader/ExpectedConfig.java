package dev.holdfast.config.loader;

import dev.holdfast.config.NotifyConfig;
import dev.holdfast.config.NotifyConfig.Hook;
import dev.holdfast.config.TrackConfig;
import dev.holdfast.config.TrackConfig.TrackerReference;
import dev.holdfast.config.script.Command;
import dev.holdfast.config.script.UnsafeScriptPath.ScriptWritePolicy;
import java.util.List;
import java.util.Optional;

/** Factories for the configuration records that the loader's tests compare their results with. */
final class ExpectedConfig {
    static final TrackConfig NO_TRACKERS = track(List.of(), List.of());

    private ExpectedConfig() {}

    /** Returns a {@code track} section that has only scripts and interfaces. */
    static TrackConfig track(List<TrackerReference> scripts, List<TrackerReference> interfaces) {
        return new TrackConfig(scripts, interfaces, /* checks= */ List.of(), /* swarm= */ Optional.empty());
    }

    /** Returns a {@code notify} section with the given hooks and default options. */
    static NotifyConfig hooks(List<Hook> any, List<Hook> master, List<Hook> backup, List<Hook> fault, List<Hook> stop) {
        return new NotifyConfig(
                any, master, backup, fault, stop, NotifyConfig.EMPTY.maxWait(), /* rivalGone= */ List.of());
    }

    /** Returns a hook with default options. */
    static Hook hook(String... argv) {
        return new Hook(
                Command.of(argv),
                /* user= */ Optional.empty(),
                /* timeout= */ Optional.empty(),
                ScriptWritePolicy.GROUP);
    }
}
