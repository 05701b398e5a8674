package dev.holdfast.swarm.core.cluster;

import org.jspecify.annotations.Nullable;

/**
 * This node's Swarm state according to its engine. Only {@link #NO_LEADER} is healed; any doubt gives another state.
 */
public enum SwarmState {
    /** The engine does not answer; {@link ConnectionFault} says why. */
    DOCKER_DOWN,
    /** The engine is in no swarm. Forcing here would make a new, empty cluster. */
    INACTIVE,
    /** The swarm is autolocked and waits for its key. */
    LOCKED,
    /** A worker, or a manager that was evicted from raft: it has no vote in the control plane. */
    WORKER,
    /** The manager is coming up; nothing is known yet. */
    STARTING,
    /** The control plane answers, so it has a leader. Forcing here would destroy a healthy quorum. */
    HAS_LEADER,
    /** No answer, or an unclear one: an election may be running. Forcing here would destroy its outcome. */
    ELECTING,
    /** The engine explicitly reports that the swarm has no leader. */
    NO_LEADER,
    /** A force cannot fix the node: it has no node id, or its raft does not start. */
    BROKEN;

    /** {@return whether the engine may have a copy of the cluster, but can't use it or tell of it} */
    public static boolean isOutOfOrder(@Nullable SwarmState state) {
        return state == DOCKER_DOWN || state == BROKEN;
    }
}
