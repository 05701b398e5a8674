package dev.holdfast.swarm.core.cluster;

/**
 * This node's state in the Swarm, as {@link SwarmClassifier} derives it from Docker's responses. Only {@link
 * #NO_LEADER} is healed by a force, so an ambiguous response always maps to another state.
 */
public enum SwarmState {
    /** The Docker daemon does not respond. A {@link ConnectionFault} gives the reason. */
    DOCKER_DOWN,
    /** The node is in no Swarm. A force would create a new, empty cluster. */
    INACTIVE,
    /** The swarm is autolocked and waits for its key. */
    LOCKED,
    /** The node is a worker, or a manager that was evicted from Raft, and has no vote. */
    WORKER,
    /** The manager is coming up; nothing is known yet. */
    STARTING,
    /** The Swarm has a leader. A force would destroy a healthy quorum. */
    HAS_LEADER,
    /**
     * The control plane timed out or responded ambiguously, so an election may be in progress. A force would destroy
     * its outcome.
     */
    ELECTING,
    /** Docker explicitly reports that the Swarm has no leader. */
    NO_LEADER,
    /** The node has no id, or its Raft does not start. A force cannot repair that. */
    BROKEN;

    /** Returns whether the node may have Raft state on disk that Docker can neither use nor report. */
    public boolean isOutOfOrder() {
        return this == DOCKER_DOWN || this == BROKEN;
    }
}
