package dev.holdfast.swarm.core.config;

import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.reason.LabelledEnum;

/**
 * The configured {@code policy}: how much evidence a force needs. Every mode needs an unbroken
 * {@link SwarmState#NO_LEADER} for {@code hold}, and that no quorum exists or can form.
 */
public enum HealMode implements LabelledEnum {
    /** Never acts; reports what {@link #GUARDED} would have done. */
    OBSERVE,
    /** Every witness must answer, which shows that this host is not cut off. The default. */
    GUARDED,
    /** As guarded, and a majority of all configured agents must have promised not to force. Needs a channel between them. */
    QUORUM,
    /** Asks no witness. For labs of two nodes: a host that is itself cut off will force. */
    EAGER
}
