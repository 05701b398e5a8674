package dev.holdfast.swarm.simulation;

import java.util.Optional;

/**
 * A reason why the agents are not at fault for a {@link Violation}, so that the simulation tolerates it. To keep
 * exemptions from hiding bugs, the test fails if an exemption occurs in more than its allowed share of
 * random scenarios.
 *
 * <p>The witness is a device, usually the gateway, that a host must reach before it may force a new cluster. A pin is a
 * placement constraint that keeps a service with its data.
 */
enum Exemption {
    // The agents lacked information.
    /** A partition left the witness on the minority's side, and no agent of the majority was reachable. */
    WITNESS_WITH_MINORITY(853),
    /** The switch isolated hosts from each other, and all of them still reached the witness. */
    PORTS_ISOLATED(300),
    /**
     * Without a partition, a quorum or another forced recovery was invisible to the recovering manager, or arose after
     * its last poll.
     */
    HIDDEN_QUORUM(95),
    /** A fault took out another manager between the agent's last poll and its operation. */
    VOTE_LOST_UNSEEN(1),
    /** Enough managers stayed up during a Docker restart, but they could not reach each other. */
    OTHER_MANAGERS_PARTITIONED(1),
    /** The wall clock jumped, and after a reboot an agent has no other way to determine the age of its operations. */
    CLOCK_JUMPED(1),
    /** A manager lost its leader before its agent could ever save the task list or the join token. */
    LEADER_UNSEEN(2),
    /**
     * A manager joined where the agent could not see it: either just before the leader was lost, so that the agent
     * miscounts the quorum, or on the superseded side of a split-brain, so that the recovering manager does not readmit
     * it.
     */
    MEMBER_UNSEEN(1),
    /**
     * Swarm was moving a stateful task when it lost its leader. Either the location of the newest data is unknown, or
     * the next leader, forced or elected, completes the move before a pin or a drain can be set.
     */
    DATA_MOVING(2),

    /** No witness on the Swarm's network is reachable, so the host itself may be isolated. */
    NO_WITNESS(70),
    /** A manager is reachable but its agent is not, so that agent may be recovering the Swarm at the same time. */
    AGENT_UNREACHABLE(98),
    /** The old cluster accepted the change in the seconds between the end of the quarantine and its eviction. */
    CHANGE_AFTER_RELEASE(10),
    /** The old managers were cleared because they had stopped or restarted, and no agent could report their newer log. */
    CHANGE_UNREPORTED(100),
    /** The agent or Docker was unavailable after a restart, so it is unknown who started or stopped a container. */
    CONTAINER_UNSEEN(12),
    /** The leader of another Raft branch stopped an {@code on-failure} task, which now appears to have completed. */
    STOPPED_BY_OTHER_BRANCH(12),
    /**
     * The leader of another Raft branch started a task on a node that had no agent or stayed up during the recovery.
     */
    STARTED_BY_OTHER_BRANCH(8),

    // The agents were unable to act.
    /**
     * The recovering manager was off, paused or without a working agent when it had to act or to observe the result.
     */
    RECOVERING_MANAGER_UNAVAILABLE(8),
    /** Docker was rejecting the agent's requests when Swarm started the task. */
    CALLS_REFUSED(20),
    /** Docker responded so slowly that Swarm started the task before it was pinned. */
    PINS_TOO_SLOW(1),
    /** A host was lost while no agent on a manager was running, allowed and able to pin its services. */
    NO_AGENT_TO_PIN(30),
    /** A deploy removed a pin, and Swarm started the task before an agent had restored it. */
    DEPLOY_BEATS_PIN(10),
    /** A lost host had one of several replicas with separate data, which no pin can keep from moving. */
    REPLICAS_MOVE(540),
    /** Swarm started a task while its predecessor was still running, before any agent could pause the node. */
    SWARM_OVERLAPS(145),
    /** The repair needs the peer channel or a rejoin, and the configuration disables that feature. */
    FEATURE_DISABLED(410),
    /** An operator forced the new cluster, and is therefore responsible for the repairs. */
    FORCED_BY_OPERATOR(105),

    // The agents reported the problem and left it to the operator.
    /** Docker rejected every attempt at the required operation. */
    GAVE_UP(35),
    /** A quarantine has kept two copies of the Swarm's state, and the operator has chosen one with {@code heal keep}. */
    OPERATOR_CHOOSES(500),
    /** A service has replicas with separate data on several hosts, which no pin can protect. */
    REPLICAS_WITH_DATA(50),
    /**
     * Another manager has a newer Raft state, and only needs Docker to be started or its agent to be allowed to act.
     */
    NEWER_STATE_ELSEWHERE(10),
    /** Two Swarms have leaders, and abandoning either would lose changes or a working quorum. */
    FORK_KEPT(9),
    /** Another manager returned before Docker was restarted, so the restart would now cost the quorum. */
    RESTART_COSTS_QUORUM(40),
    /** A rejoined node had no leader for minutes, so the status asks the operator to copy its old entry's labels. */
    LABELS_LEFT_TO_OPERATOR(1);

    /**
     * In how many of 10,000 random scenarios this exemption may occur: its rate in 20,000 of them, plus about three
     * standard deviations of a run of 2,000.
     */
    final int maxPerTenThousand;

    Exemption(int maxPerTenThousand) {
        this.maxPerTenThousand = maxPerTenThousand;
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
