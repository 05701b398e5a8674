package dev.holdfast.swarm;

/** The result of a force. It comes from the state afterwards, not from the engine's answer. */
public enum ForceResult implements Labelled {
    /** This node leads the swarm, and its part of the overlay networks is there. */
    SUCCESS,
    /** It leads, but its part of the overlay networks is dead: no name is found and no task starts. */
    NETWORK_DEAD,
    /** This node did not become leader in time. */
    FAILURE
}
