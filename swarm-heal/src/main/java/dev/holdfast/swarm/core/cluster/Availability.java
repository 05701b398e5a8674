package dev.holdfast.swarm.core.cluster;

import dev.holdfast.swarm.core.reason.LabeledEnum;

/** Whether a Swarm node may run tasks, as set by {@code docker node update --availability}. */
public enum Availability implements LabeledEnum {
    /** The node accepts new tasks. */
    ACTIVE,
    /** The node keeps its tasks, but accepts no new ones. */
    PAUSE,
    /** Swarm moves all tasks off the node. */
    DRAIN,
    /** Docker reported no value, or one that this version of Holdfast does not know. */
    UNKNOWN
}
