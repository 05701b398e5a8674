package dev.holdfast.swarm.core.peer;

import dev.holdfast.swarm.core.cluster.DroppedChange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What an agent tells of past forces.
 *
 * @param secondsAgo since its own last force; null if there was none
 * @param overruled null unless its manager was overruled, and nobody has dealt with that
 */
public record ForceNews(
        @Nullable Integer secondsAgo, @Nullable Overruled overruled) {
    public static final ForceNews NONE = new ForceNews(null, null);

    /**
     * A force by a manager that the quorum had lost.
     *
     * @param by that manager's host
     * @param living whether the quorum still had a leader then
     * @param count of the dropped changes; null until the specs are compared
     * @param dropped the first of them
     */
    public record Overruled(
            String by, boolean living, @Nullable Integer count, List<DroppedChange> dropped) {
        private static final int MAX_NAMED = 20;

        public Overruled {
            dropped = dropped.stream().limit(MAX_NAMED).toList();
        }
    }
}
