package dev.holdfast.swarm.once;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.peer.TaskAssignments;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Engine queries about tasks that must not run twice. Methods may block for some seconds, and throw nothing. */
public interface OnceEngine {

    /** Set to {@code true} on a service or on its containers. */
    String LABEL = "holdfast.once";

    /** {@return the running containers of all services here; null if the engine does not answer} */
    @Nullable
    List<TaskContainer> tasks();

    /**
     * {@return what the leader says of a node; null if it was not reached, or if this engine is not a manager}
     *
     * @param serviceIds the answer covers the tasks of these services, and of those with the label
     */
    @Nullable
    TaskAssignments ask(String nodeId, Set<String> serviceIds);

    /** {@return the managers' addresses if this engine is a worker; otherwise empty} */
    List<Endpoint> managers();

    /** {@return whether this host has a working TCP connection to the port of one of these managers} */
    default boolean isConnected(List<Endpoint> managers) {
        return false;
    }
}
