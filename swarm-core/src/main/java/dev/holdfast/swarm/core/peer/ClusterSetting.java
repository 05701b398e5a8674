package dev.holdfast.swarm.core.peer;

import java.util.Comparator;

/**
 * A value that {@code holdfast set} has chosen for all hosts. Part of the {@link MemberList}.
 *
 * @param generation grows with each change, and the highest wins
 * @param setBy the host on which it was set
 */
public record ClusterSetting(SettingKey key, String value, long generation, String setBy) {
    /** The last steps only break a tie, in the same way on every host. */
    static final Comparator<ClusterSetting> AGE = Comparator.comparingLong(ClusterSetting::generation)
            .thenComparing(ClusterSetting::setBy)
            .thenComparing(ClusterSetting::value);

    /** Leaves out the value, because the alert URL is a secret. */
    @Override
    public String toString() {
        return key.label() + "/" + generation;
    }
}
