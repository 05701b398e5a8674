package dev.holdfast.swarm.core.peer;

import dev.holdfast.swarm.core.reason.LabelledEnum;

/** What can be set. Any host with the token can set these, so none may ever name a command or a file. */
public enum SettingKey implements LabelledEnum {
    POLICY("swarm.heal.policy"),
    WITNESSES("swarm.heal.witnesses"),
    ALERTS("alerts.url");

    private final String path;

    SettingKey(String path) {
        this.path = path;
    }

    /** {@return the key that overrides it in a host's file} */
    public String path() {
        return path;
    }
}
