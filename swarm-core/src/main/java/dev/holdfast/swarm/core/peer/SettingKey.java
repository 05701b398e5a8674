package dev.holdfast.swarm.core.peer;

import dev.holdfast.swarm.core.reason.LabelledEnum;

/**
 * The settings that {@code holdfast set} can change for the whole cluster. Every host with the cluster token can
 * change them, so for security none may ever name a command or a file.
 */
public enum SettingKey implements LabelledEnum {
    POLICY("swarm.heal.policy"),
    WITNESSES("swarm.heal.witnesses"),
    ALERTS("alerts.url");

    private final String path;

    SettingKey(String path) {
        this.path = path;
    }

    /** Returns the key in a host's configuration file that overrides this setting. */
    public String path() {
        return path;
    }
}
