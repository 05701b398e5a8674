package dev.holdfast.swarm.core.peer;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * The part of a {@link Heartbeat} that describes past forced recoveries.
 *
 * @param secondsSinceForce the time since this agent's last forced recovery, if it has made one
 * @param recovering whether that forced recovery is recent and took effect, in which case it may have isolated nodes
 *     from the gossip
 * @param superseded present for a day after a forced recovery on another host has replaced this manager's Raft state
 */
public record ForceReport(Optional<Integer> secondsSinceForce, boolean recovering, Optional<Superseded> superseded) {
    public static final ForceReport EMPTY =
            new ForceReport(Optional.empty(), /* recovering= */ false, Optional.empty());

    /**
     * A forced recovery by a manager that the quorum had lost. Its stale Raft state replaced the quorum's state, which
     * discarded any changes that the quorum had made in the meantime.
     *
     * @param forcedBy the host of the manager that forced the new cluster
     * @param quorumHadLeader whether the quorum still had a leader at the time
     * @param epochSecond the time at which the agent noticed the forced recovery, in seconds since the Unix epoch
     */
    public record Superseded(String forcedBy, boolean quorumHadLeader, long epochSecond) {
        /** Holdfast cannot tell when the discarded changes have been repeated, so it warns for a fixed time. */
        private static final Duration WARNING_PERIOD = Duration.ofDays(1);

        /** Returns whether the warning is still due. A time far in the future means that a clock was wrong. */
        public boolean isRecent(Instant now) {
            return Math.abs(now.getEpochSecond() - epochSecond) < WARNING_PERIOD.toSeconds();
        }
    }
}
