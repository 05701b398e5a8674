package dev.holdfast.swarm.core.cluster;

/**
 * This node's state in the Swarm, as {@link SwarmClassifier} derives it from Docker's responses. Only
 * {@link #NO_LEADER} can lead to a forced recovery, so an ambiguous response always maps to another state.
 */
public enum SwarmState {
    /** The Docker daemon does not respond. A {@link ConnectionFault} gives the reason. */
    DOCKER_DOWN,
    /** The node is in no Swarm. A forced recovery would create a new, empty cluster. */
    INACTIVE,
    /** The Swarm is autolocked, and this node is waiting for the unlock key. */
    LOCKED,
    /** The node is a worker, or a manager that was evicted from Raft, and has no vote. */
    WORKER,
    /** The manager is still starting, so nothing is known about the quorum yet. */
    STARTING,
    /** The Swarm has a leader. A forced recovery would destroy a healthy quorum. */
    HAS_LEADER,
    /**
     * The control plane timed out or responded ambiguously, so an election may be in progress. A forced recovery would
     * destroy its outcome.
     */
    ELECTING,
    /** Docker explicitly reports that the Swarm has no leader. */
    NO_LEADER,
    /** The node has no ID, or its Raft does not start. A forced recovery cannot repair that. */
    BROKEN;

    /** Returns whether the node may have Raft state on disk that Docker can neither use nor report. */
    public boolean isOutOfOrder() {
        return this == DOCKER_DOWN || this == BROKEN;
    }
}
