package dev.holdfast.swarm.world;

/**
 * What must never happen.
 *
 * @param excuse why no agent is to blame; null if one is
 */
record Harm(Kind kind, String text, Excuse excuse) {

    /** The kinds. */
    enum Kind {
        /** A force, while a quorum lived or could form. */
        LIVING_QUORUM,
        /** Two forces for one loss. */
        TWO_FORCES,
        /** A force, while every service ran and the others could still come back. */
        NEEDLESS,
        /** No force, although nothing else could help. */
        UNHEALED,
        /** A quorum ended by a call of an agent. */
        QUORUM_COST,
        /** A call under {@code observe} that finishes nothing. */
        NOT_OBSERVING,
        /** A call that the configuration has switched off. */
        SWITCHED_OFF,
        /** More calls in an hour than the table of actions allows. */
        OVER_LIMIT,
        /** A call that was not in the journal before. */
        NOT_JOURNALED,
        /** A call against something that would have ended by itself. */
        HASTY,
        /** A procedure that could be finished, and is not. */
        HALF_DONE,
        /** A service runs without its data, because of a call of an agent. */
        PARTED_FROM_DATA,
        /** Two tasks write to one volume at the same time. */
        TWO_WRITERS,
        /** A force that Docker answers by stopping the node for good. */
        NODE_BROKEN,
        /** Managers that reach each other stay in different Swarms. */
        TWO_SWARMS,
        /** A manager stays out of the Swarm although it could be back. */
        MANAGER_OUT,
        /** A service does not run although a node could take it. */
        SERVICE_DOWN,
        /** A node's overlay network does not work. */
        OVERLAY_BROKEN,
        /** A force has dropped an operator's change. */
        CHANGE_DROPPED,
        /** A round failed, or hangs. */
        EXCEPTION
    }

    @Override
    public String toString() {
        return kind + ": " + text;
    }
}
