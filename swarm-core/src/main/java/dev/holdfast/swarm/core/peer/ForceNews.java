package dev.holdfast.swarm.core.peer;

import dev.holdfast.swarm.core.cluster.DroppedChange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The part of an {@link AgentReport} that describes past forces ({@code docker swarm init --force-new-cluster}).
 *
 * @param secondsAgo the time since this agent's last force, if it has made one
 * @param overruled present if a force on another host has superseded this manager's Raft state, until that is
 *     resolved
 */
public record ForceNews(
        @Nullable Integer secondsAgo, @Nullable Overruled overruled) {
    public static final ForceNews NONE = new ForceNews(null, null);

    /**
     * A force by a manager that was cut off from the quorum. Its stale Raft state replaced the quorum's state, which
     * dropped the changes that the quorum had made in the meantime.
     *
     * @param by the host of the manager that forced
     * @param living whether the quorum still had a leader at the time
     * @param count the total number of dropped changes; empty until the specs have been compared
     * @param dropped the dropped changes, truncated to fit into a message
     */
    public record Overruled(
            String by, boolean living, @Nullable Integer count, List<DroppedChange> dropped) {
        private static final int MAX_LISTED_CHANGES = 20;

        public Overruled {
            dropped = dropped.stream().limit(MAX_LISTED_CHANGES).toList();
        }
    }
}
