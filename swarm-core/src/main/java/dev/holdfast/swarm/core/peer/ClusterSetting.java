package dev.holdfast.swarm.core.peer;

import java.util.Comparator;

/**
 * A value that an operator has set for all hosts with {@code holdfast set}. Settings are replicated in the
 * {@link MemberList}.
 *
 * @param generation a version that increases with each change; the highest version wins a merge
 * @param setBy the host on which the command was run
 */
public record ClusterSetting(SettingKey key, String value, long generation, String setBy) {
    /**
     * Orders the versions of a setting. The host and the value only break ties, so that all hosts choose the same
     * version.
     */
    static final Comparator<ClusterSetting> OLDEST_FIRST = Comparator.comparingLong(ClusterSetting::generation)
            .thenComparing(ClusterSetting::setBy)
            .thenComparing(ClusterSetting::value);

    /** Leaves out the value, because the alert URL is a secret. */
    @Override
    public String toString() {
        return key.label() + "/" + generation;
    }
}
