package dev.holdfast.swarm.peer;

/**
 * A node's status according to a leader, for an agent whose own engine has none.
 *
 * @param kind what the leader's list says
 * @param demoted whether the node was last seen there as a worker by role, which only a person or an agent can cause
 */
public record NodeStatus(Kind kind, boolean demoted) {

    /** {@return whether the leader lists this node as a reachable manager or a worker, so that it must not leave} */
    public boolean belongs() {
        return kind == Kind.REACHABLE || kind == Kind.WORKER;
    }

    public enum Kind {
        /** A manager that takes part in raft, and is reached. */
        REACHABLE,
        /** A member of raft that is not reached. */
        UNREACHABLE,
        /** A manager by role that is not a member of raft. */
        LIMBO,
        /** A worker by role. */
        WORKER,
        /** The leader has no such node. */
        ABSENT
    }
}
