package dev.holdfast.swarm.core.config;

import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.reason.LabelledEnum;

/**
 * The configured {@code policy}: whether the agent acts. A force needs an unbroken
 * {@link SwarmState#NO_LEADER} for {@code hold}, and that no quorum exists or can form.
 */
public enum HealMode implements LabelledEnum {
    /** Never acts; reports what {@link #GUARDED} would have done. */
    OBSERVE,
    /** Every witness must answer, which shows that this host is not cut off. The default. */
    GUARDED;

    /** Returns whether Holdfast repairs by itself under this policy. Only texts may ask; the gate decides. */
    public boolean acts() {
        return this != OBSERVE;
    }
}
