package dev.holdfast.swarm.cluster;

/**
 * The result of one check from a client's view.
 *
 * @param subject the id of the service, the node, or a container outside of services
 * @param target where: {@code node-id:port} for {@link Kind#PORT} and {@link Kind#MESH}, a container's for
 *     {@link Kind#LOCAL_TASK}, else the same as the subject
 * @param good whether it passed
 * @param text a description for users
 */
public record CheckResult(Kind kind, String subject, String target, boolean good, String text) {

    /** What is checked. */
    public enum Kind {
        /** Does the leader hear another node. */
        NODE,
        /** Does another node's part of the overlay networks answer. */
        OVERLAY,
        /** Do as many tasks run as are wanted. */
        TASKS,
        /** Does this node's part of the overlay networks answer: without it no name is found, and no task starts. */
        NETWORK,
        /** Does a published port answer on a node that runs a task. Also used for a mesh port that answers nowhere. */
        PORT,
        /** Does a port that is published on every node answer on this one, while it does on others. */
        MESH,
        /** Does a container of this host work: it is not paused, is on its networks, and finds a name. */
        CONTAINER,
        /** Does a name lead to the tasks that run, and to no others. */
        NAME,
        /** Do the tasks' own addresses answer a container of this host. */
        ADDRESS,
        /**
         * Does a task on this host answer a local container that reaches other tasks. No firewall between hosts plays a
         * part.
         */
        LOCAL_TASK,
        /** Names what could not be checked. It is no fault, so it counts as good. */
        NOT_CHECKED
    }

    public static CheckResult of(Kind kind, String subject, boolean good, String text) {
        return new CheckResult(kind, subject, subject, good, text);
    }

    public static CheckResult notChecked(String text) {
        return of(Kind.NOT_CHECKED, "", true, "not checked: " + text);
    }

    /** {@return a key that identifies the check across rounds} */
    public String key() {
        return kind + " " + subject + (kind == Kind.PORT || kind == Kind.MESH ? " " + target : "");
    }
}
