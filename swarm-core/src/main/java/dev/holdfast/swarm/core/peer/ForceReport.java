package dev.holdfast.swarm.core.peer;

import dev.holdfast.swarm.core.cluster.DroppedChange;
import java.util.List;
import java.util.Optional;

/**
 * The part of a {@link Heartbeat} that describes past forced recoveries.
 *
 * @param secondsSinceForce the time since this agent's last forced recovery, if it has made one
 * @param recovering whether that forced recovery is recent and took effect, in which case it may have isolated nodes
 *     from the gossip
 * @param superseded present if a forced recovery on another host has replaced this manager's Raft state, until an
 *     operator has redeployed or dismissed the changes that were lost
 */
public record ForceReport(Optional<Integer> secondsSinceForce, boolean recovering, Optional<Superseded> superseded) {
    public static final ForceReport EMPTY =
            new ForceReport(Optional.empty(), /* recovering= */ false, Optional.empty());

    /**
     * A forced recovery by a manager that was isolated from the quorum. Its stale Raft state replaced the quorum's
     * state, which dropped the changes that the quorum had made in the meantime.
     *
     * @param forcedBy the host of the manager that forced the new cluster
     * @param quorumHadLeader whether the quorum still had a leader at the time
     * @param droppedCount the total number of dropped changes; empty until the specs have been compared
     * @param dropped the dropped changes, truncated to fit into a message
     */
    public record Superseded(
            String forcedBy, boolean quorumHadLeader, Optional<Integer> droppedCount, List<DroppedChange> dropped) {
        private static final int MAX_LISTED_CHANGES = 20;

        public Superseded {
            dropped = dropped.stream().limit(MAX_LISTED_CHANGES).toList();
        }
    }
}
