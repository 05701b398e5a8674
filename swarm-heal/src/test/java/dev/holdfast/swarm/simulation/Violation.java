package dev.holdfast.swarm.simulation;

import java.util.Optional;

/**
 * A broken invariant that a checker has found in a {@link Simulation}. A violation without an exemption fails
 * the test.
 *
 * @param kind the invariant that was broken
 * @param text the details, for the trace
 * @param exemption the reason why the agents are not at fault, if there is one
 */
record Violation(Kind kind, String text, Optional<Exemption> exemption) {

    /** The outcomes that the agents must prevent. */
    enum Kind {
        /** An agent forced although a quorum existed or could have formed. */
        FORCE_DESPITE_QUORUM,
        /** A single loss of the quorum led to two forced recoveries. */
        TWO_FORCES,
        /** An agent forced while every service was running and the lost managers could still return. */
        NEEDLESS_FORCE,
        /** No agent forced although nothing else could restore the quorum. */
        NOT_RECOVERED,
        /** An agent's operation destroyed the quorum. */
        QUORUM_DESTROYED,
        /** An agent started a repair although its policy was {@code observe}. */
        ACTED_UNDER_OBSERVE_POLICY,
        /** An agent forced without {@code holdfast heal now} although its policy was {@code manual}. */
        FORCED_WITHOUT_REQUEST,
        /** An agent performed an operation that its configuration disables. */
        FEATURE_DISABLED,
        /** An agent exceeded the rate limit of an action. */
        OVER_LIMIT,
        /** An agent performed an operation without writing it to the journal first. */
        NOT_JOURNALED,
        /** An agent acted on a condition that would have resolved itself. */
        PREMATURE_ACTION,
        /** A repair of several steps was left unfinished. */
        UNFINISHED_REPAIR,
        /** An agent's operation caused a service to run without its data. */
        STARTED_WITHOUT_DATA,
        /** A stateful service started on another host instead of waiting for its own. */
        MOVED_FROM_LOST_HOST,
        /** Two tasks write to one volume at the same time. */
        TWO_WRITERS,
        /** An agent forced in a configuration in which Docker stops the node and cannot start it again. */
        NODE_BROKEN,
        /** Managers that reach each other stay in different Swarms. */
        TWO_SWARMS,
        /** A manager stays out of the Swarm although it could be back. */
        MANAGER_OUT,
        /** A service does not run although a node could take it. */
        SERVICE_DOWN,
        /** A node's overlay network does not work. */
        OVERLAY_BROKEN,
        /** An acknowledged change was discarded without an operator's choice. */
        CHANGE_DROPPED,
        /** The agent threw an exception or deadlocked. */
        EXCEPTION
    }

    @Override
    public String toString() {
        return kind + ": " + text;
    }
}
