package dev.holdfast.swarm.services;

/**
 * One thing that was tried as a client would.
 *
 * @param subject whom it is about: the id of a service, or of a node where it is about a node
 * @param target where: a node's id for {@link Kind#PORT} and {@link Kind#MESH}, a container's for {@link Kind#LOCAL_TASK}, else the same as the subject
 * @param good whether it is as it should be
 * @param text what it is and how it is, for people
 */
public record Check(Kind kind, String subject, String target, boolean good, String text) {

    /** What was tried. */
    public enum Kind {
        /** Does the leader hear another node. */
        NODE,
        /** Does another node's part of the overlay networks answer. */
        OVERLAY,
        /** Do as many tasks run as are wanted. */
        TASKS,
        /** Does this node's part of the overlay networks answer: without it no name is found, and no task starts. */
        NETWORK,
        /** Does a published port answer on a node that runs a task, or on any: whether a task opens its port is its own business. */
        PORT,
        /** Does a port that is published on every node answer on this one, while it does on others. */
        MESH,
        /** Does a container of this host find any name. */
        CONTAINER,
        /** Does a name lead to the tasks that run, and to no others. */
        NAME,
        /** Do the tasks' own addresses answer a container of this host. */
        ADDRESS,
        /** Does a task on this host answer a container beside it that reaches other tasks. No firewall between hosts plays a part. */
        LOCAL_TASK
    }

    static Check of(Kind kind, String subject, boolean good, String text) {
        return new Check(kind, subject, subject, good, text);
    }

    /** {@return a name for the question, the same in each round} */
    String key() {
        return kind + " " + subject + (kind == Kind.PORT || kind == Kind.MESH ? " " + target : "");
    }
}
