package dev.holdfast.swarm.core.cluster;

import dev.holdfast.swarm.core.reason.LabeledEnum;

/** The desired role of a Swarm node, from {@code Spec.Role} in Docker's API. */
public enum NodeRole implements LabeledEnum {
    MANAGER,
    WORKER,
    /** Docker reported no value, or one that this version of Holdfast does not know. */
    UNKNOWN
}
