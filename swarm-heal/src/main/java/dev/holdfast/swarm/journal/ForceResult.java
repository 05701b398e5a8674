package dev.holdfast.swarm.journal;

import dev.holdfast.swarm.plan.LabelledEnum;

/** The result of a force. It comes from the state afterwards, not from the engine's answer. */
public enum ForceResult implements LabelledEnum {
    /** This node leads the swarm, and its part of the overlay networks is there. */
    SUCCESS,
    /** It leads, but its part of the overlay networks is dead: no name is found and no task starts. */
    NETWORK_DEAD,
    /** This node did not become leader in time. */
    FAILURE
}
