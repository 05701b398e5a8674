package dev.holdfast.swarm.core.peer;

import java.util.Comparator;
import java.util.Optional;

/**
 * A value that an operator has set for all hosts with {@code holdfast set}. Settings are replicated in the
 * {@link MemberList}.
 *
 * @param generation a version that increases with each change; the highest version wins a merge
 * @param setBy the host on which the command was run
 * @param proof an HMAC of the other components, keyed with the Swarm's manager join token; empty until a manager has
 *     signed the setting
 */
public record ClusterSetting(SettingKey key, String value, long generation, String setBy, Optional<String> proof) {
    /**
     * Orders the versions of a setting. The other components only break ties, so that all hosts choose the same
     * version.
     */
    static final Comparator<ClusterSetting> OLDEST_FIRST = Comparator.comparingLong(ClusterSetting::generation)
            .thenComparing(ClusterSetting::setBy)
            .thenComparing(ClusterSetting::value)
            .thenComparing(setting -> setting.proof().orElse(""));

    /** Creates an unsigned setting. */
    public ClusterSetting(SettingKey key, String value, long generation, String setBy) {
        this(key, value, generation, setBy, Optional.empty());
    }

    /** Returns false for an initial value from a host's configuration file, which has generation 0. */
    public boolean wasSetByOperator() {
        return generation > 0;
    }

    /** Leaves out the value, because the alert URL is a secret. */
    @Override
    public String toString() {
        return key.label() + "/" + generation;
    }
}
