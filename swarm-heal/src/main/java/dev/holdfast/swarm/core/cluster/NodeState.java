package dev.holdfast.swarm.core.cluster;

import dev.holdfast.swarm.core.reason.LabeledEnum;

/** The state of a node's session with the Swarm leader, from {@code Status.State} in Docker's API. */
public enum NodeState implements LabeledEnum {
    /** The leader receives heartbeats from the node. */
    READY,
    /** The heartbeats have timed out. */
    DOWN,
    /** The session was closed, and the node is expected to reconnect. */
    DISCONNECTED,
    /** A new leader has not yet received a heartbeat, or Docker reported a state that Holdfast does not know. */
    UNKNOWN
}
