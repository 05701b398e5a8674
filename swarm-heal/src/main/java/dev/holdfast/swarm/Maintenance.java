package dev.holdfast.swarm;

import java.util.function.BooleanSupplier;

/**
 * Looks after the Swarm in every other respect than a lost quorum. Called on the healer's thread after each look that did not
 * end in a force, so that no two changes of the Swarm by this agent ever overlap; may block for the engine's time-outs.
 */
@FunctionalInterface
public interface Maintenance {

    /**
     * One look.
     *
     * @param snapshot the look
     * @param master whether this host is MASTER
     * @param nowNanos on the healer's clock
     * @param everInSwarm whether the engine was ever seen in a Swarm, also before a restart
     * @param observing whether the policy is observe at this very moment
     */
    record Round(
            SwarmSnapshot snapshot, boolean master, long nowNanos, boolean everInSwarm, BooleanSupplier observing) {}

    /** Does what is due. What it throws is logged, and the next round comes. */
    void maintain(Round round);
}
