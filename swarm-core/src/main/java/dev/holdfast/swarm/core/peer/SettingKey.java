package dev.holdfast.swarm.core.peer;

import dev.holdfast.swarm.core.reason.LabeledEnum;
import java.util.List;

/**
 * The settings that {@code holdfast set} can change for the whole cluster. Every host with the cluster token can
 * change them, so for security none may ever name a command or a file.
 */
public enum SettingKey implements LabeledEnum {
    POLICY("swarm.heal.policy"),
    WITNESSES("swarm.heal.witnesses"),
    ALERTS("alerts.url"),
    /** A setting of a newer version, which this one ignores. */
    UNKNOWN("");

    /** The settings that this version has. */
    public static final List<SettingKey> KNOWN = List.of(POLICY, WITNESSES, ALERTS);

    private final String path;

    SettingKey(String path) {
        this.path = path;
    }

    /** Returns the key in a host's configuration file that overrides this setting. */
    public String path() {
        return path;
    }
}
