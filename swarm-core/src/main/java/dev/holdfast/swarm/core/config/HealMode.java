package dev.holdfast.swarm.core.config;

import dev.holdfast.swarm.core.reason.LabelledEnum;

/**
 * The setting {@code swarm.heal.policy}, which decides whether the agent repairs the Swarm or only reports what
 * it would do.
 */
public enum HealMode implements LabelledEnum {
    /** Never acts; reports what {@link #GUARDED} would have done. */
    OBSERVE,
    /**
     * Repairs the Swarm, but forces a new cluster only if every {@link Witness} responds, which shows that this host
     * is not isolated. This is the default.
     */
    GUARDED;

    /**
     * Returns whether Holdfast repairs automatically. Use this only to word messages; the {@code Gate} enforces the
     * policy.
     */
    public boolean repairsAutomatically() {
        return this != OBSERVE;
    }
}
