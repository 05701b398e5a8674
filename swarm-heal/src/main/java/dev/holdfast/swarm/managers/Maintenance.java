package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import java.util.function.BooleanSupplier;

/**
 * All Swarm maintenance except healing a lost quorum. Runs on the healer's thread after each round, so that it never
 * overlaps with a force. May block for the engine's time-outs.
 */
@FunctionalInterface
public interface Maintenance {

    /**
     * The input of one round.
     *
     * @param snapshot the latest poll
     * @param master whether this host is MASTER
     * @param nowNanos on the healer's clock
     * @param observing whether the policy is observe right now
     */
    record Round(SwarmSnapshot snapshot, boolean master, long nowNanos, BooleanSupplier observing) {}

    /** Does the work that is due. An exception is logged and does not stop later rounds. */
    void maintain(Round round);
}
