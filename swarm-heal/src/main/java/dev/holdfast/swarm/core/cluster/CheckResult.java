package dev.holdfast.swarm.core.cluster;

import java.util.Optional;

/**
 * The result of one check of whether the Swarm's services work for their clients. Failed checks appear in the
 * status, and some of them trigger a repair.
 *
 * @param service the name of the checked service or standalone container, if the check concerns one
 * @param nodeId the checked node, if the check concerns a single node
 * @param text a description for operators; no decision may depend on it
 */
public record CheckResult(Kind kind, Optional<String> service, Optional<String> nodeId, State state, String text) {

    /** What is checked. */
    public enum Kind {
        /** Whether Docker lists the services and their tasks. */
        LIST,
        /** Whether the leader lists a node as ready. */
        NODE,
        /** Whether the desired number of tasks run. */
        TASKS,
        /** The tasks of a service keep failing, or never become healthy. */
        CRASH_LOOP,
        /** A service publishes a port, but its tasks have completed or cannot be scheduled on any node. */
        PORT_WITHOUT_TASK,
        /** Whether this node's overlay network responds. Without it, no name resolves and no task starts. */
        NETWORK,
        /** Whether the overlay networks connect the nodes, judged by their ports, the gossip and the load balancers. */
        OVERLAY,
        /** Whether a published port answers on a node that should serve it. */
        PORT,
        /**
         * A port refuses connections on all nodes, but its service answers on another port or uses UDP. This does not
         * count as a fault.
         */
        UNUSED_PORT,
        /**
         * Whether packets to a published port get any reply. If they do not, they are lost before they reach the task.
         */
        FORWARDING,
        /** Whether a node has Docker's firewall rule for a published port. */
        RULES,
        /** Whether the packets of the overlay networks get through between two nodes. */
        PACKETS,
        /** Whether a local container is unpaused and attached to its networks. */
        CONTAINER,
        /** Whether a local standalone container is the only one with its IP address on an overlay network. */
        ADDRESS,

        /** Whether the name of a service resolves to its tasks. */
        SERVICE_NAME,
    }

    /** The outcome of a check. */
    public enum State {
        GOOD,
        FAILED,
        /** The outcome is still open, for example because tasks are starting or a leader was just elected. */
        NOT_KNOWN_YET,
        /** The check could not be run, which does not count as a failure. */
        NOT_CHECKED;

        public static State of(boolean good) {
            return good ? GOOD : FAILED;
        }
    }

    public static CheckResult ofService(Kind kind, String service, boolean good, String text) {
        return new CheckResult(kind, Optional.of(service), Optional.empty(), State.of(good), text);
    }

    public static CheckResult ofNode(Kind kind, String nodeId, boolean good, String text) {
        return new CheckResult(kind, Optional.empty(), Optional.of(nodeId), State.of(good), text);
    }

    /** Creates a result about the node that the snapshot is from. */
    public static CheckResult ofOwnNode(Kind kind, SwarmSnapshot snapshot, boolean good, String text) {
        return new CheckResult(kind, Optional.empty(), snapshot.nodeId(), State.of(good), text);
    }

    public static CheckResult notChecked(Kind kind, String text) {
        return new CheckResult(kind, Optional.empty(), Optional.empty(), State.NOT_CHECKED, "not checked: " + text);
    }

    public static CheckResult notKnownYet(Kind kind, String text) {
        return new CheckResult(kind, Optional.empty(), Optional.empty(), State.NOT_KNOWN_YET, text);
    }

    /** Returns whether the check passed or was skipped. */
    public boolean isOk() {
        return state == State.GOOD || state == State.NOT_CHECKED;
    }

    /** Returns whether the check concerns the number of running tasks of a service. */
    public boolean concernsTaskCount() {
        return kind == Kind.TASKS || kind == Kind.CRASH_LOOP || kind == Kind.PORT_WITHOUT_TASK;
    }

    /** Returns whether the check concerns the network path to the tasks, which Swarm does not repair by itself. */
    public boolean concernsConnectivity() {
        return !concernsTaskCount() && kind != Kind.NODE && kind != Kind.LIST;
    }
}
