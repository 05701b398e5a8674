package dev.holdfast.swarm.simulation;

import java.util.Optional;

/**
 * A reason why the agents are not at fault for a {@link Violation}, so that the simulation tolerates it. To keep
 * exemptions from hiding bugs, the test fails if an exemption occurs in more than its allowed percentage of
 * random scenarios.
 *
 * <p>A force is {@code docker swarm init --force-new-cluster}. The witness is a device, usually the gateway,
 * that a host must reach before it may force. A pin is a placement constraint that keeps a service with its
 * data.
 */
enum Exemption {
    // The agents lacked information.
    /** A partition left the witness on the minority's side, and no agent of the majority was reachable. */
    WITNESS_WITH_MINORITY(12),
    /**
     * Without a partition, a quorum or another force was invisible to the forcing host, or arose after its last
     * poll.
     */
    HIDDEN_QUORUM(2),
    /** A fault took out another manager between the agent's last poll and its operation. */
    VOTE_LOST_UNSEEN(1),
    /** Enough managers stayed up during a Docker restart, but they could not reach each other. */
    OTHER_MANAGERS_PARTITIONED(1),
    /** The wall clock jumped, and after a reboot an agent has no other way to determine the age of its operations. */
    CLOCK_JUMPED(1),
    /** A manager dropped out before its agent could ever save the join token, which no other agent may send. */
    JOIN_TOKEN_UNSEEN(1),
    /** A manager joined just before the leader was lost, so the agent underestimates the size of the quorum. */
    MEMBER_UNSEEN(1),
    /** A task with data was moving when the leader was lost, so the location of its newest data is unknown. */
    DATA_MOVING(2),

    /** No witness on the Swarm's network is reachable, so the host itself may be isolated. */
    NO_WITNESS(2),
    /** A manager is reachable but its agent is not, so that agent may be healing at the same time. */
    AGENT_UNREACHABLE(2),
    /** No agent with a writable disk had time to record the change before it was dropped. */
    CHANGE_UNSEEN(1),
    /** The agent or Docker was unavailable after a restart, so it is unknown who started or stopped a container. */
    CONTAINER_UNSEEN(2),
    /** The leader of another Raft branch stopped an {@code on-failure} task, which now appears to have completed. */
    STOPPED_BY_OTHER_BRANCH(1),
    /** The leader of another Raft branch started a task on a node that had no agent or was alive during the force. */
    STARTED_BY_OTHER_BRANCH(1),

    // The agents were unable to act.
    /** The forced host was off, paused or without a working agent when it had to act, or to see its force work. */
    HEALER_UNAVAILABLE(1),
    /** Docker was rejecting the agent's requests when Swarm started the task. */
    CALLS_REFUSED(2),
    /** Docker responded so slowly that Swarm started the task before it was pinned. */
    PINS_TOO_SLOW(1),
    /** Swarm started a task while its predecessor was still running, without any agent being involved. */
    SWARM_OVERLAPS(3),
    /** The repair needs the peer channel or a rejoin, and the configuration disables that feature. */
    SWITCHED_OFF(10),
    /** An operator issued the force, and is therefore responsible for the recovery. */
    FORCED_BY_OPERATOR(2),

    // The agents reported the problem and left it to the operator.
    /** Docker rejected every attempt at the required operation. */
    GAVE_UP(2),
    /** An agent's status lists the dropped change. */
    CHANGE_REPORTED(10),
    /** A service has replicas with separate data on several hosts, which no pin can protect. */
    REPLICAS_WITH_DATA(2),
    /**
     * Another manager has a newer Raft state, and only needs Docker to be started or its agent to be allowed to act.
     */
    NEWER_STATE_ELSEWHERE(1),
    /** Two Swarms have leaders, and abandoning either would lose changes or a working quorum. */
    FORK_KEPT(1),
    /** Another manager returned before Docker was restarted, so the restart would now cost the quorum. */
    RESTART_COSTS_QUORUM(2),
    /** A rejoined node had no leader for minutes, so the status asks the operator to copy its old entry's labels. */
    LABELS_LEFT_TO_OPERATOR(1);

    /** The maximum percentage of random scenarios in which this exemption may occur. */
    final int maxPercent;

    Exemption(int maxPercent) {
        this.maxPercent = maxPercent;
    }

    /** Returns this exemption if it applies. */
    Optional<Exemption> when(boolean applies) {
        return applies ? Optional.of(this) : Optional.empty();
    }

    /** Returns the first candidate that is present. */
    @SafeVarargs
    static Optional<Exemption> firstOf(Optional<Exemption>... candidates) {
        for (Optional<Exemption> candidate : candidates) {
            if (candidate.isPresent()) {
                return candidate;
            }
        }
        return Optional.empty();
    }
}
