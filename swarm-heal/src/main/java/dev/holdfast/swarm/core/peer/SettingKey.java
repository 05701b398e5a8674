package dev.holdfast.swarm.core.peer;

import dev.holdfast.swarm.core.reason.LabeledEnum;
import java.util.List;

/**
 * The settings that {@code holdfast set} can change for the whole cluster. Workers cannot verify who changed
 * them, so no setting here may ever name a command or a file. Otherwise, the cluster token would allow running code on
 * other hosts.
 */
public enum SettingKey implements LabeledEnum {
    POLICY("swarm.heal.policy"),
    WITNESSES("swarm.heal.witnesses"),
    ALERTS("alerts.url"),
    /**
     * Stands for any key that was added in a newer Holdfast release and received from a host that runs it.
     * {@link MemberList} drops such settings.
     */
    UNKNOWN("");

    /** All keys except {@link #UNKNOWN}. */
    public static final List<SettingKey> KNOWN = List.of(POLICY, WITNESSES, ALERTS);

    private final String path;

    SettingKey(String path) {
        this.path = path;
    }

    /** Returns whether only a Swarm manager may change this setting, because it decides about forced recoveries. */
    public boolean isManagerOnly() {
        return this == POLICY || this == WITNESSES;
    }

    /** Returns the key in a host's configuration file that overrides this setting. */
    public String path() {
        return path;
    }
}
