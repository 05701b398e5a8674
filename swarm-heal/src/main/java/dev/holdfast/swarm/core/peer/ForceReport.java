package dev.holdfast.swarm.core.peer;

import dev.holdfast.swarm.core.quarantine.Quarantine;
import java.util.Optional;

/**
 * The part of a {@link Heartbeat} that describes past forced recoveries.
 *
 * @param secondsSinceForce the time since this agent's last forced recovery, if it has made one
 * @param recovering whether that forced recovery is recent and took effect, in which case it may have isolated nodes
 *     from the gossip
 * @param quarantine the phase of the agent's quarantine; empty if the agent does not offer a signed report. A worker can
 *     forge this value, so it only makes other agents fetch that report, or wait
 */
public record ForceReport(
        Optional<Integer> secondsSinceForce, boolean recovering, Optional<Quarantine.Phase> quarantine) {

    public static final ForceReport EMPTY =
            new ForceReport(Optional.empty(), /* recovering= */ false, Optional.empty());

    public boolean isQuarantine(Quarantine.Phase phase) {
        return quarantine.equals(Optional.of(phase));
    }

    /** Returns whether the agent still expects an old manager back, whether or not it blocks that manager. */
    public boolean hasQuarantine() {
        return isQuarantine(Quarantine.Phase.ACTIVE) || isQuarantine(Quarantine.Phase.WATCHING);
    }
}
