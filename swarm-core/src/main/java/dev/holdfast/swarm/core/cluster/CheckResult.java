package dev.holdfast.swarm.core.cluster;

import java.util.stream.Stream;

/**
 * The result of one check from a client's view.
 *
 * @param subject the id of the service, the node, or a container outside of services
 * @param target {@code node-id:port} for {@link Kind#PORT}, else the same as the subject
 * @param good whether it passed
 * @param text a description for users
 */
public record CheckResult(Kind kind, String subject, String target, boolean good, String text) {

    /** In the text of a check that fails only because a new leader has not heard a node yet. */
    public static final String NOT_KNOWN_YET = ", not known yet: ";

    /** What is checked. */
    public enum Kind {
        /** Whether the leader lists another node as ready. */
        NODE,
        /** Whether another node's overlay network answers. */
        OVERLAY,
        /** Whether the desired number of tasks run. */
        TASKS,
        /** Whether this node's overlay network answers. Without it no name resolves and no task starts. */
        NETWORK,
        /** Whether a published port answers on a node that should serve it. */
        PORT,
        /** Whether this node's load balancers reach the tasks on other nodes. After a force they don't. */
        LOAD_BALANCER,
        /** Whether a local container works: it is not paused, is on its networks, and resolves a name. */
        CONTAINER,
        /** Whether a service name resolves to exactly the running tasks. */
        NAME,
        /** Whether this engine gossips with every manager. If not, the overlay networks have split into parts. */
        GOSSIP,
        /** Whether this engine has any gossip. A slow one can lose it in a force. */
        OWN_GOSSIP,
        /** Whether a local container reaches the tasks' own addresses. */
        ADDRESS,
        /** Names what could not be checked. It is no fault, so it counts as good. */
        NOT_CHECKED
    }

    public static CheckResult of(Kind kind, String subject, boolean good, String text) {
        return new CheckResult(kind, subject, subject, good, text);
    }

    public static CheckResult notChecked(String text) {
        return of(Kind.NOT_CHECKED, "", true, "not checked: " + text);
    }

    /** {@return whether the texts of these faults all say {@link #NOT_KNOWN_YET}} */
    public static boolean areNotKnownYet(Stream<String> faults) {
        return faults.allMatch(text -> text.contains(NOT_KNOWN_YET));
    }

    /** {@return a key that identifies the check across rounds} */
    public String key() {
        return kind + " " + subject + (kind == Kind.PORT ? " " + target : "");
    }
}
