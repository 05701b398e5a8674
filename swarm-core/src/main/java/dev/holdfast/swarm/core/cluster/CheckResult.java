package dev.holdfast.swarm.core.cluster;

/**
 * The result of one check from a client's view.
 *
 * @param service the name of the service, or of a container outside of services; empty if it is about none
 * @param nodeId empty if it is about no single node
 * @param text for people only
 */
public record CheckResult(Kind kind, String service, String nodeId, State state, String text) {

    /** What is checked. */
    public enum Kind {
        /** Whether the engine lists the services and their tasks. */
        LIST,
        /** Whether the leader lists a node as ready. */
        NODE,
        /** Whether the desired number of tasks run. */
        TASKS,
        /** A service publishes a port, but its tasks have completed or fit on no node. */
        PORT_WITHOUT_TASK,
        /** Whether this node's overlay network answers. Without it no name resolves and no task starts. */
        NETWORK,
        /** Whether the overlay networks connect the nodes: their ports, their gossip and the load balancers. */
        OVERLAY,
        /** Whether a published port answers on a node that should serve it. */
        PORT,
        /** Whether a local container is not paused, and is on its networks. */
        CONTAINER
    }

    /** How it ended. */
    public enum State {
        GOOD,
        FAILED,
        /** A new leader has not heard a node yet. */
        NOT_KNOWN_YET,
        /** It could not be tried. That is no fault. */
        NOT_CHECKED;

        public static State of(boolean good) {
            return good ? GOOD : FAILED;
        }
    }

    public static CheckResult ofService(Kind kind, String service, boolean good, String text) {
        return new CheckResult(kind, service, "", State.of(good), text);
    }

    public static CheckResult ofNode(Kind kind, String nodeId, boolean good, String text) {
        return new CheckResult(kind, "", nodeId, State.of(good), text);
    }

    public static CheckResult notChecked(Kind kind, String text) {
        return new CheckResult(kind, "", "", State.NOT_CHECKED, "not checked: " + text);
    }

    /** {@return whether nothing speaks against whole services} */
    public boolean good() {
        return state == State.GOOD || state == State.NOT_CHECKED;
    }

    /** {@return whether it is about the number of a service's tasks} */
    public boolean countsTasks() {
        return kind == Kind.TASKS || kind == Kind.PORT_WITHOUT_TASK;
    }

    /** {@return whether it is about the way to the tasks, which Swarm does not mend} */
    public boolean concernsReach() {
        return !countsTasks() && kind != Kind.NODE && kind != Kind.LIST;
    }
}
