package dev.holdfast.agent.config;

import java.time.Duration;

/** A named tracker under {@code holdfast.vrrp}. */
public sealed interface TrackerConfig permits ScriptConfig, CheckConfig, FileConfig, ProcessConfig {
    /** Unique among those of its kind. */
    String name();

    /** The time from the start of one check to the start of the next. */
    Duration interval();

    /** Successes in a row until it counts as up. */
    default int rise() {
        return 1;
    }

    /** Failures in a row until it counts as down. */
    default int fall() {
        return 1;
    }

    /** The default weight, -254..254. An instance can override it. */
    int weight();

    /** Whether up and down are swapped by default. An instance can override it. */
    boolean reverse();

    /**
     * Returns a copy without weight and reverse, which matter only to instances. Equal copies describe the same check.
     */
    TrackerConfig withoutWeight();

    default TrackerKind kind() {
        return switch (this) {
            case ScriptConfig _ -> TrackerKind.SCRIPT;
            case CheckConfig _ -> TrackerKind.CHECK;
            case FileConfig _ -> TrackerKind.FILE;
            case ProcessConfig _ -> TrackerKind.PROCESS;
        };
    }
}
