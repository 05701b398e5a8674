package dev.holdfast.swarm.journal;

import dev.holdfast.swarm.core.reason.LabelledEnum;

/** The result of a force. It comes from the state afterwards, not from the engine's answer. */
public enum ForceResult implements LabelledEnum {
    /** This node leads the swarm, and its overlay network works. */
    SUCCESS,
    /** It leads, but its overlay network is dead: no name resolves and no task starts. */
    NETWORK_DEAD,
    /** This node did not become leader in time. */
    FAILURE
}
